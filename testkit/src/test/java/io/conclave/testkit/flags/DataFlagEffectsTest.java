package io.conclave.testkit.flags;

import static io.conclave.testkit.flags.FlaggedMember.assertContains;
import static io.conclave.testkit.flags.FlaggedMember.await;
import static io.conclave.testkit.flags.FlaggedMember.metric;
import static io.conclave.testkit.process.ProcessCluster.PATIENCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.RealEtcd;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Observes the flags that decide what a member imports, keeps and compares. */
@Tag("slow")
@Timeout(600)
final class DataFlagEffectsTest {
  private static final String CHECKED = "etcd_server_state_check_index";

  @TempDir private Path home;

  @Test
  @Tag("gate")
  void historyIsKeptForTheGivenTime() throws Exception {
    try (var member = new FlaggedMember(home).start("--auto-compaction-retention=10m")) {
      long first = member.put();
      for (int minutes = 0; minutes < 9; minutes++) {
        member.advance(Duration.ofMinutes(1));
        member.put();
      }
      assertFalse(isCompacted(member, first));
      awaitCompaction(member, first);
    }
  }

  /** Read as hours, the retention would be longer than this test advances the time. */
  @Test
  @Tag("gate")
  void historyIsKeptForTheGivenRevisions() throws Exception {
    try (var member =
        new FlaggedMember(home)
            .start(
                "--auto-compaction-mode=revision",
                "--auto-compaction-retention=50",
                "--watch-history=10")) {
      long first = member.put();
      for (int i = 0; i < 45; i++) {
        WireConnection.ask(member.client.getPort(), "PUT", "/v2/keys/b?value=1");
      }
      assertContains(
          "\"errorCode\":401", member.get("/v2/keys/b?wait=true&waitIndex=" + (first + 1)).text());
      assertFalse(isCompacted(member, first));
      awaitCompaction(member, first);
      assertFalse(isCompacted(member, member.put() - 45));
    }
  }

  private static void awaitCompaction(FlaggedMember member, long revision) throws Exception {
    await(
        "a compaction",
        () -> {
          member.advance(Duration.ofMinutes(1));
          member.put();
          return isCompacted(member, revision);
        });
  }

  private static boolean isCompacted(FlaggedMember member, long revision) throws IOException {
    return member
        .call("kv/range", "{'key':'YQ==','revision':" + revision + "}")
        .toString()
        .contains("has been compacted");
  }

  @Test
  @Tag("gate")
  void theGivenNumberOfSnapshotsIsKept() throws Exception {
    try (var member = new FlaggedMember(home).start("--snapshot-count=5", "--max-snapshots=3")) {
      Set<Path> seen = new TreeSet<>();
      await(
          "six snapshots",
          () -> {
            for (int i = 0; i < 20; i++) {
              assertTrue(member.put() < 10_000);
            }
            seen.addAll(snapshots(member));
            return seen.size() >= 6;
          });
      await("three remaining snapshots", () -> snapshots(member).size() == 3);
    }
  }

  private static List<Path> snapshots(FlaggedMember member) throws IOException {
    try (Stream<Path> files = Files.list(member.data.resolve("member/snapshots"))) {
      return files.filter(file -> !file.toString().endsWith(".tmp")).toList();
    }
  }

  /** At the default of one comparison in a minute, four would take longer than this test waits. */
  @Test
  @Tag("gate")
  void membersCompareTheirDataOnlyAfterCompactions() throws Exception {
    try (var one = new FlaggedMember(home);
        var two = new FlaggedMember(home)) {
      for (var member : Map.of("one", one, "two", two).entrySet()) {
        member
            .getValue()
            .launch(
                "--name=" + member.getKey(),
                "--initial-cluster=one=" + one.peer + ",two=" + two.peer,
                "--corrupt-check-time=0s",
                "--experimental-initial-corrupt-check=false",
                "--experimental-compact-hash-check-enabled",
                "--compact-hash-check-time=10ms");
      }
      one.awaitReady();
      two.awaitReady();
      String heartbeats = "etcd_raft_heartbeats_received_total";
      await(
          "time for a first comparison",
          () -> metric(one.client, heartbeats) + metric(two.client, heartbeats) > 30);
      assertEquals(0, metric(one.client, CHECKED));

      Set<Double> indexes = new TreeSet<>(Set.of(0.0));
      await(
          "four comparisons",
          () -> {
            // A write may fail during an election. The next round repeats it.
            long revision = one.call("kv/put", "{'key':'YQ=='}").at("/header/revision").asLong();
            one.call("kv/compaction", "{'revision':" + revision + "}");
            indexes.add(metric(one.client, CHECKED));
            return indexes.size() > 4;
          });
    }
  }

  @Test
  @Tag("campaign")
  @Tag("portable")
  void theImportFlagsChooseBetweenEtcdsStores() throws Exception {
    String source;
    try (var etcd = RealEtcd.V3_4.member("etcd", home)) {
      etcd.start(List.of("--enable-v2", "--heartbeat-interval=10", "--election-timeout=100"));
      etcd.awaitReady();
      // Both stores have the key /k, with the values "two" and "three".
      for (WireRequest write :
          List.of(
              WireRequest.form("PUT", "/v2/keys/k", "value=two"),
              WireRequest.form("PUT", "/v2/keys/only2", "value=1"),
              FlaggedMember.request("kv/put", "{'key':'L2s=','value':'dGhyZWU='}"))) {
        assertTrue(WireConnection.exchange(etcd.clientUrl(), write, PATIENCE).status() < 300);
      }
      etcd.terminate();
      source = "--restore-from=" + etcd.dataDirectory();
    }
    try (var member = new FlaggedMember(home).start(source, "--on-conflict=v3")) {
      assertContains("three", member.get("/v2/keys/k").text());
      assertEquals(200, member.get("/v2/keys/only2").status());
      assertTrue(member.put() < 1000);
    }
    try (var member = new FlaggedMember(home).start(source, "--drop-v2-data", "--bump-revision")) {
      assertContains("three", member.get("/v2/keys/k").text());
      assertEquals(404, member.get("/v2/keys/only2").status());
      assertTrue(member.put() > 1_000_000);
    }
    try (var member = new FlaggedMember(home).start(source, "--drop-v3-data")) {
      assertContains("two", member.get("/v2/keys/k").text());
    }
  }
}
