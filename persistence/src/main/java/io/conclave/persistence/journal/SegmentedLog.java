package io.conclave.persistence.journal;

import static io.conclave.base.Require.require;
import static scala.jdk.javaapi.FutureConverters.asJava;

import io.conclave.base.ShortLists;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.journal.LeveldbSegment.Event;
import io.conclave.persistence.journal.RecordFormat.Mark;
import io.conclave.persistence.journal.SegmentReader.EventVisitor;
import io.conclave.raft.core.JournalFold;
import io.conclave.raft.core.Sizes;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.pekko.dispatch.Futures;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;

/**
 * The journal as a chain of segments, of which only the newest is written. Each start begins a new
 * segment and closes the previous one. After that the next segment is always created in advance, so
 * that switching to it costs only one sync.
 *
 * <p>Must be called from one thread. Slow work runs on a background executor, which must execute
 * its tasks sequentially.
 */
public final class SegmentedLog implements Closeable {
  /**
   * Maximum amount by which LevelDB extends its log at once, in bytes. A new segment takes less.
   */
  private static final long GROWTH_BYTES = 2 << 20;

  private static final String DROPPED = ".dropped";

  private final PersistenceSettings settings;
  private final ExecutionContext background;

  /**
   * Segments to delete, oldest first; accessed only by the background executor. A failed deletion
   * is retried before any later segment is deleted, or the journal would have a gap.
   */
  private final Queue<Path> segmentsToDelete = new ArrayDeque<>();

  private final LeveldbEngine engine;
  private final DiskReserve reserve;
  private final long journalId;
  private final Deque<Closed> closed = new ArrayDeque<>();
  private LeveldbSegment active;
  private CompletableFuture<LeveldbSegment> next;
  private long last;

  private record Closed(Path directory, long last) {}

  private SegmentedLog(
      PersistenceSettings settings,
      ExecutionContext background,
      LeveldbEngine engine,
      DiskReserve reserve,
      JournalFiles files) {
    this.settings = settings;
    this.background = background;
    this.engine = engine;
    this.reserve = reserve;
    this.journalId = files.journalId().orElseGet(() -> new SecureRandom().nextLong());
    this.last = files.last();
    files.written().forEach(old -> closed.add(new Closed(old.directory(), old.last())));
  }

  /**
   * Reads and verifies the journal, closes its newest segment and begins a new one.
   *
   * @param reserve reports the free space on the journal's disk
   * @throws DamagedData if acknowledged events are missing or broken
   */
  public static SegmentedLog open(
      PersistenceSettings settings, ExecutionContext background, DiskReserve reserve)
      throws IOException {
    Path journal = settings.journalDirectory();
    for (Path directory : DurableFiles.list(journal)) {
      if (directory.getFileName().toString().endsWith(DROPPED)) {
        DurableFiles.deleteTree(directory);
      }
    }
    JournalFiles files = JournalFileCheck.read(journal, EventVisitor.NONE);
    JournalFileCheck.checkAgainstWitness(files, WitnessNote.read(settings.path(DataFile.WITNESS)));
    // A member with data starts within the reserve, so that the data can be read and deleted.
    long needed = Math.max(files.last() == 0 ? reserve.reserveBytes() : 0, 2 * GROWTH_BYTES);
    if (!reserve.fits(needed)) {
      throw new IOException(
          "No space: " + journal + " must have " + needed + " bytes free to start");
    }
    LeveldbEngine engine = LeveldbEngine.load(settings.engine(), settings.path(DataFile.NATIVE));
    SegmentedLog log = new SegmentedLog(settings, background, engine, reserve, files);
    log.begin(files);
    return log;
  }

  /**
   * Creates a new segment, and only then closes the old: a closed one needs a successor on disk.
   */
  private void begin(JournalFiles files) throws IOException {
    if (files.unfinished().isPresent()) {
      drop(files.unfinished().get());
    }
    long previous = files.newest().map(Segment::number).orElse(0L);
    active = create(files.highestNumber() + 1, previous);
    if (files.newest().isPresent()) {
      files.newest().get().close();
    }
    for (Segment unused : files.unused().reversed()) {
      drop(unused.directory());
    }
    prepareNextSegment();
  }

  public long last() {
    return last;
  }

