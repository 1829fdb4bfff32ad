package io.conclave.testkit.faults;

import static io.conclave.testkit.flags.FlaggedMember.await;
import static io.conclave.testkit.flags.FlaggedMember.metric;
import static io.conclave.testkit.process.ProcessCluster.PATIENCE;
import static org.junit.jupiter.api.Assertions.fail;

import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Measures Raft's timers against the wall clock. Elections are random, and a busy machine spoils
 * some measurements, so the median of several is judged.
 */
@Tag("campaign")
@Isolated
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class TimingTest {
  private static final int HEARTBEAT_MEASUREMENTS = 5;

  /** With fewer, the median of a timeout that is 50 % too long would sometimes fit. */
  private static final int ELECTION_MEASUREMENTS = 21;

  private static final String HEARTBEATS = "etcd_raft_heartbeats_received_total";
  private static final String DROPPED = "etcd_raft_ticks_dropped_total";

  @TempDir private Path home;

  @ParameterizedTest
  @CsvSource({"100, 1000", "200, 3000"})
  void heartbeatsAndElectionsTakeTheConfiguredTime(int heartbeat, int election) throws Exception {
    var cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home);
    try (cluster) {
      cluster.form("--heartbeat-interval=" + heartbeat, "--election-timeout=" + election);
      assertMedian(
          "heartbeat interval",
          HEARTBEAT_MEASUREMENTS,
          0.85 * heartbeat,
          1.15 * heartbeat,
          () -> heartbeatMillis(cluster, Duration.ofMillis(20L * heartbeat)));
      // Each follower waits for one to two timeouts after the last heartbeat.
      assertMedian(
          "replacement of the leader",
          ELECTION_MEASUREMENTS,
          election - heartbeat,
          1.7 * election,
          () -> replacementMillis(cluster));
    } catch (IOException | AssertionError failure) {
      throw new AssertionError(failure + cluster.lastWords(), failure);
    }
  }

  /** Ends early when the remaining measurements cannot move the median out of its bounds. */
  private static void assertMedian(
      String what, int count, double min, double max, Callable<Double> measurement)
      throws Exception {
    List<Long> all = new ArrayList<>();
    while (all.stream().filter(millis -> millis >= min).count() <= count / 2
        || all.stream().filter(millis -> millis <= max).count() <= count / 2) {
      if (all.size() == count) {
        fail("the median %s is not %.0f to %.0f ms: %s".formatted(what, min, max, all));
      }
      all.add(Math.round(measurement.call()));
    }
    System.out.println(what + ": " + all + " ms");
  }

  private static double heartbeatMillis(ProcessCluster cluster, Duration window) throws Exception {
    URI follower = cluster.others(cluster.awaitLeader()).getFirst().clientUrl();
    // The timed span includes both readings, so a slow reading cannot hide a slow timer.
    long begun = System.nanoTime();
    double before = metric(follower, HEARTBEATS);
    Thread.sleep(window);
    double count = metric(follower, HEARTBEATS) - before;
    return (System.nanoTime() - begun) / 1e6 / count;
  }

  /** Freezes the leader. Its connections stay open, so only the election timer can reveal that. */
  private static double replacementMillis(ProcessCluster cluster) throws Exception {
    MemberProcess leader = cluster.awaitLeader();
    double dropped = metric(leader.clientUrl(), DROPPED);
    long begun = System.nanoTime();
    leader.pause();
    cluster.awaitFact(
        "another leader",
        () ->
            cluster.others(leader).stream()
                .anyMatch(other -> ProcessCluster.leads(other, PATIENCE)));
    double millis = (System.nanoTime() - begun) / 1e6;
    Thread.sleep(200); // The leader must miss some ticks even if an election was already under way.
    leader.resume();
    await("the dropped ticks", () -> metric(leader.clientUrl(), DROPPED) > dropped);
    cluster.awaitFact(
        "a single leader",
        () ->
            cluster.members().stream().filter(one -> ProcessCluster.leads(one, PATIENCE)).count()
                == 1);
    return millis;
  }
}
