package io.conclave.node.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.metrics.Repair;
import io.conclave.metrics.Repairs;
import io.conclave.metrics.Repairs.Tally;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.UnfinishedMark;
import io.conclave.raft.core.MemberId;
import io.conclave.repairs.ExpectsRepair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DataDirectoryTest {
  @TempDir private Path temporary;
  private Path root;

  @BeforeEach
  void chooseARoot() {
    root = temporary.resolve("deep/data");
  }

  private NodeSettings settings(String... more) throws StartRefused {
    var arguments = new ArrayList<String>(List.of("--data-dir", root.toString()));
    arguments.addAll(List.of(more));
    StartupLog log = new CapturedLog().log();
    var start = (Request.Start) CommandLine.read(arguments, Map.of(), log);
    return NodeSettings.from(start.values(), log);
  }

  private static Identity identity() {
    return new Identity(new MemberId(-2), -3, "0123456789abcdef".repeat(2), 1, false, false);
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private String refused(String... more) {
    return assertThrows(StartRefused.class, () -> DataDirectory.contentOf(settings(more)))
        .getMessage();
  }

  @Test
  void lookingCreatesNothing() throws Exception {
    assertEquals(DataDirectory.Content.NOTHING, DataDirectory.contentOf(settings()));
    assertTrue(Files.notExists(root));
  }

  @ParameterizedTest
  @ValueSource(strings = {"unfinished", "member.tmp"})
  void onlyARestoreMayStartBesideAnUnfinishedOne(String name) throws Exception {
    Path left = Files.createFile(Files.createDirectories(root).resolve(name));
    for (String flag :
        List.of("--name=a", "--initial-cluster-state=existing", "--force-new-cluster")) {
      assertTrue(refused(flag).endsWith("To start without its data, delete " + left), flag);
    }
    assertEquals(
        DataDirectory.Content.NOTHING, DataDirectory.contentOf(settings("--restore-from=a.db")));
  }

  @Test
  void anUnfinishedDirectoryForEtcdIsExplained() throws Exception {
    UnfinishedMark.put(root).keepEtcdOut();
    assertTrue(refused().endsWith(root.resolve("unfinished") + " and " + root.resolve("member")));
  }

  @Test
  void completeDataStartsAlthoughItsMarkWasNotRemoved() throws Exception {
    try (DataDirectory directory = DataDirectory.open(settings())) {
      directory.write(identity().asFormed());
    }
    UnfinishedMark.put(root);
    assertEquals(DataDirectory.Content.MEMBER, DataDirectory.contentOf(settings()));
  }

  @Test
  @ExpectsRepair("files_set_aside")
  void filesThatAreSetAsideKeepTheirSeparateJournalAndReplaceNothing() throws Exception {
    Path journal = temporary.resolve("journal");
    NodeSettings settings = settings("--wal-dir", journal.toString());
    for (String name : List.of("removed-fffffffffffffffe", "removed-fffffffffffffffe2")) {
      try (DataDirectory directory = DataDirectory.open(settings)) {
        directory.discardUnformed();
        directory.write(identity().asFormed());
        Files.createDirectory(journal.resolve("0000000001"));
        assertEquals(root.resolve(name), directory.setAside());
      }
      assertEquals(DataDirectory.Content.NOTHING, DataDirectory.contentOf(settings));
      try (DataDirectory kept =
          DataDirectory.open(
              DataLayout.of(root.resolve(name), Optional.of(journal.resolve(name))))) {
        assertEquals(Optional.of(identity().asFormed()), kept.identity());
      }
    }
    var repairs = new Repairs();
    RepairFile.load(root.resolve("member"), repairs);
    assertEquals(2, repairs.tallies().get(Repair.FILES_SET_ASIDE).count());
  }

  /** With another digest, a repeated command line would count as a new restore after an upgrade. */
  @Test
  void theDigestOfARestoreIsTheSameInEveryRelease() throws Exception {
    var flags = new OneTimeFlags(temporary);
    flags.recordCreation(
        settings("--restore-from=/backups/a.db", "--initial-cluster-token=second"), true);
    assertEquals("c3f8f8c145b99818", Files.readString(temporary.resolve("restored")));
    assertEquals(0xc3f8f8c145b99818L, flags.restoreFlags());
  }

  @Test
  void theRepairsKeepTheTextOfRelease140() throws Exception {
    String released =
        """
        restarted_actor 1 1700000000000
        repaired_value 2 1700000000001
        skipped_snapshot 3 1700000000002
        replaced_state 4 1700000000003
        files_set_aside 5 1700000000004
        crc32c 73f0a305
        """;
    Map<Repair, Tally> tallies =
        Map.of(
            Repair.RESTARTED_ACTOR,
            new Tally(1, 1_700_000_000_000L),
            Repair.REPAIRED_VALUE,
            new Tally(2, 1_700_000_000_001L),
            Repair.SKIPPED_SNAPSHOT,
            new Tally(3, 1_700_000_000_002L),
            Repair.REPLACED_STATE,
            new Tally(4, 1_700_000_000_003L),
            Repair.FILES_SET_ASIDE,
            new Tally(5, 1_700_000_000_004L));
    Files.writeString(temporary.resolve("repairs"), released);
    var read = new Repairs();
    RepairFile.load(temporary, read);
    assertEquals(tallies, read.tallies());

    RepairFile.load(root, read).save();
    assertEquals(released, Files.readString(root.resolve("repairs")));
  }

  @Test
  void onlyTheOwnerCanLookInside() throws Exception {
    try (DataDirectory directory = DataDirectory.open(settings())) {
      directory.write(identity());
      for (Path path : List.of(root, directory.member(), directory.journal())) {
        assertEquals("rwx------", mode(path), path.toString());
      }
      for (String file : List.of("member/lock", "member/identity")) {
        assertEquals("rw-------", mode(root.resolve(file)), file);
      }
      assertEquals(root.resolve("member/journal"), directory.journal());
    }
  }

  @Test
  void aUsedDirectoryStopsEtcdAndShowsSupervisorsItsUse() throws Exception {
    try (DataDirectory directory = DataDirectory.open(settings())) {
      directory.write(identity().asFormed());
    }
    assertTrue(Files.isRegularFile(root.resolve("member/snap")));
    assertTrue(Files.isDirectory(root.resolve("member/wal")));
    Files.delete(root.resolve("member/lock")); // some archivers leave it out
    assertEquals(DataDirectory.Content.MEMBER, DataDirectory.contentOf(settings()));
  }

  @Test
  void theJournalCanLieElsewhere() throws Exception {
    Path journal = temporary.resolve("wal");
    try (DataDirectory directory = DataDirectory.open(settings("--wal-dir", journal.toString()))) {
      assertEquals(journal, directory.journal());
      assertEquals("rwx------", mode(journal));
      assertTrue(Files.notExists(root.resolve("member/journal")));
    }
  }

  /** The disk with the other data was lost, and this member is to take its place. */
  @Test
  void theJournalOfAnotherMemberIsNotGoneOnWith() throws Exception {
    Path journal = temporary.resolve("wal");
    try (DataDirectory directory = DataDirectory.open(settings("--wal-dir", journal.toString()))) {
      Files.createDirectory(journal.resolve("lost+found"));
      directory.discardUnformed();
      Path segment = Files.createDirectory(journal.resolve("0000000007"));
      var refused = assertThrows(StartRefused.class, directory::discardUnformed);
      assertTrue(refused.getMessage().startsWith(journal + " holds the journal of another member"));
      directory.write(identity());
      directory.discardUnformed();
      assertTrue(Files.notExists(segment), "begun, and never formed");
      assertTrue(Files.exists(journal.resolve("lost+found")));
    }
  }

  /** A process that waits for a discovery service may have checked the directory long ago. */
  @Test
  void aMemberThatBeganMeanwhileIsNotForgotten() throws Exception {
    try (DataDirectory directory = DataDirectory.open(settings())) {
      directory.write(identity().asFormed());
      Path segment = Files.createDirectory(directory.journal().resolve("0000000001"));
      var refused = assertThrows(StartRefused.class, directory::discardUnformed);
      assertTrue(
          refused.getMessage().contains("another process created a member"), refused.getMessage());
      assertTrue(Files.exists(segment));
    }
  }

  /**
   * Otherwise its acknowledged writes could be deleted, or two members could continue the journal.
   */
  @Test
  void theJournalOfAMemberThatStillNeedsItIsRefused() throws Exception {
    String[] flags = {"--wal-dir", temporary.resolve("wal").toString()};
    try (DataDirectory first = DataDirectory.open(settings(flags))) {
      first.write(identity().asFormed());
      Files.createDirectory(first.journal().resolve("0000000001"));
      Path owner = root;
      root = temporary.resolve("second");
      var locked = assertThrows(StartRefused.class, () -> DataDirectory.open(settings(flags)));
      assertEquals("open wal error: file already locked", locked.getMessage());
      root = owner;
    }
    DataDirectory.open(settings(flags)).close();
    root = temporary.resolve("third");
    try (DataDirectory begun = DataDirectory.open(settings())) {
      begun.write(new Identity(new MemberId(1), 2, "f".repeat(32), 1, false, false));
    }
    var foreign = assertThrows(StartRefused.class, () -> DataDirectory.open(settings(flags)));
    assertTrue(foreign.getMessage().contains("holds the journal of another member"));

    Path owner = root;
    root = temporary.resolve("fourth");
    Path inside;
    try (DataDirectory running = DataDirectory.open(settings())) {
      running.write(identity().asFormed());
      inside = running.journal();
      Files.createDirectory(inside.resolve("0000000001"));
    }
    String[] within = {"--wal-dir", inside.toString()};
    DataDirectory.open(settings(within)).close();
    for (Path other : List.of(owner, temporary.resolve("third"))) {
      root = other;
      var internal = assertThrows(StartRefused.class, () -> DataDirectory.open(settings(within)));
      assertTrue(internal.getMessage().contains("holds the journal of another member"));
    }
  }

  @Test
  void aJournalThatIsMissingIsAskedFor() throws Exception {
    try (DataDirectory restored = DataDirectory.open(settings())) {
      restored.write(new Identity(new MemberId(1), 2, "0".repeat(32), 0, false, true));
    }
    try (DataDirectory directory = DataDirectory.open(settings())) {
      directory.write(identity().asFormed());
      Files.createDirectory(directory.journal().resolve("0000000001"));
    }
    String[] flags = {"--wal-dir", temporary.resolve("not-mounted").toString()};
    var missing = assertThrows(StartRefused.class, () -> DataDirectory.open(settings(flags)));
    assertEquals(StartRefused.REFUSED, missing.exitCode());
    assertTrue(
        missing.getMessage().contains("check that its disk is mounted"), missing.getMessage());
  }

  @Test
  void aSecondUserIsRefused() throws Exception {
    try (DataDirectory first = DataDirectory.open(settings())) {
      assertEquals(Optional.empty(), first.identity());
      var refused = assertThrows(StartRefused.class, () -> DataDirectory.open(settings()));
      assertEquals("open wal error: file already locked", refused.getMessage());
    }
    DataDirectory.open(settings()).close();
  }

  @Test
  void theIdentityOutlivesTheProcess() throws Exception {
    try (DataDirectory directory = DataDirectory.open(settings())) {
      directory.write(identity());
      assertEquals(DataDirectory.Content.NOTHING, DataDirectory.contentOf(settings()));
      directory.write(identity().asFormed());
      assertEquals(DataDirectory.Content.MEMBER, DataDirectory.contentOf(settings()));
      directory.write(new Identity(new MemberId(1), 2, "0".repeat(32), 1, true, false));
      assertEquals(DataDirectory.Content.MEMBER, DataDirectory.contentOf(settings()));
      directory.write(identity().asFormed());
      Files.createDirectory(directory.journal().resolve("0000000001"));
    }
    try (DataDirectory directory = DataDirectory.open(settings())) {
      assertEquals(Optional.of(identity().asFormed()), directory.identity());
      directory.write(directory.identity().orElseThrow().booted());
      assertEquals(2, directory.identity().orElseThrow().boot());
    }
  }

  @Test
  void aDamagedIdentityIsRefusedWhateverByteIsHit() throws Exception {
    Path file = root.resolve("member/identity");
    try (DataDirectory directory = DataDirectory.open(settings())) {
      directory.write(identity().asFormed());
    }
    byte[] whole = Files.readAllBytes(file);
    var random = new SplittableRandom(7);
    for (int at = 0; at < whole.length; at++) {
      byte[] damaged = whole.clone();
      damaged[at] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, damaged);
      var refused = assertThrows(StartRefused.class, () -> DataDirectory.contentOf(settings()));
      assertEquals(11, refused.exitCode());
    }
    for (int length = 0; length < whole.length; length++) {
      Files.write(file, Arrays.copyOf(whole, length));
      var refused = assertThrows(StartRefused.class, () -> DataDirectory.open(settings()));
      assertEquals(11, refused.exitCode(), "not because an earlier attempt keeps the lock");
    }
  }

  @Test
  void aFileInItsPlaceOrAboveItIsRefused() throws Exception {
    Path plain = Files.writeString(temporary.resolve("plain"), "not a directory");
    root = plain;
    assertEquals("error listing data dir: " + plain, refused());
    root = plain.resolve("sub");
    assertEquals("error listing data dir: " + root, refused());
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void whyADirectoryCanNotBeWrittenIsSaid() {
    root = Path.of("/proc/conclave/data"); // not even root can create a directory there
    var refused = assertThrows(StartRefused.class, () -> DataDirectory.open(settings()));
    assertEquals(
        "cannot write to data directory /proc/conclave/data: /proc/conclave: no such file or"
            + " directory",
        refused.getMessage());
  }

  @Test
  void aFileWhereTheMemberLivesIsSaid() throws Exception {
    Files.createDirectories(root);
    Path file = Files.writeString(root.resolve("member"), "not a directory");
    var refused = assertThrows(StartRefused.class, () -> DataDirectory.open(settings()));
    assertEquals(
        "cannot write to data directory "
            + root
            + ": "
            + file
            + ": there is something else in its place",
        refused.getMessage());
  }

  @Test
  void aMemberThatIsAlsoAProxyIsRefused() throws Exception {
    Files.createDirectories(root.resolve("member"));
    Files.createDirectories(root.resolve("proxy"));
    assertEquals("invalid datadir. Both member and proxy directories exist.", refused());
  }

  @Test
  void aProxysDirectoryIsRecognised() throws Exception {
    Files.createDirectories(root.resolve("proxy"));
    assertEquals(DataDirectory.Content.PROXY, DataDirectory.contentOf(settings()));
  }

  @Test
  void dataOfEtcdIsRefusedWithAHint() throws Exception {
    for (List<String> paths :
        List.of(List.of("member/wal"), List.of("member/snap"), List.of("conf", "log"))) {
      root = temporary.resolve("foreign-" + paths.hashCode());
      for (String path : paths) {
        Files.createDirectories(root.resolve(path));
      }
      assertTrue(refused().startsWith(root + " holds data of etcd"), refused());
      assertTrue(refused().contains("--restore-from=" + root), refused());
    }
  }

  @Test
  void nothingIsWrittenBesideTheLogOfEtcd() throws Exception {
    Path log = Files.createDirectories(temporary.resolve("wal"));
    Files.createFile(log.resolve("0000000000000000-0000000000000000.wal"));
    String refused = refused("--wal-dir", log.toString());
    assertTrue(refused.startsWith(log + " holds the log of etcd"), refused);
  }
}
