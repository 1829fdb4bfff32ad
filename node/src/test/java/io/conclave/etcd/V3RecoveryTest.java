package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.EtcdTokens;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.Jump;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The samples are directories of a real etcd 3.4, each with one v2 key. */
final class V3RecoveryTest {
  @TempDir private Path samples;

  @BeforeEach
  void unpack() throws IOException {
    Samples.unpackV3(samples);
  }

  @ParameterizedTest
  @CsvSource({
    "keys, 63, 1, 0, false",
    "deleted, 1, 2, 0, false",
    "auth, 1, 0, 1, true",
    "users, 1, 0, 1, false",
    "auth-removed, 1, 0, 0, false",
    "killed, 2, 0, 0, false",
    "killed-after-delete, 1, 0, 0, false"
  })
  void theLogAloneGivesWhatDatabaseAndLogGive(
      String sample, int keys, int leases, int users, boolean authEnabled) throws IOException {
    EtcdData whole = read(sample);
    Files.delete(database(sample));
    EtcdData replayed = read(sample);
    for (EtcdData data : List.of(whole, replayed)) {
      assertEquals(keys, data.counts().keys());
      assertEquals(leases, data.tree().leaseCount());
      assertEquals(users, data.counts().users());
      assertEquals(authEnabled, data.tree().auth().isEnabled());
    }
    assertEquals(whole.tree().revision(), replayed.tree().revision());
    assertEquals(whole.tree().keysHash(), replayed.tree().keysHash());
  }

