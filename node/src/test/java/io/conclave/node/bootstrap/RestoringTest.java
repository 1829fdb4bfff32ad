package io.conclave.node.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.etcd.EtcdData;
import io.conclave.etcd.EtcdWriter;
import io.conclave.etcd.Samples;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.RevisionGap;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.DataDirectory.Content;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.backup.StoredLog;
import io.conclave.persistence.disk.DataFile;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The first start from a snapshot file and from a directory, both written by a real etcd 3.4. */
final class RestoringTest {
  private static final long REVISION = 63;
  private static final String A = "http://127.0.0.1:1";
  private static final String B = "http://127.0.0.1:2";

  private final CapturedLog log = new CapturedLog();
  @TempDir private Path home;
  private Path data;
  private Path snapshot;

  @BeforeEach
  void unpack() throws IOException {
    Samples.unpackV3(home);
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file : files.toList()) {
        Files.setLastModifiedTime(file, FileTime.fromMillis(1_000_000_000_000L));
      }
    }
    data = home.resolve("new");
    snapshot = home.resolve("snapshot.db");
  }

  @Test
  void aSnapshotIsImportedAtItsRevision() throws Exception {
    assertEquals(REVISION, start("--restore-from=" + snapshot).revision());
    assertLogged("62 keys at revision 63, 1 lease, 0 users, 0 roles, authentication off");
  }

  @ParameterizedTest
  @CsvSource({
    "snapshot, false, 0, a jump by the clock",
    "snapshot, 1, 0, a jump by the clock",
    "snapshot, 0, 0, turns the jump off",
    "snapshot, 2, 2, a jump by 2",
    "snapshot, 5000000000, 5000000000, a jump by 5000000000",
    "copy, false, 0, a jump by the clock",
    "copy, true, 0, a jump by the clock",
    "copy, 0, 0, turns the jump off",
    "copy, 999999999999999, 999999999999999, a jump by 999999999999999"
  })
  void everyFileJumpsAndKeepsItsHistory(String source, String value, long distance, String logged)
      throws Exception {
    Path file = source.equals("copy") ? copy() : snapshot;
    KeySpace tree = start("--restore-from=" + file, "--bump-revision=" + value);
    assertEquals(REVISION + distance, tree.revision());
    assertEquals(logged.contains("clock"), tree.storage().isJumpDue());
    assertEquals(62, tree.keyCount());
    assertTrue(tree.canReadAt(REVISION - 1));
    assertLogged(logged);
  }

  @Test
  void aDirectoryOfSnapshotRestoreJumpsUnlessThatCommandHasTurnedItOff() throws Exception {
    var self = new ClusterMember(new MemberId(1), "default", List.of(A), List.of());
    for (Jump chosen : List.of(Jump.TO_CLOCK, Jump.NONE, new Jump.By(500))) {
      Path restored = home.resolve(Jump.describe(chosen));
      EtcdWriter.restore(
          snapshot, chosen, self, List.of(self), restored, Optional.empty(), line -> {});
      Jump expected = chosen instanceof Jump.By ? Jump.TO_CLOCK : chosen;
      data = home.resolve("new");
      assertEquals(expected, begin("--restore-from=" + restored).jump());
      data = restored;
      assertEquals(expected, begin().jump());
      assertEquals(Jump.NONE, begin("--bump-revision=0").jump());
    }
  }

  @Test
  void theTermJumpsWithTheRevision() throws Exception {
    long before = Jump.termAt(System.currentTimeMillis());
    start("--restore-from=" + snapshot);
    assertTrue(storedTerm() >= before);
    data = home.resolve("without");
    start("--restore-from=" + snapshot, "--bump-revision=0");
    assertEquals(1, storedTerm());
  }

  private long storedTerm() throws IOException {
    Path member = DataFile.MEMBER.in(data);
    return StoredLog.read(member, DataFile.JOURNAL.in(member), false).state().hardState().term();
  }

  @Test
  void aDirectoryOnWhichEtcdHasRunDoesNotJump() throws Exception {
    Restoring elsewhere = begin("--restore-from=" + home.resolve("keys"));
    assertEquals(Jump.NONE, elsewhere.jump());
    elsewhere.backup().orElseThrow().write(home.resolve("backup"), _ -> {});
    assertEquals(Jump.NONE, begin("--restore-from=" + home.resolve("backup")).jump());
    data = home.resolve("keys");
    assertEquals(Jump.NONE, begin().jump());
  }

  @Test
  void aMoveInPlaceObeysTheNumberAndTellsItsPeers() throws Exception {
    data = home.resolve("keys");
    long index = begin().backup().orElseThrow().tree().index();
    assertEquals("", begin().note().orElseThrow().options());
    assertEquals(
        "--bump-revision=700 (a jump by 700)",
        begin("--bump-revision=700").note().orElseThrow().options());
    assertEquals(index + 700, start("--bump-revision", "700").storage().jumpedTo());
  }

  @Test
  void onlyFoundersWithTheSameJumpGetTheSameIds() throws Exception {
    for (Path file : List.of(snapshot, copy())) {
      String source = "--restore-from=" + file;
      Set<MemberId> ids = new HashSet<>();
      for (String value : List.of("0", "true", "500", "501")) {
        Bootstrap one = begin(source, "--bump-revision=" + value).bootstrap();
        assertEquals(one, begin(source, "--bump-revision=" + value).bootstrap());
        assertTrue(ids.add(one.self()), value);
      }
      assertEquals(begin(source, "--bump-revision").bootstrap(), begin(source).bootstrap());
    }
  }

  @Test
  void aNumberThatIsLeftInPlaceHasNoFurtherEffect() throws Exception {
    String[] flags = {"--restore-from=" + copy(), "--bump-revision=500"};
    start(flags);
    assertEquals(Optional.empty(), Restoring.begin(settings(flags), Content.MEMBER, log.log()));
    assertLogged("--bump-revision=500 has no effect");
  }

  @Test
  void skippedRevisionsOfASnapshotFileReachTheNewMember() throws Exception {
    KeySpace before = begin("--restore-from=" + snapshot).backup().orElseThrow().tree();
    KeySpace forced = before.apply(new Command.SkipIndexes(1000), before.stamp()).after();
    Path file = home.resolve("forced.db");
    try (var export = EtcdExport.of(forced, new LogPosition(2, 9), ClusterOrigin.NEW, home);
        var out = Files.newOutputStream(file)) {
      export.writeTo(out);
    }
    assertEquals(
        List.of(new RevisionGap(REVISION, REVISION + 1000)),
        start("--restore-from=" + file, "--bump-revision=0").storage().gaps());
  }

  /** Returns a backup like that of a running cluster. */
  private Path copy() throws Exception {
    Path file = home.resolve("copy");
    begin("--restore-from=" + snapshot).backup().orElseThrow().asCopy().write(file, _ -> {});
    return file;
  }

  @Test
  void aBackupOfASnapshotJumpsLikeTheSnapshot() throws Exception {
    Path file = home.resolve("backup");
    begin("--restore-from=" + snapshot).backup().orElseThrow().write(file, _ -> {});
    assertTrue(start("--restore-from=" + file).storage().isJumpDue());
  }

  @Test
  void onlyFoundersWithTheSameDataGetTheSameIds() throws Exception {
    Path copy = Files.copy(snapshot, home.resolve("copy.db"));
    Bootstrap first = begin("--restore-from=" + snapshot).bootstrap();
    assertEquals(first, begin("--restore-from=" + copy).bootstrap());
    Bootstrap other = begin("--restore-from=" + home.resolve("users/member/snap/db")).bootstrap();
    assertNotEquals(first.self(), other.self());
  }

  @Test
  void aQuotaBelowTheDataIsReported() throws Exception {
    begin("--restore-from=" + snapshot, "--quota-backend-bytes=1000");
    assertLogged("--quota-backend-bytes is 1000");
  }

  @Test
  void badFilesAreNamedAndLeaveNothingBehind() throws Exception {
    byte[] whole = Files.readAllBytes(snapshot);
    try (var out = new GZIPOutputStream(Files.newOutputStream(home.resolve("packed")))) {
      out.write(whole);
    }
    assertRefused("gzip", "--restore-from=" + home.resolve("packed"));
    byte[] tar = new byte[1024];
    System.arraycopy("ustar".getBytes(UTF_8), 0, tar, 257, 5);
    assertRefused("tar archive", source("a", tar));
    assertRefused("is empty", source("b", new byte[0]));
    assertRefused("text file", source("c", "Error: no leader\n".getBytes(UTF_8)));
    assertRefused("neither a snapshot", source("d", new byte[20_000]));
    assertRefused("did not finish", source("e.db.part", Arrays.copyOf(whole, 32_768)));
    assertRefused("no such file", "--restore-from=" + home.resolve("missing"));
    Path wal = DataLayout.of(home.resolve("keys"), Optional.empty()).etcdLogFiles().getFirst();
    assertRefused("whole data directory", "--restore-from=" + wal);
    assertFalse(Files.exists(data));
  }

  @Test
  void importFlagsThatCannotBeObeyedAreRefused() throws Exception {
    assertRefused("needs data to import", "--bump-revision");
    assertRefused("needs data to import", "--bump-revision=500");
    assertRefused("only a number in decimal digits", "--bump-revision", "1e9");
    assertRefused("needs data to import", "--on-conflict=v3");
    assertRefused("choose one", "--on-conflict=v3", "--drop-v3-data");
    assertRefused("leave the flag out", "--restore-from=" + snapshot, "--drop-v3-data");
  }

  @Test
  void aDirectoryOfEtcdIsTakenOverInPlace() throws Exception {
    data = home.resolve("keys");
    Path database = data.resolve("member/snap/db");
    byte[] before = Files.readAllBytes(database);
    assertEquals(63, start("--initial-cluster-state=existing").keyCount());
    assertFalse(Files.exists(database));
    assertArrayEquals(before, Files.readAllBytes(data.resolve("member/before-move/db")));
    Path member = Files.move(data.resolve("member"), home.resolve("member"));
    assertEquals(Content.NOTHING, DataDirectory.contentOf(settings()));
    assertRefused("data directory of a Conclave member", "--restore-from=" + home);
    assertRefused("holds neither", "--restore-from=" + member);
    data = home;
    assertEquals(Content.MEMBER, DataDirectory.contentOf(settings()));
  }

  @Test
  void theTermAndTheIndexOfADirectoryContinue() throws Exception {
    Path etcd = home.resolve("keys");
    Backup copied = begin("--restore-from=" + etcd).backup().orElseThrow();
    copied.asCopy().write(home.resolve("backup"), _ -> {});
    data = etcd;
    Restoring inPlace = begin();
    LogPosition end = inPlace.note().orElseThrow().position();
    assertTrue(end.term() > 1);
    for (Backup backup :
        List.of(copied, Backup.read(home.resolve("backup")), inPlace.backup().orElseThrow())) {
      assertEquals(end.term(), backup.term());
      assertTrue(backup.position().index() > end.index());
    }
  }

  @Test
  void aTakeoverThatWasInterruptedBeginsAgain() throws Exception {
    data = home.resolve("keys");
    start();
    Files.delete(data.resolve("member/identity"));
    assertEquals(63, start().keyCount());
    try (DataDirectory directory = DataDirectory.open(settings())) {
      directory.abandon();
    }
    assertEquals(63, start().keyCount());
  }

  @Test
  void etcdMayNotRunDuringTheImport() throws Exception {
    data = home.resolve("keys");
    Restoring restoring = begin();
    Path wal = DataDirectory.layoutOf(settings()).etcdLogFiles().getLast();
    Files.setLastModifiedTime(wal, FileTime.fromMillis(1_100_000_000_000L));
    try (DataDirectory directory = DataDirectory.open(settings())) {
      assertThrows(
          StartRefused.class, () -> restoring.initialize(directory, new Random(1), log.log()));
    }
    assertEquals(63, start().keyCount());
  }

  @Test
  void theOperatorsFilesInEtcdsDirectoryAreNotDeleted() throws Exception {
    data = home.resolve("keys");
    Files.move(snapshot, Files.createDirectory(data.resolve("member/snapshots")).resolve("a.db"));
    assertRefused("Conclave needs that name");
  }

  @Test
  void aRestoreThatWasCopiedIntoConclavesOwnDirectoryIsRefused() throws Exception {
    data = home.resolve("own");
    start("--restore-from=" + home.resolve("snapshot.db"));
    Files.delete(data.resolve("member/snap"));
    Files.delete(data.resolve("member/wal"));
    Files.move(home.resolve("keys/member/snap"), data.resolve("member/snap"));
    Files.move(home.resolve("keys/member/wal"), data.resolve("member/wal"));
    assertRefused("has files of both Conclave and etcd");
    Files.move(data.resolve("member/snap"), data.resolve("member/snap.old"));
    assertEquals(Content.MEMBER, DataDirectory.contentOf(settings()));
  }

  @Test
  void theJournalGoesBesideEtcdsLog() throws Exception {
    data = home.resolve("keys");
    Path wal = Files.move(data.resolve("member/wal"), home.resolve("wal"));
    assertRefused("give etcd's --wal-dir");
    start("--wal-dir=" + wal);
    assertTrue(Files.exists(wal.resolve("owner")));
  }

  @Test
  void v3DataIsDroppedWithAWarning() throws Exception {
    data = home.resolve("auth");
    assertFalse(start("--drop-v3-data").auth().isEnabled());
    assertLogged("every client may read and write");
  }

  @Test
  void theDirectoryNamesTheMembersUnlessARestoreLeftThemOut() throws Exception {
    var self = new EtcdData.Member(1, "a", List.of(A), false);
    var learner = new EtcdData.Member(2, "b", List.of(B), true);
    var used = new LogPosition(2, 9);
    NodeSettings alone = settings("--name=a", "--initial-advertise-peer-urls=" + A);
    assertTrue(InPlaceMove.members(List.of(self, learner), 1, used, alone).get(1).learner());
    NodeSettings two =
        settings(
            "--name=a",
            "--initial-advertise-peer-urls=" + A,
            "--initial-cluster=a=" + A + ",b=" + B);
    assertEquals(1, InPlaceMove.members(List.of(self), 1, used, two).size());
    assertEquals(2, InPlaceMove.members(List.of(self), 1, new LogPosition(1, 1), two).size());
    assertThrows(StartRefused.class, () -> InPlaceMove.members(List.of(learner), 1, used, two));
  }

  private String source(String name, byte[] content) throws IOException {
    return "--restore-from=" + Files.write(home.resolve(name), content);
  }

  private void assertLogged(String text) {
    assertTrue(log.lines().toString().contains(text), log.lines()::toString);
  }

  private void assertRefused(String cause, String... flags) {
    String message = assertThrows(StartRefused.class, () -> begin(flags)).getMessage();
    assertTrue(message.contains(cause), message);
  }

  /** Initializes the data directory, and returns the tree that the member would begin with. */
  private KeySpace start(String... flags) throws Exception {
    Restoring restoring = begin(flags);
    try (DataDirectory directory = DataDirectory.open(settings(flags))) {
      restoring.initialize(directory, new Random(1), log.log());
      return Backup.ofMember(directory.member(), directory.journal()).tree();
    }
  }

  private Restoring begin(String... flags) throws StartRefused {
    NodeSettings settings = settings(flags);
    DataDirectory.prepare(DataDirectory.layoutOf(settings), line -> {});
    return Restoring.begin(settings, DataDirectory.contentOf(settings), log.log()).orElseThrow();
  }

  private NodeSettings settings(String... flags) throws StartRefused {
    List<String> all = new ArrayList<>(List.of("--data-dir=" + data));
    all.addAll(List.of(flags));
    var start = (Request.Start) CommandLine.read(all, Map.of(), log.log());
    return NodeSettings.from(start.values(), log.log());
  }

  @ParameterizedTest
  @CsvSource({"true, /a jump by the clock/", "500, /a jump by 500/", "0, /continued/"})
  void theJumpKeepsItsPlaceInTheToken(String value, String part) throws Exception {
    String[] flags = {
      "--restore-from=" + snapshot, "--initial-cluster-token=t", "--bump-revision=" + value
    };
    Restoring one = begin(flags);
    NodeSettings given = settings(flags);
    assertEquals(
        Bootstrap.of(
                given.initialCluster().members(),
                given.name(),
                "t" + part + one.backup().orElseThrow().mark())
            .self(),
        one.bootstrap().self());
  }
}
