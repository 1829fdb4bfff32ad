package io.conclave.testkit.torture;

import io.conclave.base.Bytes;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import tools.jackson.databind.JsonNode;

/**
 * Removes, adds and updates members through the members API. Requests go to each member in turn,
 * since any of them may be down or cut off. For one thread.
 */
final class MemberChanges {
  private static final String PATH = "/v2/members";
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration RETRY = Duration.ofMillis(100);
  private static final Duration LIMIT = Duration.ofSeconds(120);

  /** Covers the longest delay of a repeated replacement by {@code --auto-join}. */
  private static final Duration VOTE_LIMIT = LIMIT.plusSeconds(640);

  private final List<URI> members;
  private final Runnable requireAlive;

  /** The ids of removed members, which a lagging member may still list. */
  private final Set<String> removedIds = new HashSet<>();

  private int turn;

  /** Returns its result, or nothing if it must be repeated. */
  private interface Attempt<T> {
    Optional<T> at(URI member) throws IOException;
  }

  /**
   * @param requireAlive throws if a member has ended by itself
   */
  MemberChanges(List<URI> members, Runnable requireAlive) {
    this.members = List.copyOf(members);
    this.requireAlive = requireAlive;
  }

  /** The id of the member that has this peer URL. */
  String id(URI peerUrl) throws TimeoutException, InterruptedException {
    return repeat(
        "list the member " + peerUrl,
        member ->
            send(member, WireRequest.get(PATH))
                .body()
                .path("members")
                .valueStream()
                .filter(
                    found -> found.path("peerURLs").path(0).asString("").equals(peerUrl.toString()))
                .map(found -> found.path("id").asString(""))
                .filter(id -> !removedIds.contains(id))
                .findFirst());
  }

  /** Asks one member for the removal once, and returns whether that was acknowledged. */
  boolean tryRemove(String id, URI member) {
    try {
      return remove(id, member).isPresent();
    } catch (IOException unknown) {
      return false;
    }
  }

  /** Returns when the removal is committed, by this call or by an earlier request. */
  void remove(String id) throws TimeoutException, InterruptedException {
    removedIds.add(repeat("remove the member " + id, member -> remove(id, member)));
  }

  /** Returns when the addition is committed. A conflict means that an earlier attempt succeeded. */
  void add(URI peerUrl) throws TimeoutException, InterruptedException {
    WireRequest request = withPeerUrl("POST", PATH, peerUrl);
    repeat(
        "add the member " + peerUrl,
        member -> Optional.of(send(member, request).status()).filter(Set.of(201, 409)::contains));
  }

  /** Returns when the member at {@code via} has acknowledged the new peer URL of {@code id}. */
  void update(String id, URI peerUrl, URI via) throws TimeoutException, InterruptedException {
    WireRequest request = withPeerUrl("PUT", PATH + "/" + id, peerUrl);
    repeat(
        "update the member " + id,
        unused -> Optional.of(send(via, request).status()).filter(Set.of(204, 409)::contains));
  }

  /** Returns when the member at this client URL lists itself as a voter. */
  void awaitVote(URI member) throws TimeoutException, InterruptedException {
    repeat(
        "promote the member " + member,
        VOTE_LIMIT,
        unused -> {
          JsonNode list = send(member, V3Requests.post("cluster/member/list", "{}")).body();
          return list.path("members")
              .valueStream()
              .filter(entry -> entry.path("ID").equals(list.path("header").path("member_id")))
              .filter(entry -> !entry.path("isLearner").asBoolean(false))
              .findFirst();
        });
  }

  /** Records an id that the cluster removes by itself. */
  void noteRemoval(String id) {
    removedIds.add(id);
  }

  void forgetRemovals() {
    removedIds.clear();
  }

  private static WireRequest withPeerUrl(String method, String path, URI peerUrl) {
    return new WireRequest(
        method,
        path,
        List.of(new WireHeader("Content-Type", "application/json")),
        Optional.of(Bytes.utf8("{\"peerURLs\":[\"" + peerUrl + "\"]}")));
  }

  private static Optional<String> remove(String id, URI member) throws IOException {
    var request = new WireRequest("DELETE", PATH + "/" + id, List.of(), Optional.empty());
    int status = send(member, request).status();
    return status == 204 || status == 410 ? Optional.of(id) : Optional.empty();
  }

  private <T> T repeat(String what, Attempt<T> attempt)
      throws TimeoutException, InterruptedException {
    return repeat(what, LIMIT, attempt);
  }

  private <T> T repeat(String what, Duration limit, Attempt<T> attempt)
      throws TimeoutException, InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (System.nanoTime() - deadline < 0) {
      requireAlive.run();
      try {
        Optional<T> result = attempt.at(members.get(turn++ % members.size()));
        if (result.isPresent()) {
          return result.get();
        }
      } catch (IOException unknown) {
        // Retry at the next member.
      }
      Thread.sleep(RETRY);
    }
    throw new TimeoutException(
        "the cluster does not %s after %d s without faults".formatted(what, limit.toSeconds()));
  }

  private static JsonResponse send(URI member, WireRequest request) throws IOException {
    return JsonResponse.of(WireConnection.exchange(member, request, RESPONSE_TIMEOUT));
  }
}