  @ParameterizedTest
  @CsvSource({"auth", "users"})
  void anImportRevokesEtcdsTokens(String sample) throws IOException {
    assertEquals(100_000_000, EtcdTokens.revisionMin(read(sample).tree().auth()));
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "true, 100000000"})
  void aSnapshotOfConclaveRevokesTokensOnlyAfterAMove(boolean moved, long revisionMin)
      throws IOException {
    Path own = samples.resolve("own.db");
    var origin = new ClusterOrigin(moved, false);
    try (var export = EtcdExport.of(read("auth").tree(), new LogPosition(1, 1), origin, samples);
        var out = Files.newOutputStream(own)) {
      export.writeTo(out);
    }
    EtcdData restored = EtcdData.ofSnapshotFile(own, Samples.options(samples));
    assertEquals(revisionMin, EtcdTokens.revisionMin(restored.tree().auth()));
  }

  @Test
  void theDatabasesOfKilledMembersLackTheLastWrite() throws IOException {
    assertEquals(0, readDatabase("killed").counts().keys());
    assertEquals(1, readDatabase("killed-after-delete").counts().keys());
  }

  @Test
  void aLoggedPasswordGetsTheSameHashEachTime() throws IOException {
    Files.delete(database("users"));
    assertEquals(read("users").fingerprint(), read("users").fingerprint());
  }

  @Test
  void aDatabaseThatWasReceivedButNotInstalledIsRead() throws IOException {
    String fingerprint = read("keys").fingerprint();
    Files.move(database("keys"), received("keys"));
    Files.copy(database("users"), database("keys"));
    assertEquals(fingerprint, read("keys").fingerprint());
  }

  @Test
  void aReceivedDatabaseIsIgnoredIfTheInstalledOneIsAsNew() throws IOException {
    Files.copy(database("users"), received("keys"));
    assertEquals(0, read("keys").counts().users());
  }

  @Test
  void aDatabaseFromBeforeTheLogIsRefused() throws IOException {
    Files.delete(database("keys"));
    Files.copy(database("users"), database("keys"));
    dropStartOfLog("keys");
    assertRefused("keys", "but the log continues only after index");
  }

  @Test
  void aMissingDatabaseIsReportedIfTheLogIsIncomplete() throws IOException {
    Files.delete(database("keys"));
    dropStartOfLog("keys");
    EtcdData data = read("keys");
    assertFalse(data.hasV3Data());
    assertTrue(data.warnings().getFirst().contains("db is missing"), data.warnings()::toString);
  }

  @Test
  void aDamagedDatabaseIsRefusedUnlessItMayBeDropped() throws IOException {
    Files.write(database("deleted"), new byte[20_000]);
    assertRefused("deleted", database("deleted") + " is damaged");
    var drop = new ImportOptions(true, Optional.empty(), samples, unused -> {});
    assertEquals(1, directory("deleted").read(drop).counts().keys());
  }

  @Test
  void theLogMayBeInAnotherDirectory() throws IOException {
    Path log = Files.move(samples.resolve("killed/member/wal"), samples.resolve("elsewhere"));
    String message = assertThrows(IOException.class, () -> read("killed")).getMessage();
    assertTrue(message.contains("--wal-dir"), message);
    var both = EtcdDirectory.at(samples.resolve("killed"), Optional.of(log)).orElseThrow();
    assertEquals(2, both.read(Samples.options(samples)).counts().keys());
  }

  @Test
  void aWholeLogReplacesTheSnapFiles() throws IOException {
    String fingerprint = read("keys").fingerprint();
    dropSnapFiles("keys");
    assertEquals(fingerprint, read("keys").fingerprint());
  }

  @Test
  void aLostV2StoreNeedsConsent() throws IOException {
    ImportOptions drop = Samples.options(samples).withDropV2Data(true);
    EtcdData intact = directory("keys").read(drop);
    dropSnapFiles("keys");
    dropStartOfLog("keys");
    assertNeedsConsent("keys");
    EtcdData data = directory("keys").read(drop);
    assertEquals(62, data.counts().keys());
    assertEquals(intact.fingerprint(), data.fingerprint());
    assertEquals(intact.members(), data.members());
    assertEquals(intact.position(), data.position());
  }

  @Test
  void etcd36NeedsNoSnapFiles() throws IOException {
    dropSnapFiles("keys");
    dropStartOfLog("keys");
    String bytes = Files.readString(database("keys"), StandardCharsets.ISO_8859_1);
    Files.writeString(
        database("keys"),
        bytes.replace("clusterVersion3.4", "clusterVersion3.6"),
        StandardCharsets.ISO_8859_1);
    assertEquals(63, read("keys").counts().keys()); // The v2 key is at the end of the log.
  }

  @Test
  void aLogThatEndsBeforeItsSnapshotIsNotWhole() throws IOException {
    restore();
    dropSnapFiles("restored");
    assertThrows(
        IOException.class, () -> EtcdLog.read(directory("restored").log(), LogPosition.ORIGIN));
    assertNeedsConsent("restored");
  }

  @Test
  void aRestoredDirectoryNamesNoVersionOfEtcd() throws IOException {
    restore();
    ImportOptions options = Samples.options(samples);
    assertEquals("a snapshot", EtcdImport.of(directory("restored"), options).source());
    assertEquals("etcd 3.4.0", EtcdImport.of(directory("keys"), options).source());
  }

  private void restore() throws IOException {
    var self = new ClusterMember(new MemberId(1), "a", List.of("http://127.0.0.1:2380"), List.of());
    EtcdWriter.restore(
        database("keys"),
        Jump.TO_CLOCK,
        self,
        List.of(self),
        samples.resolve("restored"),
        Optional.empty(),
        unused -> {});
  }

  private void assertNeedsConsent(String sample) {
    String message = assertThrows(IOException.class, () -> read(sample)).getMessage();
    assertTrue(message.contains("add --drop-v2-data"), message);
  }

  private void dropSnapFiles(String sample) throws IOException {
    for (Path file : DurableFiles.list(directory(sample).snapshots())) {
      if (file.toString().endsWith(".snap")) {
        Files.delete(file);
      }
    }
  }

  /** Makes the log look as if etcd had deleted its first file. */
  private void dropStartOfLog(String sample) throws IOException {
    Path first = DurableFiles.list(directory(sample).log()).getFirst();
    Files.move(first, first.resolveSibling("%016x-%016x.wal".formatted(1, 1)));
  }

  private void assertRefused(String sample, String cause) {
    String message = assertThrows(IOException.class, () -> read(sample)).getMessage();
    assertTrue(message.contains(cause) && message.contains("--drop-v3-data"), message);
  }

  private EtcdDirectory directory(String sample) {
    return EtcdDirectory.at(samples.resolve(sample), Optional.empty()).orElseThrow();
  }

  private EtcdData read(String sample) throws IOException {
    return directory(sample).read(Samples.options(samples));
  }

  private EtcdData readDatabase(String sample) throws IOException {
    return EtcdData.ofSnapshotFile(database(sample), Samples.options(samples));
  }

  private Path database(String sample) {
    return samples.resolve(sample).resolve("member/snap/db");
  }

  /** Returns the name under which etcd receives the database of the newest snapshot. */
  private Path received(String sample) throws IOException {
    Path snapshots = directory(sample).snapshots();
    String newest = DurableFiles.list(snapshots).get(1).getFileName().toString();
    return snapshots.resolve(newest.split("-")[1] + ".db");
  }
}
