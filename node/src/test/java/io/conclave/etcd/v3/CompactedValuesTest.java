package io.conclave.etcd.v3;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Stamp;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Searches the bytes of both kinds of backup for values that a client has compacted. */
class CompactedValuesTest {
  private static final String SECRET = "leaked-secret";
  private static final LogPosition POSITION = new LogPosition(2, 9);

  @TempDir Path scratch;

  private KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);

  /** The later writes close the page of the history in which the compaction stops. */
  @ParameterizedTest
  @CsvSource({
    "v2, 0, 0, false",
    "v2, 2000, 100, false",
    "v2, 0, 100, true",
    "directory, 0, 100, false",
    "directory, 2000, 0, false",
    "transaction, 0, 0, false",
    "transaction, 0, 100, false",
    "transaction, 2000, 100, true",
  })
  void noBackupHasAValueThatWasReplacedAtTheCompaction(
      String change, int padding, int laterWrites, boolean isOvertaken) throws IOException {
    apply(new Command.RaiseVersion(CommandCodec.VERSION));
    set("/d/password", SECRET + "x".repeat(padding));
    switch (change) {
      case "v2" -> set("/d/password", "new");
      case "directory" -> apply(new Command.Delete(KeyPath.of("/d"), true, true));
      default -> {
        var other = new KeyOperation.Put(Bytes.utf8("/a"), Bytes.EMPTY, 0, false, false, false);
        var delete = new KeyOperation.DeleteRange(KeyRange.of(Bytes.utf8("/d/password")), false);
        apply(
            new Command.Operate(
                new KeyOperation.Txn(List.of(), List.of(other, delete), List.of())));
      }
    }
    long revision = tree.revision();
    for (int i = 0; i < laterWrites; i++) {
      set("/later", i + "y".repeat(500));
    }
    if (isOvertaken) {
      apply(new Command.AutoCompact(revision + 5));
    }
    assertTrue(snapshotFile().contains(SECRET));

    apply(new Command.Compact(revision));

    assertFalse(snapshotFile().contains(SECRET));
    assertFalse(backupFile().contains(SECRET));
    KeySpace restored = Backup.read(scratch.resolve("backup")).tree();
    long oldest = tree.changes().compacted();
    assertEquals(tree.at(oldest).get().keysHash(), restored.at(oldest).get().keysHash());
    assertEquals(tree.changes().from(oldest + 1), restored.changes().from(oldest + 1));
    assertEquals(CommandVersion.SKIP_INDEXES.number, restored.commandVersion());
  }

  @Test
  void aMembersSnapshotKeepsTheCompactedEvents() {
    replaceAndCompact(CommandCodec.VERSION);
    var reader = new TreeCodec.Reader();
    TreeCodec.write(tree, reader::accept);
    KeySpace read = reader.finish();
    assertEquals(tree, read);
    assertEquals(3, read.history().oldestCompleteIndex());
  }

  @Test
  void theEventOfARefreshedKeyKeepsItsValue() {
    apply(new Command.RaiseVersion(CommandCodec.VERSION));
    KeyPath key = KeyPath.of("/service");
    set("/service", "address"); // It has the same checksum, but has been replaced.
    apply(new Command.Set(key, Bytes.utf8("address"), false, new Ttl.Seconds(60), false));
    apply(new Command.Set(key, Bytes.EMPTY, false, new Ttl.Seconds(60), true));
    set("/later", "");
    var written = tree.history().eventAt(2).orElseThrow();
    apply(new Command.Compact(tree.revision()));
    assertFalse(tree.history().eventAt(1).orElseThrow().node().hasValue());
    assertEquals(written.node(), tree.history().eventAt(2).orElseThrow().node());
  }

  /** A put to a key with children has no v2 event, so only the checksum shows the replacement. */
  @Test
  void aValueThatEndsInItsOwnChecksumIsSeenToBeReplaced() throws IOException {
    apply(new Command.RaiseVersion(CommandCodec.VERSION));
    Bytes secret = withCrc32c(SECRET);
    Bytes replacement = withCrc32c("x".repeat(SECRET.length()));
    assertEquals(secret.crc32c(), replacement.crc32c());
    put("/service", secret);
    put("/service/a", Bytes.EMPTY);
    put("/service", replacement);
    assertTrue(backupFile().contains(SECRET));

    apply(new Command.Compact(tree.revision()));

    assertFalse(tree.history().eventAt(1).orElseThrow().node().hasValue());
  }

  private static Bytes withCrc32c(String text) {
    Bytes bytes = Bytes.utf8(text);
    var buffer = ByteBuffer.allocate(bytes.length() + Integer.BYTES).order(LITTLE_ENDIAN);
    return Bytes.adopt(buffer.put(bytes.asBuffer()).putInt(bytes.crc32c()).array());
  }

  @Test
  void aChangeOfADirectoryDoesNotReplaceTheValueOfTheKeyWithItsName() {
    apply(new Command.RaiseVersion(CommandCodec.VERSION));
    set("/service", "address");
    put("/service/a", Bytes.EMPTY);
    apply(
        new Command.Update(KeyPath.of("/service"), Bytes.EMPTY, true, new Ttl.Seconds(60), false));
    assertTrue(tree.history().eventAt(3).orElseThrow().node().dir());
    set("/later", "");
    apply(new Command.Compact(tree.revision()));
    assertEquals(Bytes.utf8("address"), tree.history().eventAt(1).orElseThrow().node().value());
  }

  @Test
  void aCompactionOfThePreviousVersionKeepsItsMeaning() {
    replaceAndCompact(CommandVersion.COMPACTED_EVENTS.number - 1);
    assertEquals(Bytes.utf8(SECRET), tree.history().eventAt(1).orElseThrow().node().value());
  }

  private void replaceAndCompact(int version) {
    apply(new Command.RaiseVersion(version));
    set("/password", SECRET);
    set("/password", "new");
    apply(new Command.Compact(tree.revision()));
  }

  private String snapshotFile() throws IOException {
    var out = new ByteArrayOutputStream();
    try (var export = EtcdExport.of(tree, POSITION, ClusterOrigin.NEW, scratch)) {
      export.writeTo(out);
    }
    return out.toString(ISO_8859_1);
  }

  private String backupFile() throws IOException {
    Path file = scratch.resolve("backup");
    new Backup(tree, POSITION, "", Optional.empty(), false, ClusterOrigin.NEW).write(file, _ -> {});
    return Files.readString(file, ISO_8859_1);
  }

  private void set(String key, String value) {
    apply(new Command.Set(KeyPath.of(key), Bytes.utf8(value), false, Ttl.PERMANENT, false));
  }

  private void put(String key, Bytes value) {
    apply(
        new Command.Operate(new KeyOperation.Put(Bytes.utf8(key), value, 0, false, false, false)));
  }

  private void apply(Command command) {
    tree = tree.apply(command, Stamp.ZERO).after();
  }
}
