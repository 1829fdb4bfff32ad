package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Members;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Changes of the members as etcd's guides on reconfiguration and recovery make them. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
class ReconfigurationTest {
  @TempDir private Path home;

  /** The joiner's --initial-cluster has the address in place of the name that the cluster knows. */
  @Test
  void aMemberWithANewPeerUrlTakesOthersInWithoutARestart() throws Exception {
    try (ProcessCluster cluster = ProcessCluster.prepare(LaunchCommand.member(), 1, home)) {
      cluster.form();
      MemberProcess first = cluster.member(1);
      Keys.of(first).set("before", "1");
      String byName = first.peerUrl().toString().replace("127.0.0.1", "localhost");
      Members.of(first).move(first, URI.create(byName));
      MemberProcess second = cluster.prepareOneMore();
      Members.of(first).add(second);
      cluster.join(second, List.of(first));
      second.awaitReady();
      assertEquals(Optional.of("1"), Keys.of(second).firstAnswer("before"));
      cluster.awaitFact("the first to serve again", () -> Keys.of(first).holds("before", "1"));
      first.requireAlive();
    }
  }

  /** As in etcd's TestIssue2904, but the quorum is lost for longer than a leader leads alone. */
  @Test
  void aRemovalWithoutAQuorumIsMadeOnceThereIsOne() throws Exception {
    try (ProcessCluster cluster = ProcessCluster.prepare(LaunchCommand.member(), 2, home)) {
      cluster.form();
      MemberProcess dead = cluster.member(2);
      Members members = Members.of(cluster.member(1));
      String id = members.id(dead);
      dead.kill();
      cluster.awaitFact("the quorum to be lost", () -> cluster.leader().isEmpty());
      assertEquals(500, members.tryRemove(id).head().status());
      cluster.start(dead);
      assertEquals(OptionalInt.of(0), dead.awaitExit(ProcessCluster.PATIENCE), dead::logTail);
      cluster.awaitFact("the other one to be alone", () -> isGone(members, id));
    }
  }

  private static boolean isGone(Members members, String id) {
    try {
      return members.tryRemove(id).head().status() == 410;
    } catch (IOException notNow) {
      return false;
    }
  }
}
