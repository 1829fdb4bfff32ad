package io.conclave.testkit.torture;

import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Measures how members with {@code --auto-join} replace themselves. Clients write through all other
 * members from before the kill until the vote.
 */
final class Wipes {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration BEFORE = Duration.ofSeconds(1);

  private Wipes() {}

  /**
   * The measurements of one wipe.
   *
   * @param voteMillis the time from the start of the process until it lists itself as a voter
   * @param worstMillis the highest latency of a write
   * @param failed the number of writes that were not acknowledged
   */
  record Round(boolean wasLeader, long voteMillis, long worstMillis, int failed) {}

  /** Kills and wipes the members in turn, {@code count} times in all. */
  static List<Round> measure(TortureCluster cluster, int count, Consumer<String> progress)
      throws IOException, InterruptedException, TimeoutException {
    List<Round> rounds = new ArrayList<>();
    for (int turn = 0; turn < count; turn++) {
      new Recovery(cluster, LIMIT).await();
      int member = turn % cluster.size();
      rounds.add(wipe(cluster, member));
      progress.accept(ProcessCluster.name(member) + " wiped: " + rounds.getLast());
    }
    return rounds;
  }

  private static Round wipe(TortureCluster cluster, int member)
      throws IOException, InterruptedException, TimeoutException {
    List<URI> others = new ArrayList<>(cluster.clientUrls());
    others.remove(member);
    var ended = new AtomicBoolean();
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    try {
      List<Future<List<GracefulStop.Write>>> clients = new ArrayList<>();
      for (URI other : others) {
        clients.add(
            threads.submit(
                () -> GracefulStop.write(List.of(other), "/v2/keys/torture-wipe", ended)));
      }
      Thread.sleep(BEFORE);
      boolean wasLeader = cluster.leader().equals(OptionalInt.of(member));
      cluster.wipe(member);
      long started = System.nanoTime();
      cluster.heal();
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started);
      ended.set(true);
      GracefulStop.Round writes = GracefulStop.round(clients, started);
      return new Round(wasLeader, millis, writes.worstMillis(), writes.failed());
    } finally {
      ended.set(true);
      threads.close();
    }
  }
}