  /**
   * Makes {@code events} durable, all or none. They must be contiguous and follow {@link #last}.
   *
   * @param rolledOver is run after the additional sync that ends a full segment
   * @throws NoSpace if nothing was written for lack of disk space; the call may be retried
   * @throws IOException if the events may have been written in part; no further append is allowed
   */
  public void append(List<Event> events, Runnable rolledOver) throws IOException {
    long first = events.getFirst().sequenceNr();
    require(first == last + 1, "event %d does not follow %d", first, last);
    long bytes = ShortLists.sum(events, event -> event.payload().length());
    if (bytes > Sizes.JOURNAL_WRITE_MAX) {
      throw new IOException(bytes + " bytes in one write are more than " + Sizes.JOURNAL_WRITE_MAX);
    }
    boolean full = active.hasEvents() && active.bytes() + bytes > settings.segmentBytes();
    if (!reserve.fits(2 * bytes + (full ? 2 : 1) * GROWTH_BYTES)) {
      throw new NoSpace("No space for " + bytes + " bytes in " + settings.journalDirectory());
    }
    if (full) {
      if (next.isCompletedExceptionally() && !DiskReserve.allowWork(reserve.freeInodes())) {
        throw new NoSpace("No inodes for a new segment in " + settings.journalDirectory());
      }
      rollOver();
      rolledOver.run();
    }
    active.append(events);
    last = events.getLast().sequenceNr();
  }

  /**
   * Seals the newest event unless it is sealed already. This is skipped on a full disk: the events
   * are safe without a seal, but a write that finds no space would kill the process.
   *
   * @return whether the newest event is sealed now
   */
  public boolean seal() throws IOException {
    if (!active.isSealed() && reserve.fits(GROWTH_BYTES)) {
      active.seal();
    }
    return active.isSealed();
  }

  /**
   * Reads at most {@code max} events from {@code from} to {@code to} from the files, and passes
   * them to the visitor. Runs on the background executor, so that no segment is created or deleted
   * meanwhile.
   */
  public Future<Void> replay(long from, long to, long max, EventVisitor visitor) {
    return inBackground(() -> {
      Replay replay = new Replay(from, to, max, visitor);
      JournalFileCheck.read(settings.journalDirectory(), replay);
      return null;
    });
  }

  /** Deletes the segments with no event above {@code sequenceNr}, but never the newest event. */
  public Future<Void> dropUpTo(long sequenceNr) {
    List<Path> gone = new ArrayList<>();
    long newest = active.hasEvents() || closed.isEmpty() ? Long.MAX_VALUE : closed.getLast().last();
    while (!closed.isEmpty()
        && JournalFold.isObsolete(closed.getFirst().last(), sequenceNr, newest)) {
      gone.add(closed.removeFirst().directory());
    }
    return inBackground(() -> {
      segmentsToDelete.addAll(gone);
      while (!segmentsToDelete.isEmpty()) {
        drop(segmentsToDelete.peek());
        segmentsToDelete.remove();
      }
      return null;
    });
  }

  /** Seals the newest event and closes the open segments. */
  @Override
  public void close() throws IOException {
    try {
      seal();
    } finally {
      active.close();
      if (!next.isCompletedExceptionally()) {
        next.join().close();
      }
    }
  }

  private void rollOver() throws IOException {
    LeveldbSegment following = awaitNext();
    active.finish();
    LeveldbSegment full = active;
    closed.add(
        new Closed(Segment.directory(settings.journalDirectory(), full.number()), full.last()));
    active = following;
    prepareNextSegment();
    inBackground(() -> {
      full.close();
      return null;
    });
  }

  private void prepareNextSegment() {
    long previous = active.number();
    Future<LeveldbSegment> created =
        inBackground(() -> {
          if (reserve.isLow() || !reserve.fits(GROWTH_BYTES)) {
            throw new IOException("No space to preallocate a journal segment");
          }
          return create(previous + 1, previous);
        });
    next = asJava(created).toCompletableFuture();
  }

  private LeveldbSegment awaitNext() throws IOException {
    try {
      return next.join();
    } catch (CompletionException e) {
      return create(active.number() + 1, active.number());
    }
  }

  private LeveldbSegment create(long number, long previous) throws IOException {
    var header = new Mark.Header(journalId, number, previous);
    return LeveldbSegment.create(
        settings.journalDirectory(), engine, header, settings.writeBufferBytes());
  }

  private static void drop(Path directory) throws IOException {
    Path renamed = directory.resolveSibling(directory.getFileName() + DROPPED);
    if (Files.exists(directory)) {
      Files.move(directory, renamed);
    }
    DurableFiles.forceDirectory(directory.getParent());
    DurableFiles.deleteTree(renamed);
  }

  private <T> Future<T> inBackground(Callable<T> task) {
    return Futures.future(task, background);
  }
}
