package io.conclave.persistence.values;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Opens, creates, syncs, deletes and closes the files of a {@link ValueLog}. A deleted file stays
 * open for a while, because a response that began earlier may still read an old tree. Thread-safe.
 */
final class ValueFileSet {
  private static final long GRACE_NANOS = Duration.ofMinutes(2).toNanos();

  /**
   * The grace period on a disk that is running out of space, where writes matter more than slow
   * readers.
   */
  private static final long SHORT_GRACE_NANOS = Duration.ofSeconds(1).toNanos();

  private final ValueLog log;
  private final ValueDisk disk;
  private final LongSupplier nanos;
  private final NavigableMap<Long, ValueFile> files = new ConcurrentSkipListMap<>();
  private final NavigableMap<Long, Deleted> deleted = new ConcurrentSkipListMap<>();

  /** The numbers of the files that each hold keeps open. */
  private final Map<Object, Set<Long>> holds = new ConcurrentHashMap<>();

  /** The start, in nanoseconds, of each of the holds that end when the disk needs the space. */
  private final Map<Object, Long> yielding = new ConcurrentHashMap<>();

  private final AtomicLong highestNumber = new AtomicLong();
  private volatile Optional<IOException> syncFailure = Optional.empty();

  private record Deleted(ValueFile file, long atNanos) {}

  /** Opens all files that exist. */
  ValueFileSet(ValueLog log, ValueDisk disk, LongSupplier nanos) throws IOException {
    this.log = log;
    this.disk = disk;
    this.nanos = nanos;
    for (long number : disk.numbers()) {
      try {
        add(ValueFile.found(log, number, disk.open(number)));
      } catch (NoSuchFileException deletedMeanwhile) {
        // A tool reads the directory of a running member, or a link is broken.
        highestNumber.accumulateAndGet(number, Math::max);
      }
    }
  }

  private ValueFile add(ValueFile file) {
    highestNumber.accumulateAndGet(file.number(), Math::max);
    files.put(file.number(), file);
    return file;
  }

  /** Returns the files that are not deleted, by number. */
  Collection<ValueFile> all() {
    return files.values();
  }

  boolean contains(ValueFile file) {
    return files.get(file.number()) == file;
  }

  /** Whether the file of a value exists, and is long enough. */
  boolean reaches(Handle handle) {
    ValueFile file = files.get(handle.file());
    return file != null && handle.offset() + handle.length() <= file.size();
  }

  long bytes() {
    return all().stream().mapToLong(ValueFile::size).sum();
  }

  /** Returns the file to which a snapshot refers, even if it is missing. */
  ValueFile referred(long number) throws IOException {
    ValueFile file = files.get(number);
    if (file != null) {
      return file;
    }
    Deleted stillOpen = deleted.get(number);
    return stillOpen != null ? stillOpen.file : add(ValueFile.found(log, number, null));
  }

  ValueFile create() throws IOException {
    long number = highestNumber.incrementAndGet();
    ValueDisk.File created = disk.create(number);
    ValueFile file = add(ValueFile.created(log, number, created));
    durably(disk::syncDirectory);
    return file;
  }

  void requireSpace(long spareBytes) throws IOException {
    if (disk.spareBytes() < spareBytes) {
      throw new IOException("the disk has no space for value files");
    }
  }

  void sync(ValueFile file) throws IOException {
    durably(file::sync);
  }

  private interface Sync {
    void run() throws IOException;
  }

  /** A sync that failed once is never trusted again: the kernel may have dropped the bytes. */
  private void durably(Sync sync) throws IOException {
    requireNoSyncFailure();
    try {
      sync.run();
    } catch (IOException failed) {
      syncFailure = Optional.of(failed);
      throw failed;
    }
  }

  void requireNoSyncFailure() throws IOException {
    if (syncFailure.isPresent()) {
      throw new IOException("a value file could not be synced", syncFailure.get());
    }
  }

  Optional<IOException> syncFailure() {
    return syncFailure;
  }

  void delete(ValueFile file) throws IOException {
    file.deleting();
    disk.delete(file.number());
    deleted.put(file.number(), new Deleted(file, nanos.getAsLong()));
    files.remove(file.number());
  }

  /** Deletes and closes a file that no tree refers to. */
  void discard(ValueFile file) throws IOException {
    file.deleting();
    files.remove(file.number());
    file.release();
    disk.delete(file.number());
  }

  int openCount() {
    return files.size() + deleted.size();
  }

  Set<Long> openNumbers() {
    Set<Long> numbers = new HashSet<>(files.keySet());
    numbers.addAll(deleted.keySet());
    return numbers;
  }

  /** Keeps these files open until the result is run. */
  Runnable hold(Set<Long> numbers) {
    Object hold = new Object();
    holds.put(hold, numbers);
    return () -> holds.remove(hold);
  }

  boolean isHeld() {
    return !holds.isEmpty();
  }

  /**
   * Keeps all files open until the result is run, or until deleted files take more than is free.
   * That includes later files, because a rewrite may move the values of the reader there. It
   * excludes files whose grace period has ended, or overlapping readers would keep them for ever.
   */
  Runnable holdWhileRoom() {
    Object hold = new Object();
    yielding.put(hold, nanos.getAsLong());
    return () -> yielding.remove(hold);
  }

  private long deletedBytes() {
    return deleted.values().stream().mapToLong(each -> each.file.size()).sum();
  }

  /** Closes the deleted files whose grace period has ended, unless they are held. */
  void closeDeleted() throws IOException {
    closeDeleted(deletedBytes() > disk.spareBytes() / 4 ? SHORT_GRACE_NANOS : GRACE_NANOS);
  }

  void closeDeleted(long graceNanos) throws IOException {
    if (!yielding.isEmpty()
        && !deleted.isEmpty()
        && (graceNanos == 0 || deletedBytes() > disk.spareBytes())) {
      yielding.clear();
    }
    for (Deleted each : deleted.values()) {
      long due = each.atNanos + graceNanos;
      if (nanos.getAsLong() - due >= 0
          && yielding.values().stream().allMatch(start -> start - due >= 0)
          && holds.values().stream().noneMatch(held -> held.contains(each.file.number()))) {
        deleted.remove(each.file.number());
        each.file.release();
      }
    }
  }

  void closeAll() throws IOException {
    for (ValueFile file : all()) {
      file.release();
    }
    for (Deleted each : deleted.values()) {
      each.file.release();
    }
  }
}
