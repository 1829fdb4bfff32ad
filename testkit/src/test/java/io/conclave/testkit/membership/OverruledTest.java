package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.recovery.Wait;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows "A member was overruled" in docs/recovery.md with real members. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
class OverruledTest {
  private static final String AUTO_JOIN = "--auto-join";

  @TempDir private Path home;

  @Test
  @ExpectsRepair("files_set_aside")
  void overruledWritesAreReportedUntilTheOperatorHasBroughtThemBack() throws Exception {
    try (var cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home.resolve("cluster"))) {
      MemberProcess survivor = cluster.member(1);
      MemberProcess other = cluster.member(2);
      List<MemberProcess> majority = cluster.others(survivor);
      rollBack(cluster, survivor);
      restart(cluster, majority);
      ctl(0, other, "put /app/new majority");

      cluster.start(survivor, AUTO_JOIN);
      awaitReason(cluster, survivor, Wait.HOLDS_OVERRULED_WRITES);
      for (MemberProcess member : majority) {
        cluster.awaitFact("the report", () -> member.log().contains("overruled give-up"));
      }
      for (MemberProcess member : majority) {
        member.kill();
      }
      awaitReason(cluster, survivor, Wait.REJOIN_LACKS_LEADER);
      survivor.pause();
      restart(cluster, majority);
      assertTrue(ctl(0, other, "overruled list").contains(survivor.peerUrl().getAuthority()));
      survivor.resume();
      cluster.awaitFact("the finding", () -> ctl(5, other, "doctor").contains("overruled give-up"));

      bringKeysBack(survivor, other);

      ctl(0, other, "overruled give-up");
      cluster.awaitFact(
          "the vote", () -> ProcessCluster.ask(survivor, "/readyz/non_learner").equals("ok\n"));
      assertEquals(Optional.of("late"), Keys.of(survivor).quorumGet("app/created"));
      assertEquals(Optional.of("late"), Keys.of(survivor).quorumGet("app/changed"));
      assertEquals("late\n", ctl(0, survivor, "get without-slash --print-value-only"));
      assertEquals(Optional.empty(), Keys.of(survivor).quorumGet("lock"), "it would never expire");
      assertEquals(Optional.of("majority"), Keys.of(survivor).quorumGet("app/new"));
      for (MemberProcess member : cluster.members()) {
        assertTrue(ctl(0, member, "overruled list").contains("No member"));
      }
    }
  }

  @Test
  void theReportOutlastsTheRemovalOfItsMember() throws Exception {
    try (var cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home.resolve("cluster"))) {
      MemberProcess survivor = cluster.member(1);
      MemberProcess other = cluster.member(2);
      rollBack(cluster, survivor);
      restart(cluster, cluster.others(survivor));
      ctl(0, other, "put /app/new majority");
      cluster.start(survivor, AUTO_JOIN);
      cluster.awaitFact("the report", () -> other.log().contains("overruled give-up"));
      // A member publishes that state up to half a second after it has logged it.
      cluster.awaitFact("the finding", () -> ctl(5, other, "doctor").contains("overruled give-up"));
      ctl(0, other, "member remove " + ctl(0, other, "overruled list").split(" ", 3)[1]);
      String diagnosis = ctl(5, other, "doctor");
      assertTrue(diagnosis.contains("overruled give-up"), diagnosis);
    }
  }

  /** Stops the cluster, and leaves its last writes only on {@code survivor}. */
  private void rollBack(ProcessCluster cluster, MemberProcess survivor) throws Exception {
    List<MemberProcess> majority = cluster.others(survivor);
    cluster.form();
    ctl(0, survivor, "put /app/changed early");
    for (MemberProcess member : majority) {
      member.terminate();
      IdentityTest.copy(member.dataDirectory(), home.resolve(member.name()));
    }
    restart(cluster, majority);
    Keys.of(survivor).set("app/changed", "late");
    Keys.of(survivor).set("app/created", "late");
    ctl(0, survivor, "put without-slash late");
    WireConnection.exchange(
        survivor.clientUrl(),
        WireRequest.form("PUT", "/v2/keys/lock", "value=1&ttl=600"),
        ProcessCluster.PATIENCE);
    survivor.terminate();
    for (MemberProcess member : majority) {
      member.kill();
      DurableFiles.deleteTree(member.dataDirectory());
      Files.move(home.resolve(member.name()), member.dataDirectory());
    }
  }

  private void bringKeysBack(MemberProcess overruled, MemberProcess serving) {
    Path copy = home.resolve("overruled");
    Etcdctl.expect(
        0,
        "backup",
        "--for-etcd=3.6",
        "--data-dir=" + overruled.dataDirectory(),
        "--backup-dir=" + copy);
    String source = "--snapshot=" + copy.resolve("member/snap/db");
    String plan = ctl(0, serving, "undo --dry-run", source, "--prefix", "");
    assertTrue(plan.contains("/app/created") && plan.contains("/app/changed"), plan);
    ctl(0, serving, "undo --action delete --yes", source, "--prefix", "");
    ctl(0, serving, "undo /app/changed --yes", source);
  }

  private static void restart(ProcessCluster cluster, List<MemberProcess> members)
      throws Exception {
    for (MemberProcess member : members) {
      cluster.start(member, AUTO_JOIN);
    }
    cluster.awaitReady(members);
  }

  private static void awaitReason(ProcessCluster cluster, MemberProcess member, Wait state)
      throws Exception {
    cluster.awaitFact(
        state.label(), () -> ProcessCluster.ask(member, "/readyz").contains(state.advice()));
  }

  private static String ctl(int status, MemberProcess at, String command, String... more) {
    String line =
        "--endpoints=%s --dial-timeout=60s --command-timeout=60s %s"
            .formatted(at.clientUrl(), command);
    return Etcdctl.expect(
        status, Stream.concat(Stream.of(line.split(" ")), Stream.of(more)).toArray(String[]::new));
  }
}
