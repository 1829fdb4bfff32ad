package io.conclave.ctl.v3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.etcd.EtcdData;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdImport;
import io.conclave.etcd.EtcdWriter;
import io.conclave.etcd.Samples;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.etcd.format.BoltWriter.Bucket;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.UnfinishedMark;
import io.conclave.raft.core.LogPosition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The samples are files of a real etcd 3.4. */
final class EtcdutlTest {
  @TempDir private Path home;
  private Path snapshot;
  private Path data;

  @BeforeEach
  void unpack() throws IOException {
    Samples.unpackV3(home);
    snapshot = home.resolve("snapshot.db");
    data = home.resolve("restored");
  }

  @Test
  void theRestoredDatabaseNamesExactlyTheNewMembers() throws Exception {
    restore("--initial-cluster=default=http://localhost:2380,b=http://127.0.0.1:7");
    List<String> members = new ArrayList<>();
    try (BoltFile database = BoltFile.open(data.resolve("member/snap/db"))) {
      database.forEach("members", (id, member) -> members.add(member.utf8()));
    }
    assertEquals(2, members.size());
    assertTrue(members.toString().contains("http://127.0.0.1:7"), members::toString);
    assertEquals(run("hashkv " + snapshot), run("hashkv " + data.resolve("member/snap/db")));
  }

