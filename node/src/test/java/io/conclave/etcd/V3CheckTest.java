package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.etcd.format.BoltFile;
import io.conclave.node.bootstrap.Restoring;
import io.conclave.node.directory.DataDirectory.Content;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The samples are directories of a real etcd 3.4. Without its database, only the log counts. */
final class V3CheckTest {
  @TempDir private Path samples;

  @BeforeEach
  void unpack() throws IOException {
    Samples.unpackV3(samples);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "keys   | 62 keys, 1 lease with keys",
        "auth   | 1 user, authentication enabled",
        "users  | 1 user, 1 role",
        "killed | 1 key"
      })
  void refusesV3DataUnlessItMayBeDropped(String sample, String contents) throws IOException {
    assertRefused(sample, "has data of etcd's v3 API (" + contents + ")");
    assertEquals(1, read(sample, true).counts().keys());
    Files.delete(database(sample));
    assertRefused(sample, "has data of etcd's v3 API (" + contents + ")");
  }

  @ParameterizedTest
  @ValueSource(strings = {"deleted", "auth-removed", "killed-after-delete"})
  void acceptsAStoreWhoseV3DataWasDeleted(String sample) throws IOException {
    assertEquals(1, read(sample, false).counts().keys());
    Files.delete(database(sample));
    assertEquals(1, read(sample, false).counts().keys());
  }

  @Test
  void theDatabasesOfKilledMembersLackTheLastWrite() throws IOException {
    assertEquals(List.of(), load("killed", Long.MAX_VALUE).contents());
    assertEquals(List.of("1 key"), load("killed-after-delete", Long.MAX_VALUE).contents());
  }

  @Test
  void findsKeysThatOnlyTheDatabaseHas() throws IOException {
    Files.delete(database("deleted"));
    Files.copy(database("keys"), database("deleted"));
    assertRefused("deleted", "62 keys");
  }

  @Test
  void readsADatabaseThatWasReceivedButNotInstalled() throws IOException {
    Path snapshots = database("keys").getParent();
    String newest = EtcdLog.files(snapshots).get(1).getFileName().toString();
    Files.copy(database("users"), snapshots.resolve(newest.split("-")[1] + ".db"));
    assertRefused("keys", "1 user, 1 role");
  }

  @Test
  void refusesADamagedDatabaseUnlessItMayBeDropped() throws IOException {
    Files.write(database("deleted"), new byte[20_000]);
    assertRefused("deleted", database("deleted") + " is damaged");
    assertEquals(1, read("deleted", true).counts().keys());
  }

  @Test
  void limitsTheMemoryForKeys() {
    IOException refusal = assertThrows(IOException.class, () -> load("keys", 1_000));
    assertEquals("it has or had more than 3 v3 keys", refusal.getMessage());
  }

  @Test
  void restoreFromRefusesV3DataAndSnapshotFiles() {
    var log = new CapturedLog();
    String directory =
        assertThrows(StartRefused.class, () -> restore("auth", false, log)).getMessage();
    assertTrue(directory.contains("--drop-v3-data"), directory);
    String file =
        assertThrows(StartRefused.class, () -> restore("snapshot.db", true, log)).getMessage();
    assertTrue(file.contains("etcdctl snapshot save"), file);
  }

  @Test
  void restoreFromWarnsWhenItDropsV3Data() throws StartRefused {
    var log = new CapturedLog();
    assertTrue(restore("auth", true, log).isPresent());
    assertTrue(log.lines().toString().contains("authentication is off"), log.lines()::toString);
  }

  @Test
  void dropV3DataWithoutASourceIsReported() throws StartRefused {
    var log = new CapturedLog();
    assertEquals(Optional.empty(), restore(List.of("--drop-v3-data"), log));
    assertTrue(log.lines().toString().contains("--drop-v3-data has no effect"));
  }

  private Optional<Restoring> restore(String sample, boolean drop, CapturedLog log)
      throws StartRefused {
    return restore(
        List.of("--restore-from=" + samples.resolve(sample), "--drop-v3-data=" + drop), log);
  }

  private static Optional<Restoring> restore(List<String> flags, CapturedLog log)
      throws StartRefused {
    var values =
        ((CommandLine.Request.Start) CommandLine.read(flags, Map.of(), log.log())).values();
    return Restoring.begin(NodeSettings.from(values, log.log()), Content.NOTHING, log.log());
  }

  private void assertRefused(String sample, String cause) {
    String message = assertThrows(IOException.class, () -> read(sample, false)).getMessage();
    assertTrue(message.contains(cause) && message.contains("--drop-v3-data"), message);
  }

  private EtcdData read(String sample, boolean dropV3Data) throws IOException {
    return EtcdDirectory.at(samples.resolve(sample), Optional.empty())
        .orElseThrow()
        .read(dropV3Data);
  }

  private V3Store load(String sample, long bytesMax) throws IOException {
    try (BoltFile database = BoltFile.open(database(sample))) {
      var store = new V3Store(bytesMax);
      store.load(database);
      return store;
    }
  }

  private Path database(String sample) {
    return samples.resolve(sample).resolve("member/snap/db");
  }
}
