package io.conclave.testkit.torture;

import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Measures the write outage after the leader is killed: from the signal until a survivor
 * acknowledges a write. New attempts start continually, at the survivors in rotation, so that the
 * result does not depend on how a server treats requests that arrive before the election.
 */
final class Failover {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);
  private static final int BETWEEN_ATTEMPTS_MILLIS = 20;
  private static final int SETTLE_MILLIS = 1_500;

  /** A put of the key {@code /failover}, for the JSON gateway of v3. */
  private static final String PUT = "{\"key\":\"L2ZhaWxvdmVy\",\"value\":\"MQ==\"}";

  private final TortureCluster cluster;
  private final Consumer<String> progress;

  Failover(TortureCluster cluster, Consumer<String> progress) {
    this.cluster = cluster;
    this.progress = progress;
  }

  /**
   * Kills and restarts the leader {@code kills} times.
   *
   * @param freezes whether to pause and resume it instead, so that its connections stay open
   * @return the outages in milliseconds, ascending
   * @throws TimeoutException when the cluster does not recover
   */
  List<Long> measure(int kills, boolean freezes)
      throws IOException, InterruptedException, TimeoutException {
    Recovery recovery = new Recovery(cluster, LIMIT);
    List<Long> millis = new ArrayList<>();
    for (int kill = 0; kill < kills; kill++) {
      recovery.await();
      // Time for the restarted member to catch up, so that each kill meets a whole cluster.
      TimeUnit.MILLISECONDS.sleep(SETTLE_MILLIS);
      int leader = cluster.leader().orElseThrow(() -> new TimeoutException("nobody leads"));
      long begun = System.nanoTime();
      if (freezes) {
        cluster.pause(leader);
      } else {
        cluster.kill(leader);
      }
      long took = TimeUnit.NANOSECONDS.toMillis(firstWrite(leader) - begun);
      progress.accept(
          ProcessCluster.name(leader)
              + (freezes ? " frozen" : " killed")
              + ", written after "
              + took
              + " ms");
      millis.add(took);
      cluster.heal();
    }
    return millis.stream().sorted().toList();
  }

  /** Writes at the survivors, and returns the {@link System#nanoTime} of the first success. */
  private long firstWrite(int dead) throws InterruptedException, TimeoutException {
    List<URI> survivors = new ArrayList<>(cluster.clientUrls());
    survivors.remove(dead);
    CompletableFuture<Long> written = new CompletableFuture<>();
    long deadline = System.nanoTime() + LIMIT.toNanos();
    ExecutorService attempts = Executors.newVirtualThreadPerTaskExecutor();
    try {
      for (int attempt = 0; !written.isDone(); attempt++) {
        URI survivor = survivors.get(attempt % survivors.size());
        attempts.submit(() -> attempt(survivor, written));
        if (System.nanoTime() > deadline) {
          throw new TimeoutException("no write within " + LIMIT.toSeconds() + " s");
        }
        TimeUnit.MILLISECONDS.sleep(BETWEEN_ATTEMPTS_MILLIS);
      }
      return written.join();
    } finally {
      attempts.shutdownNow();
    }
  }

  private static void attempt(URI survivor, CompletableFuture<Long> written) {
    try {
      WireRequest put = WireRequest.form("POST", "/v3/kv/put", PUT);
      if (WireConnection.exchange(survivor, put, RESPONSE_TIMEOUT).status() == 200) {
        written.complete(System.nanoTime());
      }
    } catch (IOException notYet) {
      return;
    }
  }
}