  @Test
  void eachBumpRaisesTheRevisionAndCompacts() throws Exception {
    KeySpace before = EtcdData.ofSnapshotFile(snapshot, options()).tree();
    for (int round = 1; round <= 2; round++) {
      data = home.resolve("bumped" + round);
      restore("--bump-revision 1000000000 --mark-compacted --skip-hash-check");
      KeySpace after =
          EtcdDirectory.at(data, Optional.empty()).orElseThrow().read(options()).tree();
      assertEquals(before.revision() + round * 1_000_000_000L, after.revision());
      assertEquals(after.revision(), after.changes().compacted());
      assertEquals(before.keysHash(), after.keysHash());
      snapshot = data.resolve("member/snap/db");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1_000_000_000L, 900_000_000_000_000L})
  void onlyABumpBeyondTheJumpByTheClockGetsAWarning(long bump) throws Exception {
    var err = new ByteArrayOutputStream();
    String flags = " --mark-compacted --bump-revision " + bump;
    run("snapshot restore " + snapshot + " --data-dir " + data + flags, new PrintStream(err));
    assertEquals(bump > 1_000_000_000L, err.toString(UTF_8).contains("could repeat revisions"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--bump-revision=5",
        "--mark-compacted",
        "--bump-revision=-1",
        "--bump-revision=9223372036854775807 --mark-compacted"
      })
  void anInvalidBumpWritesNothing(String flags) {
    String message = assertThrows(Failure.class, () -> restore(flags)).getMessage();
    assertTrue(message.contains("--bump-revision"), message);
    assertFalse(Files.exists(data));
  }

  @Test
  void aKilledRestoreCanBeRepeatedButAFinishedOneIsKept() throws Exception {
    Files.createDirectories(data.resolve("member.tmp/snap"));
    restore("");
    assertTrue(assertThrows(Failure.class, () -> restore("")).getMessage().contains("not empty"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"log", "restored/log", "restored"})
  void aRestoreThatWasKilledAfterItsSeparateLogCanBeRepeated(String name) throws Exception {
    Path log = Files.createDirectories(home.resolve(name));
    UnfinishedMark.put(data);
    UnfinishedMark.recordLog(data, log);
    Files.createFile(log.resolve(EtcdWriter.LOG));
    restore("--wal-dir " + log);
    assertEquals(List.of(), UnfinishedMark.find(data));
    assertTrue(EtcdDirectory.at(data, Optional.of(log)).orElseThrow().read(options()).hasV3Data());
  }

  @Test
  void aLogBelowMemberAppearsWithTheOtherFiles() throws Exception {
    restore("--wal-dir " + data.resolve("member/log"));
    assertTrue(Files.exists(data.resolve("member/log").resolve(EtcdWriter.LOG)));
  }

  @Test
  void aRepeatedRestoreReplacesNoLogThatItHasNotWritten() throws Exception {
    UnfinishedMark.put(data);
    UnfinishedMark.recordLog(data, home);
    Path log = home.resolve("keys/member/wal");
    String message = assertThrows(Failure.class, () -> restore("--wal-dir " + log)).getMessage();
    assertTrue(message.contains("wal-dir \"" + log + "\" not empty"), message);
  }

  @Test
  void aRepeatedRestoreThatFailsKeepsTheMark() throws Exception {
    UnfinishedMark.put(data);
    snapshot = home.resolve("keys/member/snap/db"); // It has no hash.
    assertThrows(Failure.class, () -> restore(""));
    assertEquals(List.of(data.resolve("unfinished")), UnfinishedMark.find(data));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--bump-revision=5 --mark-compacted"})
  @EnabledOnOs(OS.LINUX)
  void aRestoreReadsItsFileTwice(String flags) throws Exception {
    restore(flags); // This loads the classes.
    KeySpaceImport store = new KeySpaceImport(0, ValueKeeper.IN_HEAP);
    for (int i = 0; i < 1000; i++) {
      store.put(Bytes.utf8("k" + i), Bytes.adopt(new byte[5000]), Revisions.first(2 + i), 0);
    }
    try (var export =
            EtcdExport.of(store.finish(0), new LogPosition(1, 1), ClusterOrigin.ETCD_3, home);
        var out = Files.newOutputStream(snapshot)) {
      export.writeTo(out);
    }
    data = home.resolve("large");
    long before = bytesReadByThisThread();
    restore(flags);
    double passes = (bytesReadByThisThread() - before) / (double) Files.size(snapshot);
    assertEquals(2, passes, 0.1);
  }

  private static long bytesReadByThisThread() throws IOException {
    String line = Files.readAllLines(Path.of("/proc/thread-self/io")).getFirst();
    return Long.parseLong(line.substring("rchar: ".length()));
  }

  /** The restore replaces two of these buckets, and so does not need their entries. */
  @ParameterizedTest
  @ValueSource(strings = {"key", "lease", "members", "members_removed", "zz"})
  void aDamagedPageIsReportedAsSuchAndLeavesNoDirectory(String bucket) throws Exception {
    Map<String, Bucket> buckets = new HashMap<>(Map.of("key", Bucket.EMPTY, "meta", Bucket.EMPTY));
    buckets.put(bucket, Bucket.of(Map.of(Bytes.utf8("marked"), Bytes.EMPTY)));
    var out = new ByteArrayOutputStream();
    BoltWriter.plan(buckets).writeTo(out);
    byte[] file = out.toByteArray();
    int page = out.toString(ISO_8859_1).indexOf("marked") / 4096;
    file[page * 4096]++;
    Files.write(snapshot, file);
    Path empty = Files.createDirectory(home.resolve("empty"));
    data = empty.resolve("new/data");
    for (String flag : List.of("--skip-hash-check", "")) {
      String flags = "--wal-dir " + empty.resolve("new/log") + " " + flag;
      assertEquals(
          "Error: " + snapshot + " is damaged: page " + page + " has a wrong header",
          assertThrows(Failure.class, () -> restore(flags)).getMessage());
      assertEquals(List.of(), DurableFiles.list(empty));
      assertTrue(Files.isDirectory(empty));
    }
  }

  @Test
  void aFileOfEtcdHasTheHashThatEtcdReports() throws Exception {
    assertEquals("774149384, 63, -1", run("hashkv " + snapshot));
    assertEquals("774149384, 63, -1", run("--timeout 10s hashkv " + snapshot));
    assertThrows(Failure.class, () -> run("hashkv --rev=99999 " + snapshot));
  }

  @Test
  void aFileOfConclaveHasTheHashThatItsMemberReports() throws Exception {
    KeySpace tree = EtcdData.ofSnapshotFile(snapshot, options()).tree();
    Path own = home.resolve("own.db");
    try (var export = EtcdExport.of(tree, new LogPosition(1, 1), ClusterOrigin.ETCD_3, home);
        var out = Files.newOutputStream(own)) {
      export.writeTo(out);
    }
    long older = tree.revision() - 1;
    assertEquals(Integer.toUnsignedString(tree.keysHash()), run("hashkv " + own).split(",", -1)[0]);
    assertEquals(
        Integer.toUnsignedString(tree.at(older).orElseThrow().keysHash()),
        run("hashkv " + own + " --rev=" + older).split(",", -1)[0]);
  }

  @Test
  void aBackupHasTheFiguresAndTheRestoreOfItsSnapshot() throws Exception {
    Path file = writeBackup();
    Backup backup = Backup.read(file);
    try (var export = EtcdExport.of(backup.tree(), backup.position(), backup.origin(), home);
        var out = Files.newOutputStream(snapshot)) {
      export.writeTo(out);
    }
    for (String command : List.of("snapshot status ", "hashkv ", "hashkv --rev=60 ")) {
      assertEquals(run(command + snapshot), run(command + file), command);
    }
    String bump = "--bump-revision=1000 --mark-compacted";
    restore(bump);
    Path other = home.resolve("other");
    run("snapshot restore " + file + " --data-dir " + other + " " + bump);
    assertEquals(
        -1, Files.mismatch(data.resolve("member/snap/db"), other.resolve("member/snap/db")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ends too early", "wrong checksum"})
  void aDamagedBackupIsRefusedWithItsCause(String cause) throws Exception {
    Path file = writeBackup();
    byte[] bytes = Files.readAllBytes(file);
    boolean isCut = cause.equals("ends too early");
    bytes[bytes.length - 1] ^= 1;
    Files.write(file, isCut ? Arrays.copyOf(bytes, bytes.length / 2) : bytes);
    for (String command :
        List.of(
            "snapshot status", "hashkv", "snapshot restore --skip-hash-check --data-dir " + data)) {
      String message = assertThrows(Failure.class, () -> run(command + " " + file)).getMessage();
      assertTrue(message.contains(file.toString()) && message.contains(cause), message);
    }
    assertFalse(Files.exists(data));
  }

  private Path writeBackup() throws IOException {
    KeySpace tree = EtcdData.ofSnapshotFile(snapshot, options()).tree();
    Path file = home.resolve("keys.backup");
    new Backup(tree, new LogPosition(3, 70), "", Optional.empty(), false, ClusterOrigin.ETCD_3)
        .write(file, _ -> {});
    return file;
  }

  @Test
  void aFlagMayPrecedeItsCommand() throws Exception {
    run("--data-dir " + data + " snapshot --name default restore " + snapshot);
    assertTrue(Files.exists(data.resolve("member/snap/db")));
  }

  @Test
  void defragNeedsADataDirectory() throws Exception {
    assertEquals("", run("defrag --data-dir " + home.resolve("keys")));
    assertThrows(Failure.class, () -> run("defrag --data-dir " + data));
  }

  private ImportOptions options() {
    return EtcdImport.options(false, Optional.empty(), home, _ -> {});
  }

  private void restore(String flags) throws Failure {
    run("snapshot restore " + snapshot + " --data-dir " + data + " " + flags);
  }

  private static String run(String line) throws Failure {
    return run(line, new PrintStream(OutputStream.nullOutputStream()));
  }

  private static String run(String line, PrintStream err) throws Failure {
    var out = new ByteArrayOutputStream();
    Etcdutl.run(
        List.of(line.split(" ")),
        new Console(InputStream.nullInputStream(), new PrintStream(out), err, Map.of()));
    return out.toString(UTF_8).strip();
  }
}
