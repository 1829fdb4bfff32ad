package io.conclave.persistence.journal;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.conclave.member.repair.ScrubPace;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.journal.LeveldbSegment.Event;
import io.conclave.persistence.journal.SegmentReader.EventVisitor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import scala.concurrent.ExecutionContext;

/** Small journals for tests: events whose bytes follow from their sequence number. */
public final class JournalFixture {
  public static final PersistenceSettings.Values VALUES =
      new PersistenceSettings.Values(
          32 << 20, 8 << 20, 32 << 20, new ScrubPace(4 << 20, Duration.ofDays(1)));

  public static final int SEGMENT_BYTES = 64 << 10;

  private JournalFixture() {}

  public static PersistenceSettings settings(Path directory) {
    return settings(directory, "auto", SEGMENT_BYTES);
  }

  static PersistenceSettings settings(Path directory, String engine, int segmentBytes) {
    return new PersistenceSettings(
        directory, directory.resolve("journal"), engine, segmentBytes, 0, 5, VALUES);
  }

  /** Skips the test if it needs the native library on a processor for which there is none. */
  static void assumeAvailable(LeveldbEngine engine) {
    assumeTrue(
        engine == LeveldbEngine.JAVA || System.getProperty("os.arch").matches("amd64|x86_64"),
        "LevelDB's native library exists only for x86");
  }

  public static SegmentedLog open(PersistenceSettings settings) throws IOException {
    Path journal = settings.journalDirectory();
    DurableFiles.createDirectories(journal);
    DiskReserve reserve = DiskReserve.of(journal, settings.diskReserveBytes());
    return SegmentedLog.open(settings, ExecutionContext.fromExecutor(Runnable::run), reserve);
  }

  public static byte[] payload(long sequenceNr, int length) {
    byte[] payload = new byte[length];
    new Random(sequenceNr).nextBytes(payload);
    return payload;
  }

  static List<Event> batch(long first, int count, int length) {
    List<Event> events = new ArrayList<>();
    for (long sequenceNr = first; sequenceNr < first + count; sequenceNr++) {
      events.add(new Event(sequenceNr, EventParts.of(payload(sequenceNr, length))));
    }
    return events;
  }

  /** Appends {@code writes} batches of {@code count} events of {@code length} bytes. */
  public static void write(SegmentedLog log, int writes, int count, int length) throws IOException {
    for (int i = 0; i < writes; i++) {
      log.append(batch(log.last() + 1, count, length), () -> {});
    }
  }

  /** Reads the whole journal, checks that every event is what was written, and counts them. */
  public static long read(PersistenceSettings settings) throws IOException {
    long[] last = new long[1];
    var replay =
        new Replay(
            1,
            Long.MAX_VALUE,
            Long.MAX_VALUE,
            (sequenceNr, payload) -> {
              byte[] expected = payload(sequenceNr, payload.remaining());
              if (!payload.equals(ByteBuffer.wrap(expected))) {
                throw new AssertionError("event " + sequenceNr + " has other bytes");
              }
              last[0] = sequenceNr;
            });
    JournalFiles files = JournalFileCheck.read(settings.journalDirectory(), replay);
    JournalFileCheck.checkAgainstWitness(files, WitnessNote.read(settings.path(DataFile.WITNESS)));
    if (files.last() != last[0]) {
      throw new AssertionError("read " + last[0] + " events of " + files.last());
    }
    return last[0];
  }

  /** Checks the files as a start does; sequence number of the newest event, 0 if there is none. */
  public static long check(PersistenceSettings settings) throws IOException {
    JournalFiles files = JournalFileCheck.read(settings.journalDirectory(), EventVisitor.NONE);
    JournalFileCheck.checkAgainstWitness(files, WitnessNote.read(settings.path(DataFile.WITNESS)));
    return files.last();
  }

  /** Sequence number of the oldest event; there must be one. */
  public static long first(PersistenceSettings settings) throws IOException {
    return JournalFileCheck.read(settings.journalDirectory(), EventVisitor.NONE)
            .written()
            .getFirst()
            .lastBefore()
        + 1;
  }

  public static Path log(PersistenceSettings settings, int number) throws IOException {
    return Segment.log(Segment.directory(settings.journalDirectory(), number)).orElseThrow();
  }

  public static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        Path target = to.resolve(from.relativize(file).toString());
        if (Files.isDirectory(file)) {
          Files.createDirectories(target);
        } else {
          Files.copy(file, target);
        }
      }
    }
  }
}
