package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.diagnosis.Diagnosis;
import io.conclave.json.JsonMappers;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Members;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;

/** Tests the recovery procedures of docs/recovery.md for a permanently lost quorum. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
class LostQuorumTest {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final int WRITES = 20;
  private static final long JUMP = 100_000_000;

  @TempDir private Path home;
  private ProcessCluster lost;

  @BeforeEach
  void prepare() throws Exception {
    lost = ProcessCluster.prepare(LaunchCommand.member(), 3, home.resolve("lost"));
  }

  @AfterEach
  void end() {
    lost.close();
  }

  /** All procedures share one lost cluster, because forming it takes longer than the rest. */
  @Test
  void oneDataDirectoryIsEnoughAndSoIsOneBackup() throws Exception {
    lost.form();
    MemberProcess survivor = lost.member(1);
    Keys.of(survivor).set("before", "1");
    WireConnection.exchange(
        survivor.clientUrl(),
        WireRequest.form("PUT", "/v2/keys/mortal", "value=1&ttl=3600"),
        ProcessCluster.PATIENCE);
    long index = index(survivor, "before");
    Path backup = home.resolve("backup");
    String endpoint = survivor.clientUrl().toString();
    Etcdctl.expect(
        0,
        "--endpoints",
        endpoint,
        "--timeout=60s",
        "--total-timeout=60s",
        "backup",
        backup.toString());
    awaitJournal(survivor);
    Path copy = home.resolve("copy");
    String data = survivor.dataDirectory().toString();
    // A start would go on with an older one, and so does this.
    Path damaged =
        survivor
            .dataDirectory()
            .resolve(
                "member/snapshots/000000000000000a-0000000000000001-000000000000000a.snapshot");
    Files.writeString(damaged, "not what it was");
    Etcdctl.expect(0, "backup", "--data-dir", data, "--backup-dir", copy.toString());
    Files.delete(damaged);
    for (int number = 0; number < WRITES; number++) {
      Keys.of(survivor).set("acknowledged-" + number, "x");
    }
    awaitJournal(survivor);
    lost.member(2).kill();
    lost.member(3).kill();
    String refused = ProcessCluster.ask(survivor, "/v2/backup");
    assertTrue(refused.contains("no backup: "), "what one member knows is no backup: " + refused);
    lost.close();

    goOnWith(survivor);
    lost.close();
    restore(backup, index);
    startCopy(copy);
  }

  /** Waits until the member's own disk has the writes that it has answered. */
  private void awaitJournal(MemberProcess member) throws Exception {
    lost.awaitFact(
        "the journal",
        () -> {
          String page = ProcessCluster.ask(member, "/metrics");
          return metric(page, "etcd_wal_last_index_saved")
              >= metric(page, "etcd_server_proposals_committed_total");
        });
  }

  private static double metric(String page, String name) {
    return page.lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findAny()
        .orElse(Double.NaN);
  }

  @Test
  void theNewestCopyOfARollingBackupIsEnough() throws Exception {
    lost.form();
    MemberProcess newest = lost.member(3);
    for (MemberProcess member : lost.others(newest)) {
      member.terminate();
      IdentityTest.copy(member.dataDirectory(), home.resolve(member.name()));
      lost.form();
      Keys.of(newest).set("copied", member.name());
      lost.awaitFact("the write", () -> Keys.of(member).holds("copied", member.name()));
    }
    awaitJournal(newest);
    lost.close();
    for (MemberProcess member : lost.others(newest)) {
      DurableFiles.deleteTree(member.dataDirectory());
      Files.move(home.resolve(member.name()), member.dataDirectory());
    }
    lost.startAll();
    for (MemberProcess member : lost.others(newest)) {
      assertEquals(OptionalInt.of(13), member.awaitExit(ProcessCluster.PATIENCE), member::logTail);
      assertTrue(
          member.log().contains("--force-new-cluster, because it has the newest copy"),
          member::logTail);
    }
    lost.close();
    lost.start(newest, "--force-new-cluster");
    newest.awaitReady();
    assertEquals(Optional.of("infra2"), Keys.of(newest).quorumGet("copied"));
  }

  private void goOnWith(MemberProcess survivor) throws Exception {
    lost.start(survivor, "--force-new-cluster");
    survivor.awaitReady();
    for (int number = 0; number < WRITES; number++) {
      String key = "acknowledged-" + number;
      assertEquals(Optional.of("x"), Keys.of(survivor).quorumGet(key), key);
    }
    String members = ProcessCluster.ask(survivor, "/v2/members");
    assertEquals(1, JSON.readTree(members).path("members").size(), members);

    // The cluster grows again, and a flag that stays keeps the new member.
    MemberProcess fourth = lost.prepareOneMore();
    Members.of(survivor).add(fourth);
    lost.join(fourth, List.of(survivor));
    fourth.awaitReady();
    lost.awaitFact("a note of where the fourth is", () -> notes(survivor, fourth));
    fourth.kill();
    lost.start(fourth, "--force-new-cluster");
    assertEquals(OptionalInt.of(1), fourth.awaitExit(ProcessCluster.PATIENCE));
    assertTrue(fourth.log().contains("one of them still runs"), fourth::log);
    survivor.kill();
    lost.start(survivor, "--force-new-cluster");
    // Without a peer, the member ends with a code that supervisors restart.
    assertEquals(OptionalInt.of(1), survivor.awaitExit(ProcessCluster.PATIENCE), survivor::logTail);
    assertTrue(survivor.log().contains("removes no member now"), survivor::logTail);
    assertTrue(survivor.log().contains("Start this member without the flag"), survivor::logTail);
    lost.start(fourth);
    lost.start(survivor, "--force-new-cluster");
    lost.awaitReady(List.of(survivor, fourth));
    assertTrue(ProcessCluster.ask(survivor, Diagnosis.PATH).contains("still has --force-new"));
    Keys.of(fourth).set("after", "2");
    assertEquals(Optional.of("2"), Keys.of(survivor).quorumGet("after"));

    // A dropped member that comes back learns that it was removed.
    MemberProcess second = lost.member(2);
    lost.start(second);
    assertEquals(OptionalInt.of(0), second.awaitExit(ProcessCluster.PATIENCE), second::logTail);
  }

  /**
   * @param index of a key in it
   */
  private void restore(Path file, long index) throws Exception {
    byte[] backup = Files.readAllBytes(file);
    Path cut = Files.write(home.resolve("cut"), Arrays.copyOf(backup, backup.length - 100));
    try (ProcessCluster restored =
        ProcessCluster.prepare(LaunchCommand.member(), 2, home.resolve("restored"))) {
      MemberProcess first = restored.member(1);
      restored.start(first, "--restore-from", cut.toString());
      assertEquals(OptionalInt.of(1), first.awaitExit(ProcessCluster.PATIENCE));
      assertTrue(first.log().contains("A snapshot file ends too early."), first::log);
      assertFalse(Files.exists(first.dataDirectory()));

      restored.form("--restore-from", file.toString());
      MemberProcess second = restored.member(2);
      assertTrue(ProcessCluster.ask(second, Diagnosis.PATH).contains("still has --restore-from"));
      assertEquals(Optional.of("1"), Keys.of(second).quorumGet("before"));
      assertEquals(Optional.empty(), Keys.of(second).quorumGet("acknowledged-0"));
      String mortal = ProcessCluster.ask(second, "/v2/keys/mortal");
      int ttl = JSON.readTree(mortal).at("/node/ttl").asInt();
      assertTrue(ttl > 0 && ttl <= 3600, mortal);
      Keys.of(first).set("after", "3");
      assertTrue(index(first, "after") > index + JUMP);
      String watch = ProcessCluster.ask(first, "/v2/keys/before?wait=true&waitIndex=" + index);
      assertEquals(401, JSON.readTree(watch).path("errorCode").asInt(), watch);
    }
  }

  private void startCopy(Path copy) throws Exception {
    try (ProcessCluster alone =
        ProcessCluster.prepare(LaunchCommand.member(), 1, home.resolve("alone"))) {
      MemberProcess only = alone.member(1);
      Files.move(copy, only.dataDirectory());
      alone.start(only);
      assertEquals(OptionalInt.of(1), only.awaitExit(ProcessCluster.PATIENCE));
      assertTrue(only.log().contains("is a backup: start it with --force-new-cluster"), only::log);
      alone.form("--force-new-cluster");
      assertEquals(Optional.of("1"), Keys.of(only).quorumGet("before"));
      only.kill();
      alone.form();
      assertEquals(Optional.of("1"), Keys.of(only).quorumGet("before"));
    }
  }

  private static boolean notes(MemberProcess member, MemberProcess peer) {
    try {
      return Files.readString(member.dataDirectory().resolve("member/peer-urls"))
          .contains(peer.peerUrl().toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long index(MemberProcess member, String key) throws IOException {
    return JSON.readTree(ProcessCluster.ask(member, "/v2/keys/" + key))
        .at("/node/modifiedIndex")
        .asLong();
  }
}
