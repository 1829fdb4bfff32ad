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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Measures Raft's timers against the wall clock. A busy machine spoils some measurements, but a
 * timer with the wrong rate spoils all, so each is repeated until one is within its bounds.
 */
@Tag("campaign")
@Isolated
final class TimingTest {
  private static final int ATTEMPTS = 20;
  private static final String HEARTBEATS = "etcd_raft_heartbeats_received_total";
  private static final String DROPPED = "etcd_raft_ticks_dropped_total";

  @TempDir private Path home;

  @ParameterizedTest
  @CsvSource({"100, 1000", "200, 3000"})
  void heartbeatsAndElectionsTakeTheConfiguredTime(int heartbeat, int election) throws Exception {
    var cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home);
    try (cluster) {
      cluster.form("--heartbeat-interval=" + heartbeat, "--election-timeout=" + election);
      assertReaches(
          "heartbeat interval",
          0.85 * heartbeat,
          1.15 * heartbeat,
          () -> heartbeatMillis(cluster, Duration.ofMillis(20L * heartbeat)));
      // Each follower waits for one to two timeouts after the last heartbeat.
      assertReaches(
          "replacement of the leader",
          election - heartbeat,
          1.7 * election,
          () -> replacementMillis(cluster));
    } catch (IOException | AssertionError failure) {
      throw new AssertionError(failure + cluster.lastWords(), failure);
    }
  }

  private static void assertReaches(
      String what, double min, double max, Callable<Double> measurement) throws Exception {
    List<Long> missed = new ArrayList<>();
    while (missed.size() < ATTEMPTS) {
      double millis = measurement.call();
      System.out.println(what + ": " + Math.round(millis) + " ms");
      if (min <= millis && millis <= max) {
        return;
      }
      missed.add(Math.round(millis));
    }
    fail("the %s took %s ms, and never %.0f to %.0f".formatted(what, missed, min, max));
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
