package io.conclave.persistence.journal;

import static io.conclave.base.Require.require;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.journal.RecordFormat.Mark;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBException;
import org.iq80.leveldb.WriteBatch;
import org.iq80.leveldb.WriteOptions;

/**
 * A journal segment that is open for writing: an append-only LevelDB database. Every write method
 * returns after the sync. After a failed write the instance rejects all further writes, because
 * LevelDB may report success for them and then lose them (google/leveldb pull request 578). Not
 * thread-safe.
 */
public final class LeveldbSegment implements Closeable {
  /** An event to append. */
  public record Event(long sequenceNr, EventParts payload) {}

  private static final WriteOptions SYNC = new WriteOptions().sync(true);

  private final Mark.Header header;
  private final Path log;
  private final DB database;
  private final boolean checksLength;
  private final LogPreloader preloader;
  private long bytes;
  private long last = -1;
  private boolean sealed = true;
  private boolean failed;

  private LeveldbSegment(Mark.Header header, Path log, DB database, boolean checksLength) {
    this.header = header;
    this.log = log;
    this.database = database;
    this.checksLength = checksLength;
    this.preloader = new LogPreloader(log);
  }

  /**
   * Creates a segment that survives a power loss. It writes the header, then syncs the files, the
   * directory and its parent, because the LevelDB of 2013 syncs neither directory entries nor its
   * manifest. Leftovers of a failed attempt with the same number are replaced.
   */
  static LeveldbSegment create(
      Path journal, LeveldbEngine engine, Mark.Header header, int writeBufferBytes)
      throws IOException {
    Path directory = Segment.directory(journal, header.number());
    DurableFiles.deleteTree(directory);
    DurableFiles.createDirectory(directory);
    DB database = engine.create(directory, writeBufferBytes);
    try {
      Path log =
          Segment.log(directory)
              .orElseThrow(() -> new IOException("LevelDB created no log file in " + directory));
      var segment = new LeveldbSegment(header, log, database, engine.checksLength());
      segment.write(List.of(header), List.of());
      for (Path file : DurableFiles.list(directory)) {
        DurableFiles.restrict(file);
        DurableFiles.force(file);
      }
      DurableFiles.forceDirectory(directory);
      DurableFiles.forceDirectory(journal);
      return segment;
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
  }

  long number() {
    return header.number();
  }

  /** Returns the current length of the LevelDB log file, in bytes. */
  long bytes() {
    return bytes;
  }

  boolean hasEvents() {
    return last >= 0;
  }

  /** Returns the sequence number of the newest event. The segment must hold one. */
  long last() {
    require(hasEvents(), "segment %d holds no event", number());
    return last;
  }

  /** Returns true if there is nothing to seal, or the segment accepts no more writes. */
  boolean isSealed() {
    return sealed || failed;
  }

  /**
   * Appends {@code events}, which must be contiguous and not empty, in one synced batch. After a
   * crash either all of them are present or none.
   */
  void append(List<Event> events) throws IOException {
    long first = events.getFirst().sequenceNr();
    require(!hasEvents() || first == last + 1, "event %d does not follow %d", first, last);
    write(hasEvents() ? List.of() : List.of(new Mark.Begin(first - 1)), events);
    last = events.getLast().sequenceNr();
    sealed = false;
  }

  /** Writes a mark that all events so far are synced, so that later damage to them is detected. */
  void seal() throws IOException {
    write(List.of(new Mark.Seal(last())), List.of());
    sealed = true;
  }

  /** Writes the closed mark, which ends the segment. The next segment must already be on disk. */
  void finish() throws IOException {
    write(List.of(new Mark.Closed(last())), List.of());
    failed = true;
  }

  /** Frees LevelDB's memory; writes nothing. */
  @Override
  public void close() throws IOException {
    failed = true;
    database.close();
  }

  private void write(List<Mark> marks, List<Event> events) throws IOException {
    require(!failed, "segment %d is closed for writing", number());
    failed = true;
    long begunNanos = System.nanoTime();
    try (WriteBatch batch = database.createWriteBatch()) {
      long length = BatchFormat.HEADER_BYTES;
      for (Mark mark : marks) {
        byte[] key = RecordFormat.markKey(mark);
        length += put(batch, key, RecordFormat.markValue(header.journalId(), mark));
      }
      for (Event event : events) {
        long sequenceNr = event.sequenceNr();
        byte[] value = RecordFormat.eventValue(header.journalId(), sequenceNr, event.payload());
        length += put(batch, RecordFormat.eventKey(sequenceNr), value);
      }
      database.write(batch, SYNC);
      bytes = LogFormat.advance(bytes, length);
    } catch (DBException e) {
      throw new IOException("LevelDB failed to write " + log + ": " + e.getMessage(), e);
    }
    if (checksLength && Files.size(log) != bytes) {
      throw new IOException(log + " has " + Files.size(log) + " bytes instead of " + bytes);
    }
    if (!checksLength) { // only the native library extends its log in advance
      preloader.afterWrite(bytes, System.nanoTime() - begunNanos);
    }
    failed = false;
  }

  private static long put(WriteBatch batch, byte[] key, byte[] value) {
    batch.put(key, value);
    return BatchFormat.putBytes(key.length, value.length);
  }
}
