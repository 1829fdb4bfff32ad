package io.conclave.ctl.http;

import io.conclave.ctl.connection.Json;
import io.conclave.ctl.process.Failure;
import io.conclave.net.http.MemberUrl;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The known endpoints, in the order in which they are tried. */
final class EndpointOrder {
  private final List<Endpoint> endpoints;

  /**
   * The endpoint that supplied the member list, if its URL is not in that list. It is tried first.
   */
  private Optional<Endpoint> seedEndpoint = Optional.empty();

  EndpointOrder(List<Endpoint> given) {
    this.endpoints = new ArrayList<>(given);
  }

  EndpointOrder copy() {
    var copy = new EndpointOrder(endpoints);
    copy.seedEndpoint = seedEndpoint;
    return copy;
  }

  /** Returns the given or the published endpoints, without the seed. */
  List<String> texts() {
    return endpoints.stream().map(Endpoint::toString).toList();
  }

  /** Replaces the endpoints with those in the member list that {@code asked} has sent. */
  void use(Endpoint asked, Json members) throws Failure {
    List<Endpoint> published = new ArrayList<>();
    for (Json member : members.at("members").items()) {
      for (String url : member.at("clientURLs").texts()) {
        if (MemberUrl.isUnix(url)) {
          continue;
        }
        Endpoint endpoint = Endpoint.parse(url);
        if (endpoint.url().isHttps() || !asked.url().isHttps()) {
          published.add(endpoint.equals(asked) ? 0 : published.size(), endpoint);
        }
      }
    }
    if (!published.isEmpty()) {
      seedEndpoint = Optional.of(asked).filter(one -> !published.contains(one));
      endpoints.clear();
      endpoints.addAll(published);
    }
  }

  List<Endpoint> inOrder() {
    return Stream.concat(seedEndpoint.stream(), endpoints.stream()).toList();
  }

  void prefer(Endpoint endpoint) {
    if (seedEndpoint.equals(Optional.of(endpoint))) {
      return;
    }
    seedEndpoint = Optional.empty();
    if (!endpoints.getFirst().equals(endpoint)) {
      endpoints.remove(endpoint);
      endpoints.addFirst(endpoint);
    }
  }
}
