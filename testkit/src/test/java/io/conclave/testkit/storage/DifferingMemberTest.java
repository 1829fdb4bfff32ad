package io.conclave.testkit.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.persistence.backup.Backup;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Gives a real member other data, with valid checksums, and watches the cluster correct it. */
@Tag("campaign")
@SuppressWarnings("try") // some resources exist only to be closed
class DifferingMemberTest {
  private static final String KEY = "/v2/keys/balance";
  private static final String RIGHT = "amount-1000";
  private static final String WRONG = "amount-9000";
  private static final String SNAPSHOTS = "--snapshot-count=10";

  @TempDir private Path home;
  private ProcessCluster cluster;

  @Test
  @ExpectsRepair("replaced_state")
  void aMemberThatDiffersGetsTheMajoritysDataAsFollowerAndAsLeader() throws Exception {
    var command = LaunchCommand.member(List.of("-Dconclave.raft.snapshot.growth-max=0"));
    cluster = ProcessCluster.prepare(command, 3, home);
    try (var _ = cluster) {
      cluster.form(SNAPSHOTS);
      MemberProcess member = cluster.others(cluster.awaitLeader()).getFirst();
      send(member, WireRequest.form("PUT", KEY, "value=" + RIGHT));

      falsify(member);
      cluster.start(member, SNAPSHOTS, "--feature-gates=InitialCorruptCheck=true");
      awaitAlarm(member);
      awaitCorrection(member);

      falsify(member);
      cluster.start(
          member,
          SNAPSHOTS,
          "--feature-gates=InitialCorruptCheck=false",
          "--corrupt-check-time=1s");
      member.awaitReady();
      assertTrue(ProcessCluster.ask(member, KEY).contains(WRONG));
      leadUntilAlarm(member);
      awaitCorrection(member);
      cluster.awaitDiagnosis(member, member.name() + " replaced its state");

      cluster.others(member).forEach(other -> assertFalse(other.log().contains("CORRUPT")));
    }
  }

  @Test
  @ExpectsRepair("replaced_state")
  void anotherMemberListsTheAlarmUntilAMajorityDecides() throws Exception {
    var command =
        LaunchCommand.member(
            List.of("-Dconclave.cluster=off", "-Dconclave.raft.snapshot.growth-max=0"));
    cluster = ProcessCluster.prepare(command, 3, home);
    try (ProcessCluster running = cluster) {
      running.form(SNAPSHOTS, "--corrupt-check-time=1s");
      MemberProcess leader = running.awaitLeader();
      MemberProcess member = running.others(leader).getFirst();
      MemberProcess third = running.others(leader).getLast();
      String id = idOf(member);
      send(member, WireRequest.form("PUT", KEY, "value=" + RIGHT));
      falsify(member);
      third.kill();
      running.start(member, SNAPSHOTS);
      member.awaitReady();
      running.awaitFact("the alarm", () -> alarms(leader).contains(id + "\",\"alarm\":\"CORRUPT"));

      running.start(third, SNAPSHOTS);
      running.awaitFact("the right value", () -> ProcessCluster.ask(member, KEY).contains(RIGHT));
      running.awaitFact("no alarm", () -> !alarms(leader).contains("CORRUPT"));
    }
  }

  private static String alarms(MemberProcess member) {
    return send(member, WireRequest.form("POST", "/v3/maintenance/alarm", "{}")).body().utf8();
  }

  private static String idOf(MemberProcess member) {
    String hex =
        ProcessCluster.ask(member, "/v2/stats/self").split("\"id\":\"", -1)[1].split("\"", -1)[0];
    return Long.toUnsignedString(Long.parseUnsignedLong(hex, 16));
  }

  private void awaitAlarm(MemberProcess member) throws Exception {
    cluster.awaitFact("the alarm", () -> hasRaisedAlarm(member));
  }

