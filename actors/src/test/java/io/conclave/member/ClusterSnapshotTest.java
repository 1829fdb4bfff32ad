package io.conclave.member;

import static io.conclave.member.LoopbackCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.raft.core.Membership.Change;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests a member that has missed more entries than the leader's log still holds. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
@Tag("gate")
final class ClusterSnapshotTest {
  /** State checks add a varying number of entries, which would shift the snapshots. */
  private static final String SMALL_LOG =
      "conclave.raft.snapshot { count = 20, catch-up-entries = 5 }\n"
          + "conclave.raft.state-check.at-start = off\n";

  @Test
  void aFollowerThatMissedTooMuchGetsASnapshot() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, SMALL_LOG).start()) {
      LoopbackMember late = cluster.follower();
      late.kill();
      fill(cluster.leader(), "early", 60, "v");
      late.start();
      cluster.awaitReady();
      cluster.awaitEverywhere("/early/59", "v");
      assertTrue(late.disk.files().opened() > 0, "it came as a snapshot");
      assertEquals("v", late.value("/early/0"));
      fill(late, "after", 5, "w");
      cluster.awaitEverywhere("/after/4", "w");
      long index = cluster.leader().tree().index();
      late.kill();
      late.start();
      cluster.awaitReady();
      assertTrue(late.tree().index() >= index, "what was installed is durable");
      assertEquals("v", late.value("/early/0"));
    }
  }

  @Test
  void aJoinerGetsASnapshot() {
    try (LoopbackCluster cluster = new LoopbackCluster(1, SMALL_LOG).start()) {
      LoopbackMember only = cluster.get(1);
      fill(only, "a", 60, "v");
      LoopbackMember joiner = cluster.newcomer(2);
      only.change(new Change.Add(joiner.asLearner()));
      joiner.start();
      cluster.awaitReady();
      cluster.awaitEverywhere("/a/59", "v");
      assertTrue(joiner.disk.files().opened() > 0, "it came as a snapshot");
      await("promotion", () -> only.tree().membership().isVoter(joiner.id));
    }
  }

  @Test
  void aTransferThatIsInterruptedGoesOnWhereItStopped() {
    try (LoopbackCluster cluster = new LoopbackCluster(3, SMALL_LOG).start()) {
      LoopbackMember late = cluster.follower();
      late.kill();
      fill(cluster.leader(), "large", 20, "x".repeat(100_000));
      late.disk.files().failAfter(5);
      late.start();
      await("an interruption", () -> late.disk.files().failures() == 1);
      late.kill();
      late.start();
      cluster.awaitEverywhere("/large/19", "x".repeat(100_000));
      assertTrue(late.disk.files().continuedAt() > 0, "went on from the middle");
    }
  }

  private static void fill(LoopbackMember through, String directory, int keys, String value) {
    for (int i = 0; i < keys; i++) {
      through.put("/" + directory + "/" + i, value);
    }
  }
}
