package io.conclave.persistence.values;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import java.io.IOException;
import java.nio.ByteBuffer;

/** One value file of a {@link ValueLog}, which may also be missing or already deleted. */
final class ValueFile {
  private final ValueLog log;
  private final long number;
  private final String name;

  /** Null if the file is missing. */
  private final ValueDisk.File openOrNull;

  private volatile long size;
  private volatile long lastIndex;
  private volatile boolean complete;
  private volatile boolean released;
  private volatile boolean deleting;
  private volatile boolean lost;
  private volatile String finding = "";

  private ValueFile(ValueLog log, long number, ValueDisk.File openOrNull) {
    this.log = log;
    this.number = number;
    this.name = log.disk().name(number);
    this.openOrNull = openOrNull;
  }

  /** Returns a new file, to which values are appended. */
  static ValueFile created(ValueLog log, long number, ValueDisk.File open) {
    return new ValueFile(log, number, open);
  }

  /** Returns a file of an earlier process; null stands for one that is missing. */
  static ValueFile found(ValueLog log, long number, ValueDisk.File openOrNull) throws IOException {
    ValueFile file = new ValueFile(log, number, openOrNull);
    file.size = openOrNull == null ? 0 : openOrNull.size();
    file.complete = true;
    return file;
  }

  ValueLog log() {
    return log;
  }

  long number() {
    return number;
  }

  long size() {
    return size;
  }

  /** The highest index of a log entry that added one of the values; 0 in a file that was found. */
  long lastIndex() {
    return lastIndex;
  }

  /** Whether the file is synced, and no value will be added to it. */
  boolean isComplete() {
    return complete;
  }

  void complete() {
    complete = true;
  }

  /** Appends {@code bytes}. After a failure, the next call overwrites what this one has left. */
  void append(ByteBuffer bytes, long logIndex) throws IOException {
    long end = size + bytes.remaining();
    openOrNull.write(bytes, size);
    lastIndex = Math.max(lastIndex, logIndex);
    size = end;
  }

  void sync() throws IOException {
    openOrNull.sync();
  }

  /** Records that the member itself is about to delete the file. */
  void deleting() {
    deleting = true;
  }

  /** Whether the file was deleted, replaced or truncated from outside while it was open. */
  boolean isLost() {
    return lost;
  }

  /**
   * Checks the file's name and size, and returns true when it first finds the file {@linkplain
   * #isLost lost}.
   */
  boolean becomesLost() {
    if (lost || openOrNull == null) {
      return false;
    }
    try {
      long expected = size;
      boolean truncated = openOrNull.size() < expected;
      if ((truncated || !openOrNull.isInPlace()) && !deleting) {
        finding = (truncated ? "was truncated" : "was deleted or replaced") + " while in use";
        lost = true;
      }
    } catch (IOException unknown) {
      // The member has closed the file, or the disk fails, which the next read will show.
    }
    return lost;
  }

  /** Returns whether the file is too short for a value, which is then its {@link #finding}. */
  boolean endsBefore(long end) {
    if (end > size) {
      finding = openOrNull == null ? "is missing" : "is truncated at offset " + size;
    }
    return end > size;
  }

  /** Describes the damage that was found last; empty if there was none. */
  String finding() {
    return finding;
  }

  /** Closes the file. Its values can no longer be read. */
  void release() throws IOException {
    released = true;
    if (openOrNull != null) {
      openOrNull.close();
    }
  }

  /**
   * Reads a value and verifies it.
   *
   * @throws UnreadableValue if it is damaged, or the file was released
   */
  Bytes read(long offset, int length, long checksum) {
    Bytes bytes = readUnverified(offset, length);
    if (bytes.checksum() != checksum) {
      throw unreadable("has a wrong checksum at offset " + offset);
    }
    return bytes;
  }

  /** Like {@link #read}, for a caller that verifies the bytes itself. */
  Bytes readUnverified(long offset, int length) {
    if (openOrNull == null) {
      throw unreadable("is missing");
    }
    byte[] array = new byte[length];
    try {
      if (!openOrNull.read(array, offset)) {
        throw unreadable("is truncated before offset " + (offset + length));
      }
    } catch (IOException failed) {
      throw unreadable("can't be read at offset " + offset + " (" + failed + ")");
    }
    return Bytes.adopt(array);
  }

  private UnreadableValue unreadable(String found) {
    finding = found;
    return released
        ? new UnreadableValue(
            UnreadableValue.Reason.RELEASED,
            "the value was compacted while the request was running; repeat the request")
        : new UnreadableValue(
            UnreadableValue.Reason.DAMAGED,
            "value file %s %s; a member of a cluster repairs this by itself, otherwise write or delete the key and then compact, or restore a backup"
                .formatted(name(), found));
  }

  String name() {
    return name;
  }
}
