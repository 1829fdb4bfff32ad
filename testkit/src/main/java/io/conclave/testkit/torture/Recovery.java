package io.conclave.testkit.torture;

import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** Waits until every member of a healed cluster serves writes and reads, and records the time. */
final class Recovery {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Exceeds a member's own timeout, so that a slow member passes and a stuck one gives its reason.
   */
  private static final Duration REPEATED_RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  private static final int POLL_MILLIS = 20;

  private final TortureCluster cluster;
  private final Duration limit;
  private final List<Long> millis = new ArrayList<>();

  /**
   * @param limit time after which the cluster counts as stuck
   */
  Recovery(TortureCluster cluster, Duration limit) {
    this.cluster = cluster;
    this.limit = limit;
  }

  /**
   * Waits for all members, and returns how long that took.
   *
   * @throws TimeoutException if one does not recover in time; the message has its last response
   */
  Duration await() throws TimeoutException, InterruptedException {
    long begun = System.nanoTime();
    long deadline = begun + limit.toNanos();
    for (int member = 0; member < cluster.size(); member++) {
      String key = "/v2/keys/torture-health/" + ProcessCluster.name(member);
      URI url = cluster.clientUrls().get(member);
      JsonResponse written =
          awaitDone(member, url, WireRequest.form("PUT", key, "value=1"), deadline);
      JsonResponse read = awaitDone(member, url, WireRequest.get(key + "?quorum=true"), deadline);
      WrongResponse.check(
          read.value().equals("1") && read.modifiedIndex() >= written.modifiedIndex(),
          "a read after " + written + " returned " + read);
    }
    Duration took = Duration.ofNanos(System.nanoTime() - begun);
    millis.add(took.toMillis());
    return took;
  }

  /** Returns the median and worst recovery time as text. */
  String summary() {
    return millis.isEmpty() ? "none" : Torture.spread(millis);
  }

  private JsonResponse awaitDone(int member, URI url, WireRequest request, long deadline)
      throws TimeoutException, InterruptedException {
    String last = "nothing";
    for (Duration timeout = RESPONSE_TIMEOUT; ; timeout = REPEATED_RESPONSE_TIMEOUT) {
      cluster.requireAlive();
      try {
        JsonResponse response = JsonResponse.of(WireConnection.exchange(url, request, timeout));
        if (response.expect().isDone()) {
          return response;
        }
        last = response.toString();
      } catch (IOException e) {
        WrongResponse.checkUnavailable(e);
        last = e.toString();
      }
      if (System.nanoTime() > deadline) {
        throw new TimeoutException(
            "%s does not serve %s %s after %d s without faults; last: %s"
                .formatted(
                    ProcessCluster.name(member),
                    request.method(),
                    request.target(),
                    limit.toSeconds(),
                    last));
      }
      Thread.sleep(POLL_MILLIS);
    }
  }
}
