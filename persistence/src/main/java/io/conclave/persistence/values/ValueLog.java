package io.conclave.persistence.values;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.ValueStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The large values of one member, in append-only files. The key space queues values with {@link
 * #keep}. A background thread calls {@link #writeQueued}, {@link #rewrite} and {@link
 * #closeDeleted}. The snapshot store uses {@link #beginSave} and {@link #beginLoad}, and deletes
 * the {@link #deadFiles} that no kept snapshot refers to. Thread-safe.
 *
 * @see "docs/adr/0015-value-files.md: Rules for crash safety"
 */
public final class ValueLog implements ValueStore {
  private static final long DOWNLOAD_PAUSE_NANOS = Duration.ofSeconds(30).toNanos();

  private final ValueDisk disk;
  private final Options options;
  private final Runnable onQueued;
  private final LongSupplier nanos;

  /** Until then, values are arriving. They look like waste, which no snapshot could free. */
  private volatile long downloadEndNanos;

  private final ValueFileSet files;
  private final ValueCache cache;
  private final Liveness liveness;
  private final Deque<Appender.Item> queued = new ConcurrentLinkedDeque<>();
  private final Damage damage = new Damage();

  /** The heap of the values that were queued since {@link #writeQueued} last began. */
  private final AtomicLong queuedBytes = new AtomicLong();

  /** Guards both appenders, and is held during their I/O. */
  private final Object writing = new Object();

  private final Appender fresh;

  /** Values that survived a rewrite tend to live long, so they get files of their own. */
  private final Appender survivors;

  private volatile boolean wantedSnapshot;
  private volatile long copiedBytes;

  /**
   * The sizes, in bytes.
   *
   * @param fileBytes the size at which a file of a small store is complete
   * @param cacheBytes the limit on the values that stay in the heap after they were written or read
   * @param reserveBytes the free space that the journal needs. Values of accepted writes may use
   *     half of it, and rewriting leaves as much again
   */
  public record Options(long fileBytes, long cacheBytes, long reserveBytes) {}

  /**
   * Opens the existing files, and changes nothing.
   *
   * @param onQueued is run when there is work for {@link #writeQueued}; it must not block
   */
  public ValueLog(ValueDisk disk, Options options, LongSupplier nanos, Runnable onQueued)
      throws IOException {
    this.disk = disk;
    this.options = options;
    this.onQueued = onQueued;
    this.nanos = nanos;
    this.downloadEndNanos = nanos.getAsLong();
    this.cache = new ValueCache(options.cacheBytes);
    this.files = new ValueFileSet(this, disk, nanos);
    this.liveness = new Liveness(options.fileBytes, files.all());
    this.fresh = new Appender(files, options.fileBytes);
    this.survivors = new Appender(files, options.fileBytes);
  }

  /** Opens files from which values are only read. */
  public static ValueLog forReading(ValueDisk disk) throws IOException {
    return new ValueLog(disk, new Options(Long.MAX_VALUE, 0, 0), () -> 0, () -> {});
  }

  @Override
  public Value keep(Bytes bytes, long logIndex) {
    StoredValue value = new StoredValue(bytes);
    queue(new Appender.Item(value, bytes, logIndex));
    return value;
  }

  void queue(Appender.Item item) {
    Appender.Item last = queued.peekLast();
    queuedBytes.addAndGet(
        item.bytes().retainedBytesBeside(last == null ? Bytes.EMPTY : last.bytes()));
    queued.add(item);
    onQueued.run();
  }

  /** Returns whether enough values are queued to make a write worthwhile. */
  public boolean hasFullBatch() {
    return queuedBytes.get() >= Appender.BATCH_BYTES;
  }

  /** Appends the values that are queued now. After a failure they stay queued, and in the heap. */
  public void writeQueued() throws IOException {
    queuedBytes.set(0);
    for (int left = queued.size(); left > 0; ) {
      int written = writeBatch();
      left = written == 0 ? 0 : left - written;
    }
  }

  private int writeBatch() throws IOException {
    synchronized (writing) {
      List<Appender.Item> batch = new ArrayList<>();
      long bytes = 0;
      for (var rest = queued.iterator(); rest.hasNext() && bytes < batchBytes(); ) {
        batch.add(rest.next());
        bytes += batch.getLast().bytes().length();
      }
      if (!batch.isEmpty()) {
        fresh.append(batch, -options.reserveBytes / 2);
      }
      for (Appender.Item item : batch) {
        queued.remove();
        cache.add(item.value(), item.bytes());
        damage.remove(item.value());
      }
      return batch.size();
    }
  }

  long batchBytes() {
    return fresh.batchBytes();
  }

  /**
   * Copies the next live values out of files that are mostly dead. After a failure the rest is left
   * to the plan of the next snapshot.
   *
   * @return the number of bytes that were read; 0 if there is nothing to rewrite
   */
  public long rewrite() throws IOException {
    List<Liveness.Move> moves = liveness.nextMoves(batchBytes());
    List<Appender.Item> batch = new ArrayList<>();
    for (Liveness.Move move : moves) {
      try {
        if (move.value().fileOrNull() == move.from()) {
          batch.add(new Appender.Item(move.value(), move.value().read(), move.from().lastIndex()));
        }
      } catch (UnreadableValue unreadable) {
        // The value stays where it is, and keeps its file, until it is repaired or compacted.
      }
    }
    try {
      if (!batch.isEmpty()) {
        synchronized (writing) {
          survivors.append(batch, options.reserveBytes);
        }
      }
    } catch (IOException failed) {
      liveness.forgetMoves();
      liveness.failed();
      throw failed;
    }
    moves.stream()
        .filter(move -> move.isLast() && damagedIn(move.from()).isEmpty())
        .forEach(move -> liveness.emptied(move.from()));
    return moves.stream().mapToLong(move -> move.value().length()).sum();
  }

  /**
   * Prepares a snapshot: writes all values that it can contain.
   *
   * @param logIndex the index of the last entry that the snapshot covers
   * @param epoch the {@link #epoch} in which the tree was taken
   */
  public SnapshotSave beginSave(long logIndex, long epoch) throws IOException {
    liveness.diskIsTight(disk.spareBytes() < files.bytes() / 2);
    writeQueued();
    synchronized (writing) {
      boolean wasWanted = wantedSnapshot;
      wantedSnapshot = false;
      for (Appender appender : List.of(fresh, survivors)) {
        if (wasWanted) {
          appender.complete();
        } else {
          appender.completeIfHalfFull();
        }
      }
      liveness.snapshotBegins();
      List<ValueFile> judged =
          files.all().stream()
              .filter(file -> file.isComplete() && file.lastIndex() <= logIndex)
              .toList();
      return new SnapshotSave(this, judged, epoch);
    }
  }

  /** Makes every value durable at the place that it has now. */
  void sync() throws IOException {
    synchronized (writing) {
      fresh.sync();
      survivors.sync();
    }
    files.requireNoSyncFailure();
  }

  void saved(long epoch, List<ValueFile> judged, Map<ValueFile, List<StoredValue>> live) {
    if (!liveness.snapshotSaved(epoch, judged, live)) {
      return;
    }
    live.keySet().stream().filter(ValueFile::isLost).forEach(damage::suspect);
    for (ValueFile file : damage.count() > 0 ? judged : List.<ValueFile>of()) {
      Set<StoredValue> unneeded = Collections.newSetFromMap(new IdentityHashMap<>());
      unneeded.addAll(damagedIn(file));
      live.getOrDefault(file, List.of()).forEach(unneeded::remove);
      unneeded.forEach(damage::remove);
    }
  }

  /**
   * Reports that a snapshot from another member is durable and has replaced the log up to {@code
   * logIndex}. Its tree has copies of all values, so the files of earlier entries are dead.
   */
  public void installed(long logIndex) {
    List<ValueFile> earlier =
        files.all().stream()
            .filter(each -> each.isComplete() && each.lastIndex() < logIndex)
            .toList();
    liveness.replaced(earlier);
  }

  /** Forgets the trees of this process, because the member starts again from its disk. */
  public void restart() {
    liveness.restart();
    damage.clear();
  }

  /** Returns a number that changes with each {@link #restart}. */
  public long epoch() {
    return liveness.epoch();
  }

  /**
   * Prepares reading a snapshot.
   *
   * @param logIndex the index of the last entry that the snapshot covers
   * @param unwrittenBytesMax the limit on the values that stay in the heap if they can't be written
   */
  public SnapshotLoad beginLoad(long logIndex, long unwrittenBytesMax) {
    return new SnapshotLoad(
        this, new Appender(files, options.fileBytes), logIndex, unwrittenBytesMax);
  }

  /** Prepares storing the values of a snapshot that arrives, and that covers {@code logIndex}. */
  public ArrivingValues beginDownload(long logIndex) {
    // Like the journal's commands, a download may use all but a quarter of the reserve.
    return new ArrivingValues(
        files,
        liveness,
        new Appender(files, options.fileBytes),
        logIndex,
        -options.reserveBytes / 4 * 3,
        () -> downloadEndNanos = nanos.getAsLong() + DOWNLOAD_PAUSE_NANOS);
  }

  /** Reports that the tree of a download, which refers to these files, will not be used. */
  public void abandoned(Set<Long> numbers) {
    liveness.unused(files.all().stream().filter(file -> numbers.contains(file.number())).toList());
  }

  /** Prepares a file that is only exported. It proves nothing about the values that it lacks. */
  public SnapshotSave beginExport() {
    return new SnapshotSave(this, List.of(), epoch());
  }

  /** Returns those of these files in which a read has failed, or that are missing. */
  public Set<Long> suspectAmong(Set<Long> numbers) throws IOException {
    Set<Long> suspect = new HashSet<>();
    for (long number : numbers) {
      ValueFile file = files.referred(number);
      if (file.endsBefore(1) || !file.finding().isEmpty()) {
        suspect.add(number);
      }
    }
    return suspect;
  }

  /** Returns the value that a snapshot refers to, without reading it. */
  public Value resolve(Handle handle) throws IOException {
    ValueFile file = files.referred(handle.file());
    liveness.referred(file);
    StoredValue value = new StoredValue(file, handle);
    if (file.endsBefore(handle.offset() + handle.length())) {
      damage.add(value);
    }
    return value;
  }

  /**
   * Reads the bytes that a snapshot refers to.
   *
   * @throws UnreadableValue if they are damaged or no longer kept
   */
  public Bytes read(Handle handle) throws IOException {
    ValueFile file = files.referred(handle.file());
    try {
      return file.read(handle.offset(), handle.length(), handle.checksum());
    } catch (UnreadableValue unreadable) {
      damage.suspect(file);
      throw unreadable;
    }
  }

  /** Returns the numbers of the files that the member needs only if a snapshot refers to them. */
  public List<Long> deadFiles() {
    return liveness.dead().stream().map(ValueFile::number).toList();
  }

  /** Deletes those of the {@link #deadFiles} that have these numbers. */
  public void delete(Set<Long> numbers) throws IOException {
    for (ValueFile file : liveness.dead()) {
      if (numbers.contains(file.number())) {
        files.delete(file);
        damagedIn(file).forEach(damage::remove);
        liveness.remove(file);
      }
    }
  }

  /** Keeps these files readable until the result is run, even if they are deleted meanwhile. */
  public Runnable hold(Set<Long> numbers) {
    return files.hold(numbers);
  }

  /**
   * Like {@link #hold(Set)}, for all files that exist now. The files to which their values move are
   * held while the disk has room.
   */
  public Runnable hold() {
    Runnable present = hold(files.openNumbers());
    Runnable later = holdWhileRoom();
    return () -> {
      present.run();
      later.run();
    };
  }

  @Override
  public Runnable holdWhileRoom() {
    return files.holdWhileRoom();
  }

  @Override
  public boolean isExporting() {
    return files.isHeld();
  }

  /** Returns the number of file descriptors in use. */
  public int openFiles() {
    return files.openCount();
  }

  /** Returns the space of deleted files that no reader needs any more. */
  public void closeDeleted() throws IOException {
    files.closeDeleted();
  }

  /** Closes the deleted files without waiting for slow readers, unless {@code bytes} fit anyway. */
  public void makeRoomFor(long bytes) throws IOException {
    if (disk.spareBytes() < bytes + options.reserveBytes) {
      files.closeDeleted(0);
    }
  }

  public void close() throws IOException {
    files.closeAll();
  }

  /** Returns the first failed sync. The process must end then; the log still has the values. */
  public Optional<IOException> syncFailure() {
    return files.syncFailure();
  }

  /** Reports that a snapshot could not be saved. */
  public void saveFailed() {
    liveness.failed();
  }

  /** Reports the size of the member's newest own snapshot, as the cost of another one. */
  public void snapshotSize(long bytes) {
    liveness.snapshotSize(bytes);
  }

  /** Reports the size of the values in kept snapshots that are self-contained. */
  public void copiedInSnapshots(long bytes) {
    copiedBytes = bytes;
  }

  @Override
  public boolean wantsSnapshot(long liveBytes) {
    boolean wants =
        nanos.getAsLong() - downloadEndNanos >= 0
            && liveness.wantsSnapshot(files.bytes(), liveBytes, copiedBytes, damage.count() > 0);
    wantedSnapshot = wants;
    return wants;
  }

  @Override
  public Usage usage() {
    return new Usage(files.bytes(), damage.count());
  }

  @Override
  public List<DiskValue> damaged() {
    return List.copyOf(damage.all());
  }

  @Override
  public boolean isDamaged(DiskValue value) {
    return value instanceof StoredValue stored && damage.contains(stored);
  }

  @Override
  public long takeHealed() {
    return damage.takeHealed();
  }

  @Override
  public long findings() {
    return damage.findings();
  }

  @Override
  public String finding(String file) {
    return files.all().stream()
        .filter(each -> each.name().equals(file))
        .map(ValueFile::finding)
        .findAny()
        .orElse("");
  }

  @Override
  public void forget(List<DiskValue> unused) {
    unused.forEach(value -> damage.remove((StoredValue) value));
  }

  @Override
  public List<DiskValue> takeAwaited() {
    return List.copyOf(damage.takeAwaited());
  }

  @Override
  public List<String> takeSuspectedFiles() {
    files.all().stream().filter(ValueFile::becomesLost).forEach(damage::suspect);
    return damage.takeSuspectedFiles();
  }

  @Override
  public boolean writeRepaired() {
    try {
      writeQueued();
      return true;
    } catch (IOException failed) {
      return false; // the background thread reports it and tries again
    }
  }

  private List<StoredValue> damagedIn(ValueFile file) {
    return damage.all().stream().filter(value -> value.fileOrNull() == file).toList();
  }

  Damage damage() {
    return damage;
  }

  void rewriteDamaged(StoredValue value, Bytes bytes) {
    damage.add(value);
    value.cache(bytes);
    copy(value, bytes);
  }

  /** Writes a value again, and asks for a snapshot that records its new place. */
  void copy(StoredValue value, Bytes bytes) {
    damage.copied(value);
    queue(new Appender.Item(value, bytes, value.fileOrNull().lastIndex()));
    liveness.repaired();
  }

  ValueDisk disk() {
    return disk;
  }

  ValueCache cache() {
    return cache;
  }

  ValueFileSet files() {
    return files;
  }
}
