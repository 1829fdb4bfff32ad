package io.conclave.node.bootstrap;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.TlsSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Adds this member to a running cluster at startup, as {@code -C} of etcd 0.1 did (spec v1 §13).
 *
 * <p>A member that is already listed, for example because an earlier start was interrupted, is not
 * added again. The exception is a member that has run and must start afresh: it is removed first.
 */
final class Admission {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  /** How long to keep retrying, because the cluster may be starting at the same time. */
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final int CREATED = 201;
  private static final int NO_CONTENT = 204;
  private static final int CONFLICT = 409;
  private static final int GONE = 410;
  private static final int SERVER_ERROR = 500;

  /** Statuses that mean the change was made, by this request or an earlier one. */
  private static final Set<Integer> DONE = Set.of(CREATED, NO_CONTENT, CONFLICT, GONE);

  private final NodeSettings settings;
  private final List<MemberUrl> seedUrls;
  private final boolean replaceExisting;
  private final RemoteCluster.Client peerClient;
  private final RemoteCluster.Client apiClient;

  /** The reasons why the latest attempt failed. */
  private final List<String> problems = new ArrayList<>();

  private Admission(NodeSettings settings, List<MemberUrl> seedUrls, boolean replaceExisting) {
    this.settings = settings;
    this.seedUrls = seedUrls;
    this.replaceExisting = replaceExisting;
    this.peerClient = new RemoteCluster.Client(RESPONSE_TIMEOUT, settings.peerTls(), problems::add);
    TlsSettings own = settings.clientTls();
    this.apiClient =
        new RemoteCluster.Client(
            RESPONSE_TIMEOUT,
            own.isEmpty() ? settings.peerTls().forwardingFor(own, false) : own.asClientOfMembers(),
            problems::add);
  }

  /**
   * Adds this member if necessary, and returns the cluster's member list that includes it.
   *
   * @param seedUrls peer or client URLs of members of the cluster
   * @param replaceExisting whether to replace a member that has already run at the same peer URLs
   * @throws StartRefused if the member is not added within 30 seconds, or the cluster refuses it
   */
  static RemoteCluster join(
      NodeSettings settings, List<MemberUrl> seedUrls, boolean replaceExisting)
      throws StartRefused {
    return new Admission(settings, seedUrls, replaceExisting).join();
  }

  private RemoteCluster join() throws StartRefused {
    long deadline = System.nanoTime() + JOIN_TIMEOUT.toNanos();
    while (System.nanoTime() < deadline) {
      problems.clear();
      Optional<RemoteCluster> running =
          peerClient
              .members(seedUrls)
              .or(() ->
                  apiClient.peerUrls(withClientScheme(seedUrls)).flatMap(peerClient::members));
      if (running.isPresent()) {
        Optional<RemoteCluster.Member> self = running.get().memberAt(settings.advertisePeerUrls());
        if (self.isEmpty()) {
          add(running.get());
        } else if (replaceExisting && self.get().hasRun()) {
          remove(running.get(), self.get());
        } else {
          return running.get();
        }
      }
      pause();
    }
    throw StartRefused.because(
        "cannot join the cluster at %s: %s",
        MemberUrl.join(seedUrls), String.join("; ", new LinkedHashSet<>(problems)));
  }

  /**
   * Removes the old member at this member's peer URLs, unless it still runs. This process does not
   * listen yet, so any response from those URLs comes from another process.
   */
  private void remove(RemoteCluster running, RemoteCluster.Member old) throws StartRefused {
    if (peerClient.members(settings.advertisePeerUrls()).isPresent()) {
      throw StartRefused.because(
          "member %s runs at %s: stop it first, because -i replaces only a member that is down",
          old.id(), MemberUrl.join(settings.advertisePeerUrls()));
    }
    String path = "/v2/members/" + old.id();
    change(running, new Request("DELETE", path, Map.of(), Bytes.EMPTY));
  }

  private void add(RemoteCluster running) throws StartRefused {
    List<MemberUrl> peerUrls =
        MemberUrl.parseStored(
            running.members().stream().flatMap(member -> member.peerUrls().stream()).toList());
    if (!peerUrls.isEmpty()
        && !seedUrls.stream().allMatch(Admission::isLoopback)
        && peerUrls.stream().allMatch(Admission::isLoopback)) {
      RemoteCluster.Member first = running.members().getFirst();
      MemberUrl known = peerUrls.getFirst();
      throw StartRefused.because(
          "the members at %s advertise the loopback address %s, which other machines can't reach:"
              + " restart them with a reachable peer URL after running: curl -X PUT"
              + " %s/v2/members/%s -H 'Content-Type: application/json' -d"
              + " '{\"peerURLs\":[\"%s\"]}'",
          MemberUrl.join(seedUrls),
          MemberUrl.join(peerUrls),
          first.clientUrls().stream().findFirst().orElse(""),
          first.id(),
          new MemberUrl(known.scheme(), seedUrls.getFirst().host(), known.port()));
    }
    change(running, addRequest());
  }

  /**
   * Sends a membership change. The caller sees the result when it fetches the member list again.
   */
  private void change(RemoteCluster running, Request request) throws StartRefused {
    List<MemberUrl> clientUrls =
        MemberUrl.parseReachable(
            running.members().stream().flatMap(member -> member.clientUrls().stream()).toList());
    if (clientUrls.isEmpty()) {
      problems.add("none of its members serves clients yet");
      return;
    }
    try {
      Response response =
          new ClusterClient(clientUrls, apiClient.settings(clientUrls)).send(request);
      if (!DONE.contains(response.status())) {
        String problem = response.endpoint() + " responded: " + response.body().utf8().strip();
        problems.add(problem);
        if (response.status() < SERVER_ERROR) {
          throw StartRefused.because("the cluster does not admit this member: %s", problem);
        }
      }
    } catch (ClusterClient.NoResponse silent) {
      problems.add(silent.getMessage());
    }
  }

  /**
   * Returns the URLs with the scheme of this member's client URLs, assuming that the others use the
   * same.
   */
  private List<MemberUrl> withClientScheme(List<MemberUrl> urls) {
    String scheme = settings.listenClientUrls().getFirst().isHttps() ? "https" : "http";
    return urls.stream().map(url -> new MemberUrl(scheme, url.host(), url.port())).toList();
  }

  private static boolean isLoopback(MemberUrl url) {
    return url.host().startsWith("127.") || url.host().equals("localhost");
  }

  private Request addRequest() {
    List<String> urls =
        settings.advertisePeerUrls().stream().map(url -> "\"" + url + "\"").toList();
    String body = "{\"peerURLs\":[" + String.join(",", urls) + "]}";
    return new Request(
        "POST", "/v2/members", Map.of("Content-Type", "application/json"), Bytes.utf8(body));
  }

  private static void pause() throws StartRefused {
    try {
      Thread.sleep(PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw StartRefused.because("interrupted while joining");
    }
  }
}
