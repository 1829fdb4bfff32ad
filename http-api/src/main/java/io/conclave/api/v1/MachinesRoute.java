package io.conclave.api.v1;

import static java.util.stream.Collectors.joining;

import io.conclave.api.MemberGateways;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.net.http.HostPort;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Serves the cluster endpoints of the v1 API. {@code /machines} and {@code /leader}, from July
 * 2013, return addresses; {@code /v1/machines} and {@code /v1/leader}, from later releases, return
 * URLs (spec v1 §11).
 *
 * <p>A member that was started with the flags of 2013 is named after its peer address, as it was
 * then. Its name therefore gives the host that it was configured with, such as {@code 0.0.0.0}.
 */
public final class MachinesRoute {
  private static final String CLIENT_PORT = "4001";
  private static final String PEER_PORT = "7001";

  private final MemberGateways gateways;

  public MachinesRoute(MemberGateways gateways) {
    this.gateways = gateways;
  }

  /** Returns the client addresses for {@code /machines}, this member's first. */
  public HttpResponse addresses() {
    return text(
        firstThenOthers(members(), gateways.published().view().get().self())
            .flatMap(member -> clientAddress(member).stream())
            .collect(joining(",")));
  }

  /** Returns the client URLs for {@code /v1/machines}, the leader's first. */
  public HttpResponse urls() {
    return text(
        firstThenOthers(members(), gateways.published().view().get().leader())
            .flatMap(member -> member.clientUrls().stream())
            .collect(joining(", ")));
  }

  /** Returns the leader's peer address for {@code /leader}. */
  public HttpResponse leaderAddress() {
    return leader(MachinesRoute::peerAddress);
  }

  /** Returns the leader's peer URL for {@code /v1/leader}. */
  public HttpResponse leaderUrl() {
    return leader(MachinesRoute::peerUrl);
  }

  private HttpResponse leader(Function<ClusterMember, String> description) {
    MemberId leader = gateways.published().view().get().leader();
    return members().stream()
        .filter(member -> member.id().equals(leader))
        .findFirst()
        .map(description.andThen(MachinesRoute::text))
        .orElseGet(MachinesRoute::noLeader);
  }

  private List<ClusterMember> members() {
    return gateways.published().tree().get().members();
  }

  private static Stream<ClusterMember> firstThenOthers(List<ClusterMember> members, MemberId id) {
    return Stream.concat(
        members.stream().filter(member -> member.id().equals(id)),
        members.stream()
            .filter(member -> !member.id().equals(id))
            .sorted((a, b) -> a.clientUrls().toString().compareTo(b.clientUrls().toString())));
  }

  /**
   * Returns a member's client address, or empty if it has not started yet or has only Unix sockets.
   */
  private static Optional<String> clientAddress(ClusterMember member) {
    List<String> urls = member.clientUrls().stream().filter(url -> !MemberUrl.isUnix(url)).toList();
    return urls.isEmpty()
        ? Optional.empty()
        : Optional.of(address(urls, CLIENT_PORT, ownHost(member)));
  }

  private static String peerAddress(ClusterMember member) {
    return ownHost(member).isPresent()
        ? member.name()
        : address(member.peerUrls(), PEER_PORT, Optional.empty());
  }

  /**
   * Returns the address to report for {@code urls}. A member that was started without flags also
   * listens on the ports of 2013, and is reported as {@code 0.0.0.0} with that port, like a server
   * of that time.
   */
  private static String address(List<String> urls, String legacyPort, Optional<String> host) {
    List<MemberUrl> all = MemberUrl.parseStored(urls);
    if (all.isEmpty()) {
      return urls.getFirst();
    }
    return all.stream()
        .filter(url -> url.port().equals(legacyPort) && url.host().equals("localhost"))
        .map(url -> "0.0.0.0:" + legacyPort)
        .findFirst()
        .orElseGet(() -> {
          MemberUrl first = all.getFirst();
          return new HostPort(host.orElse(first.host()), first.port()).toString();
        });
  }

  private static String peerUrl(ClusterMember member) {
    return member.peerUrls().getFirst();
  }

  /** Returns the host in a member name such as {@code 0.0.0.0:7001}, or empty for other names. */
  private static Optional<String> ownHost(ClusterMember member) {
    return HostPort.parse(member.name())
        .filter(name -> !name.host().isEmpty() && name.port().matches("[0-9]{1,5}"))
        .map(HostPort::host);
  }

  private static HttpResponse text(String body) {
    return Responses.of(200, Responses.TEXT, body);
  }

  private static HttpResponse noLeader() {
    String body = "{\"errorCode\":301,\"message\":\"During Leader Election\"}";
    return Responses.of(500, Responses.TEXT, body);
  }
}
