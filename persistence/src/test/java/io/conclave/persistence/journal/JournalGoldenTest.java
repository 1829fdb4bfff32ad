package io.conclave.persistence.journal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.journal.LeveldbSegment.Event;
import io.conclave.persistence.journal.RecordFormat.Mark;
import io.conclave.persistence.snapshot.InPlaceLoader;
import io.conclave.persistence.snapshot.SnapshotExport;
import io.conclave.persistence.snapshot.SnapshotFile;
import io.conclave.persistence.snapshot.SnapshotFixture;
import io.conclave.persistence.snapshot.SnapshotHandle;
import io.conclave.persistence.snapshot.SnapshotReader;
import io.conclave.persistence.snapshot.SnapshotWriter;
import io.conclave.persistence.snapshot.ValueDirectory;
import io.conclave.persistence.values.ValueLog;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Pins the bytes on disk: files of earlier versions can be read, and new files are identical to
 * them. A golden file is never changed; a new format gets new ones.
 */
final class JournalGoldenTest {
  private static final Mark.Header HEADER = new Mark.Header(0x0123456789abcdefL, 1, 0);
  private static final MemberId SELF = new MemberId(0x8e9e05c52164694dL);

  @TempDir Path directory;

  private static List<JournalEvent> events() {
    LogEntry command =
        new LogEntry(
            new LogPosition(2, 1),
            new RequestId(SELF, 11, 12),
            new Stamp(1_500, 1_700_000_000_000L),
            new LogEntry.Payload.Command(Bytes.utf8("set")));
    LogEntry empty =
        new LogEntry(
            new LogPosition(3, 2), RequestId.NONE, Stamp.ZERO, new LogEntry.Payload.Empty());
    return List.of(
        new JournalEvent.HardStateSaved(new HardState(2, SELF, 0)),
        new JournalEvent.Appended(
            new HardState(3, SELF, 1), LogPosition.ORIGIN, List.of(command, empty)));
  }

  @ParameterizedTest
  @EnumSource
  void segmentIsWrittenAsEver(LeveldbEngine engine) throws IOException {
    JournalFixture.assumeAvailable(engine);
    List<JournalEvent> events = events();
    try (var segment = LeveldbSegment.create(directory, engine, HEADER, 1 << 20)) {
      for (int i = 0; i < events.size(); i++) {
        Bytes encoded = EntryCodec.encode(events.get(i));
        segment.append(List.of(new Event(i + 1, EventParts.of(encoded.unsafeArray()))));
      }
      segment.seal();
      segment.finish();
    }
    assertGolden("segment-v1.hex", Segment.log(Segment.directory(directory, 1)).orElseThrow());
  }

  @Test
  void segmentOfTheFirstVersionIsRead() throws IOException {
    Path segment = Segment.directory(directory, 1);
    Files.createDirectories(segment);
    Files.write(segment.resolve("000003.log"), golden("segment-v1.hex"));
    List<JournalEvent> read = new ArrayList<>();
    Segment found =
        SegmentReader.read(
                segment, (seq, payload) -> read.add(EntryCodec.decodeEvent(Bytes.copyOf(payload))))
            .orElseThrow();
    assertEquals(events(), read);
    assertEquals(HEADER, found.header());
    assertEquals(2, found.last());
    assertTrue(found.closed());
  }

  @Test
  void snapshotIsWrittenAsEverAndRead() throws IOException {
    var handle =
        new SnapshotHandle(
            SnapshotFixture.meta(12),
            SnapshotFixture.owner(40, false),
            pieces -> pieces.accept(Bytes.utf8("tree")));
    Path file = directory.resolve("written");
    SnapshotWriter.save(file, handle, bytes -> {}, Optional.empty());
    assertGolden("snapshot-v1.hex", file);
    Files.write(file, golden("snapshot-v1.hex"));
    SnapshotFile read = SnapshotReader.read(file, _ -> {});
    assertEquals(handle.meta(), read.meta());
    assertEquals(handle.owner(), read.owner());
    assertEquals(Bytes.utf8("tree"), SnapshotFixture.tree(file));
  }

  /** A member's own snapshot has handles into a value file. A backup contains the values. */
  @ParameterizedTest
  @CsvSource({"snapshot-v1-handles.hex, true", "snapshot-v1-values.hex, false"})
  void largeValuesAreWrittenAsEverAndRead(String name, boolean hasHandles) throws IOException {
    Path snapshots = Files.createDirectory(directory.resolve("snap"));
    Path file = snapshots.resolve("written");
    var disk = ValueDirectory.beside(snapshots, DiskReserve.of(snapshots, 0));
    var log = new ValueLog(disk, new ValueLog.Options(1 << 20, 1 << 20, 0), () -> 0, () -> {});
    try {
      KeySpaceBatch batch = KeySpace.initial(20).batch(value -> log.keep(value, 1));
      batch.apply(new Command.RaiseVersion(8), Stamp.ZERO);
      for (String key : List.of("a", "b")) {
        Bytes value = Bytes.utf8(key.repeat(1_024));
        batch.apply(
            new Command.Set(KeyPath.of("/" + key), value, false, Ttl.PERMANENT, false), Stamp.ZERO);
      }
      KeySpace tree = batch.seal();
      log.writeQueued();
      var handle =
          new SnapshotHandle(
              SnapshotFixture.meta(12),
              SnapshotFixture.owner(40, false),
              SnapshotHandle.Tree.of(tree));
      SnapshotWriter.save(
          file,
          handle,
          bytes -> {},
          hasHandles ? Optional.of(log.beginSave(12, log.epoch())) : Optional.empty());

      assertGolden(name, file);
      if (hasHandles) {
        byte[] whole = golden("snapshot-v1-values.hex");
        var offer =
            SnapshotReader.read(Files.write(directory.resolve("whole"), whole), _ -> {}).offer();
        try (var export = SnapshotExport.open(file, log)) {
          assertEquals(offer, export.offer());
          int size = (int) offer.sizeBytes();
          assertEquals(
              Bytes.copyOf(whole).slice(SnapshotFile.BEGIN, SnapshotFile.BEGIN + size),
              export.read(0, size));
        }
      }
      assertEquals(
          "a".repeat(1_024) + "b".repeat(1_024),
          Files.readString(directory.resolve("values/0000000000000001.values")));
      assertEquals(
          tree, InPlaceLoader.load(file, parts -> SnapshotReader.read(file, parts)).tree());
    } finally {
      log.close();
    }
  }

  @Test
  void witnessNoteIsWrittenAsEverAndRead() throws IOException {
    var note = new WitnessNote(1_000, 900);
    Path file = directory.resolve("witness");
    note.write(file);
    assertGolden("witness-v2.hex", file);
    Files.write(file, golden("witness-v2.hex"));
    assertEquals(Optional.of(note), WitnessNote.read(file));
    Files.write(file, golden("witness-v1.hex"));
    assertEquals(Optional.of(new WitnessNote(1_000, 900, 77_000)), WitnessNote.read(file));
  }

  private static void assertGolden(String name, Path file) throws IOException {
    HexFormat hex = HexFormat.of();
    assertEquals(hex.formatHex(golden(name)), hex.formatHex(Files.readAllBytes(file)));
  }

  private static byte[] golden(String name) throws IOException {
    try (InputStream in = JournalGoldenTest.class.getResourceAsStream("/golden/" + name)) {
      String text = new String(in.readAllBytes(), US_ASCII);
      return HexFormat.of().parseHex(text.replaceAll("\\s", ""));
    }
  }
}