  /** Reads a counter, because the alarm and its refusals may end between two polls. */
  private static boolean hasRaisedAlarm(MemberProcess member) {
    return ProcessCluster.ask(member, "/metrics").contains("state_mismatches_total 1");
  }

  private void awaitCorrection(MemberProcess member) throws Exception {
    Path files = member.dataDirectory().resolve("member");
    cluster.awaitFact(
        "the right value",
        () -> {
          String response = ProcessCluster.ask(member, KEY);
          assertFalse(response.contains(WRONG));
          return response.contains(RIGHT) && Files.notExists(files.resolve("differs"));
        });
    assertTrue(hasRaisedAlarm(member));
    Path kept = files.resolve("inspection/member");
    Lookup old =
        Backup.ofMember(kept, kept.resolve("journal"))
            .tree()
            .get(KeyPath.of("/balance"), false, false, 0);
    assertEquals(WRONG, ((Lookup.Found) old).event().node().value().utf8());
  }

  private void leadUntilAlarm(MemberProcess member) throws Exception {
    String body = "{\"targetID\":\"%s\"}".formatted(idOf(member));
    WireRequest transfer = WireRequest.form("POST", "/v3/maintenance/transfer-leadership", body);
    // Only this member checks every second, and only while it leads.
    cluster.awaitFact(
        "the alarm of the new leader",
        () -> {
          if (hasRaisedAlarm(member)) {
            return true;
          }
          cluster
              .leader()
              .filter(leader -> leader != member)
              .ifPresent(leader -> send(leader, transfer));
          return false;
        });
  }

  private static WireResponse send(MemberProcess member, WireRequest request) {
    try {
      return WireConnection.exchange(member.clientUrl(), request, ProcessCluster.PATIENCE);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /**
   * Stops the member once it has a snapshot of its own with the key, and changes the value there.
   */
  private static void falsify(MemberProcess member) throws Exception {
    var deadline = Deadline.after(ProcessCluster.PATIENCE);
    for (int round = 0; round < 2; round++) {
      List<Path> before = snapshots(member);
      while (before.containsAll(snapshots(member))) {
        deadline.check(() -> "no snapshot" + member.logTail());
        send(member, WireRequest.form("PUT", "/v2/keys/other", "value=v"));
      }
    }
    member.kill();
    Path newest = snapshots(member).getLast();
    String changed = Files.readString(newest, StandardCharsets.ISO_8859_1).replace(RIGHT, WRONG);
    Files.write(newest, withChecksums(changed.getBytes(StandardCharsets.ISO_8859_1)));
  }

  private static List<Path> snapshots(MemberProcess member) {
    Path directory = member.dataDirectory().resolve("member/snapshots");
    return Stream.ofNullable(directory.toFile().list())
        .flatMap(Stream::of)
        .filter(name -> name.endsWith(".snapshot"))
        .sorted()
        .map(directory::resolve)
        .toList();
  }

  /** Corrects the checksum in the manifest, which ends the file, and that of each piece. */
  private static byte[] withChecksums(byte[] file) {
    int magicBytes = 9;
    int headerBytes = 9;
    ByteBuffer buffer = ByteBuffer.wrap(file);
    long ordinal = 0;
    for (int at = magicBytes; at < file.length; ordinal++) {
      int length = buffer.getInt(at + 1);
      CRC32C crc = new CRC32C();
      if (at + headerBytes + length == file.length) {
        crc.update(file, magicBytes, (int) buffer.getLong(at + headerBytes + Long.BYTES));
        buffer.putInt(file.length - Integer.BYTES, (int) crc.getValue());
        crc.reset();
      }
      crc.update(ByteBuffer.allocate(Long.BYTES + 1).putLong(ordinal).put(file[at]).flip());
      crc.update(file, at + headerBytes, length);
      buffer.putInt(at + 1 + Integer.BYTES, (int) crc.getValue());
      at += headerBytes + length;
    }
    return file;
  }
}
