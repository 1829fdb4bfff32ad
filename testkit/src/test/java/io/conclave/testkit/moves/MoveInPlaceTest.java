package io.conclave.testkit.moves;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.RealEtcd;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/** Replaces the members of a real etcd, whose logs end at different entries. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Needs({Program.ETCD, Program.ETCDCTL})
@Tag("ecosystem")
class MoveInPlaceTest {

  @TempDir private Path home;

  @ParameterizedTest
  @EnumSource
  void aMemberWithAnOlderLogReceivesTheAcknowledgedWrites(RealEtcd release) throws Exception {
    try (var etcd = release.cluster(3, home)) {
      etcd.form("--enable-v2");
      etcdctl(etcd.member(1), "put", "early", "1");
      etcd.member(1).terminate();
      etcdctl(etcd.member(2), "put", "late", "large".repeat(1000));
      String expected = keys(etcd.member(2));
      etcd.member(2).kill();
      etcd.member(3).kill();

      try (MemberProcess behind = successor(etcd.member(1));
          MemberProcess ahead = successor(etcd.member(2));
          MemberProcess last = successor(etcd.member(3))) {
        // The flags of each member name only itself, as on the first node of kubeadm.
        behind.start(List.of());
        etcd.awaitFact("the import", () -> behind.log().contains("revisions continue"));
        ahead.start(List.of("--initial-cluster-state=existing"));
        behind.awaitReady();
        assertEquals(expected, keys(behind));
        assertTrue(behind.log().contains("joins it and receives that data"), behind::logTail);
        last.start(List.of());
        last.awaitReady();
        assertEquals(expected, keys(last));

        etcdctl(last, "put", "new", "1");
        behind.terminate();
        behind.start(List.of());
        behind.awaitReady();
        assertEquals(keys(ahead), keys(behind));
      }
    }
  }

  @Test
  void aForcedMemberThatMissedElectionsContinuesAboveTheirTerms() throws Exception {
    try (var etcd = RealEtcd.V3_5.cluster(3, home)) {
      etcd.form("--enable-v2");
      MemberProcess absent = etcd.member(1);
      etcdctl(absent, "put", "early", "1");
      absent.terminate();
      for (int i = 0; i < 3; i++) {
        MemberProcess leader = etcd.awaitLeader();
        leader.kill();
        etcd.start(leader, "--enable-v2");
        leader.awaitReady();
        etcdctl(leader, "put", "late", "1");
      }
      JsonNode last = header(etcd.member(2));
      etcd.others(absent).forEach(MemberProcess::close);

      try (MemberProcess forced = successor(absent)) {
        forced.start(List.of("--force-new-cluster"));
        forced.awaitReady();
        JsonNode first = header(forced);
        assertEquals(last.get("cluster_id"), first.get("cluster_id"));
        assertTrue(
            first.get("raft_term").asLong() > last.get("raft_term").asLong(),
            first + " follows " + last);
      }
    }
  }

  private static JsonNode header(MemberProcess member) throws Exception {
    return JsonMappers.create()
        .readTree(etcdctl(member, "get", "none", "--write-out=json"))
        .get("header");
  }

  @Test
  void aMemberWhoseSourceIsLostSaysSoAndFollowsAnother() throws Exception {
    // Two of five members elect no leader, so the first one cannot receive the data of the second.
    try (var etcd = RealEtcd.V3_4.cluster(5, home)) {
      etcd.form("--enable-v2");
      for (int i = 1; i <= 2; i++) {
        etcd.member(i).terminate();
        etcdctl(etcd.member(i + 1), "put", "after", "member " + i);
      }
      String expected = keys(etcd.member(3));
      for (int i = 3; i <= 5; i++) {
        etcd.member(i).kill();
      }

      try (MemberProcess behind = successor(etcd.member(1));
          MemberProcess lost = successor(etcd.member(2));
          MemberProcess third = successor(etcd.member(3));
          MemberProcess fourth = successor(etcd.member(4))) {
        behind.start(List.of());
        lost.start(List.of());
        etcd.awaitFact("the metric of the wait", () -> lacksData(behind));
        lost.kill();
        third.start(List.of());
        fourth.start(List.of());
        behind.awaitReady();
        assertEquals(expected, keys(behind));
        etcd.awaitFact("the end of the wait", () -> !lacksData(behind));
      }
    }
  }

  private static boolean lacksData(MemberProcess member) {
    try (InputStream metrics = member.clientUrl().resolve("/metrics").toURL().openStream()) {
      return new String(metrics.readAllBytes(), UTF_8).contains("move_lacks_data\"} 1");
    } catch (IOException starting) {
      return false;
    }
  }

  @Test
  @ExpectsRepair("replaced_state")
  void aDamagedMemberWithALongerLogReceivesTheMajoritysData() throws Exception {
    try (var etcd = RealEtcd.V3_4.cluster(3, home)) {
      etcd.form("--enable-v2");
      etcdctl(etcd.member(1), "put", "balance", "amount=100");
      etcd.member(1).terminate();
      etcdctl(etcd.member(2), "put", "late", "1");
      String expected = keys(etcd.member(3));
      etcd.member(2).terminate();
      etcd.member(3).terminate();
      Path database = etcd.member(3).dataDirectory().resolve("member/snap/db");
      String bytes = Files.readString(database, ISO_8859_1);
      Files.writeString(database, bytes.replace("amount=1", "amount=9"), ISO_8859_1);

      try (MemberProcess behind = successor(etcd.member(1));
          MemberProcess healthy = successor(etcd.member(2));
          MemberProcess damaged = successor(etcd.member(3))) {
        behind.start(List.of());
        damaged.start(List.of());
        etcd.awaitFact("the refusal", () -> behind.log().contains("so one side is damaged"));
        healthy.start(List.of());
        for (MemberProcess member : List.of(behind, healthy, damaged)) {
          member.awaitReady();
          assertEquals(expected, keys(member));
        }
        etcd.awaitDiagnosis(damaged, "replaced its state");
      }
    }
  }

  @Test
  void theStartWaitsForAnEtcdThatKeepsWriting() throws Exception {
    try (var cluster = RealEtcd.V3_4.cluster(1, home)) {
      cluster.form("--enable-v2", "--backend-batch-limit=1");
      MemberProcess etcd = cluster.member(1);
      var client = new RandomEtcdClient(etcd.clientUrl(), 0, false);
      String put = "{\"key\":\"a2V5\",\"value\":\"%s\"}";
      for (int i = 0; i < 20; i++) {
        client.call("", "kv/put", put.formatted("AAAA".repeat(300_000)));
      }

      try (MemberProcess successor = successor(etcd)) {
        successor.start(List.of());
        while (!successor.log().contains("ready for the move")) {
          successor.requireAlive();
          client.call("", "kv/put", put.formatted("AAAA"));
        }
        String expected = keys(etcd);
        etcd.kill();
        successor.awaitReady();
        assertEquals(expected, keys(successor));
      }
    }
  }

  @Test
  void membersThatStartFirstNameAClosedPortAndWaitForEtcdsLeader() throws Exception {
    try (var etcd = RealEtcd.V3_5.cluster(3, home)) {
      etcd.form("--enable-v2");
      MemberProcess leader = etcd.awaitLeader();
      List<MemberProcess> followers = etcd.others(leader);
      etcdctl(leader, "put", "early", "1");
      String expected = keys(leader);
      try (MemberProcess first = successor(followers.getFirst());
          MemberProcess second = successor(followers.getLast());
          MemberProcess last = successor(leader)) {
        first.start(List.of());
        second.start(List.of());
        for (MemberProcess waiting : List.of(first, second)) {
          etcd.awaitFact("the check", () -> waiting.log().contains("and every peer responds"));
        }
        followers.getFirst().kill();
        followers.getLast().kill();
        // The leader stores this entry, but cannot commit it. So its log is the longest.
        assertThrows(
            IOException.class,
            () -> new Keys(leader, Duration.ofMillis(300)).trySet("uncommitted", "1"));
        last.start(List.of());
        etcd.awaitFact("the check", () -> last.log().contains("not ready for the move"));
        assertTrue(
            last.log().contains("cannot connect to the peer at " + first.peerUrl()), last::logTail);
        etcd.awaitFact(
            "the wait", () -> first.log().contains("still runs: waiting for it to stop"));
        last.pause();
        leader.kill();
        first.awaitReady();
        last.resume();
        for (MemberProcess member : List.of(second, last)) {
          member.awaitReady();
          assertEquals(expected, keys(member));
        }
      }
    }
  }

  private static MemberProcess successor(MemberProcess etcd) throws Exception {
    return MemberProcess.prepare(
        LaunchCommand.member(),
        Map.of(),
        etcd.name(),
        etcd.dataDirectory().getParent(),
        new FreePorts(etcd.clientUrl(), etcd.peerUrl()));
  }

  private static String keys(MemberProcess member) throws Exception {
    String all = etcdctl(member, "get", "", "--prefix", "--write-out=json");
    return JsonMappers.create().readTree(all).get("kvs").toString();
  }

  private static String etcdctl(MemberProcess member, String... arguments) throws Exception {
    List<String> words =
        new ArrayList<>(List.of(Program.ETCDCTL.command(), "--command-timeout=60s"));
    words.addAll(List.of("--dial-timeout=60s", "--endpoints=" + member.clientUrl()));
    words.addAll(List.of(arguments));
    Process process = TestProcess.builder(words).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
    return output;
  }
}
