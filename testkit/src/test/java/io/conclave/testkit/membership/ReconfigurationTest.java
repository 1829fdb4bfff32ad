package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Members;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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

  @Test
  void aRemovalThatWouldCostTheQuorumIsRefusedWithoutAFlag() throws Exception {
    try (ProcessCluster cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home)) {
      cluster.form();
      MemberProcess leader = cluster.awaitLeader();
      Members members = Members.of(leader);
      String running = members.id(cluster.others(leader).getLast());
      cluster.others(leader).getFirst().kill();
      cluster.awaitFact(
          "the refusal", () -> removal(members, running).contains("fewer than 2 can be reached"));
      Keys.of(leader).set("after", "1");
    }
  }

  private static String removal(Members members, String id) {
    try {
      return members.tryRemove(id).body().utf8();
    } catch (IOException notNow) {
      return "";
    }
  }

  /** Unlike in etcd's TestIssue2904, the removal reaches no leader's log (divergence 45). */
  @Test
  void aChangeThatFailedWithoutALeaderIsNotMadeLater() throws Exception {
    try (ProcessCluster cluster = ProcessCluster.prepare(LaunchCommand.member(), 2, home)) {
      cluster.form();
      MemberProcess own = cluster.member(1);
      MemberProcess away = cluster.member(2);
      Members members = Members.of(own);
      String id = members.id(away);
      String before = ProcessCluster.ask(own, "/v2/members");
      away.pause();
      cluster.awaitFact(
          "the quorum to be lost",
          () -> ProcessCluster.ask(own, "/v2/members/leader").contains("During election"));
      assertEquals(
          "{\"message\":\"etcdserver: request timed out; the change was not made\"}",
          members.tryRemove(id).body().utf8());
      // These clients give up while the member still waits for a leader.
      for (WireRequest request :
          List.of(
              new WireRequest("DELETE", "/v2/members/" + id, List.of(), Optional.empty()),
              V3Requests.post("cluster/member/add", "{\"peerURLs\":[\"http://127.0.0.1:1\"]}"))) {
        assertThrows(
            IOException.class,
            () -> WireConnection.exchange(own.clientUrl(), request, Duration.ofMillis(200)));
      }
      away.resume();
      // The key expires later than a waiting change would be made.
      cluster.awaitFact("the quorum to be back", () -> writesExpiring(own));
      cluster.awaitFact(
          "the key to expire",
          () -> ProcessCluster.ask(own, "/v2/keys/ttl").contains("Key not found"));
      assertEquals(before, ProcessCluster.ask(own, "/v2/members"));
    }
  }

  private static boolean writesExpiring(MemberProcess member) {
    var put = new WireRequest("PUT", "/v2/keys/ttl?value=x&ttl=2", List.of(), Optional.empty());
    try {
      return WireConnection.exchange(member.clientUrl(), put, ProcessCluster.PATIENCE)
              .head()
              .status()
          < 300;
    } catch (IOException notNow) {
      return false;
    }
  }
}
