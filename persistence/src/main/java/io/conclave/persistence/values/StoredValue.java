package io.conclave.persistence.values;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.PlacedValue;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * A value of a {@link ValueLog}. Its bytes stay in the heap until they are written, and may be
 * cached there afterwards. All trees share this object, so they all follow when the value moves to
 * another file. No lock is held while the disk is read.
 */
final class StoredValue implements DiskValue, PlacedValue {
  private final int length;
  private volatile Bytes cachedOrNull;

  /** Null until the value is written. This field and the next two are guarded by {@code this}. */
  private ValueFile fileOrNull;

  private long offset;
  private long checksum;

  /** Creates a value that is not written yet. */
  StoredValue(Bytes bytes) {
    this.length = bytes.length();
    this.cachedOrNull = bytes;
  }

  StoredValue(ValueFile file, Handle handle) {
    this.length = handle.length();
    moveTo(file, handle.offset(), handle.checksum());
  }

  synchronized void moveTo(ValueFile file, long at, long ofBytes) {
    fileOrNull = file;
    offset = at;
    checksum = ofBytes;
  }

  synchronized ValueFile fileOrNull() {
    return fileOrNull;
  }

  /** Returns the current place. The value must have been written. */
  synchronized Handle handle() {
    return new Handle(fileOrNull.number(), offset, length, checksum);
  }

  @Override
  public synchronized long place() {
    return fileOrNull == null ? 0 : (fileOrNull.number() << Integer.SIZE) + offset;
  }

  /** Sets or clears the bytes in the heap. Only a value that has been written may be cleared. */
  void cache(Bytes bytesOrNull) {
    cachedOrNull = bytesOrNull;
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public Bytes cachedOrNull() {
    return cachedOrNull;
  }

  @Override
  public Bytes read() {
    Bytes cached = cachedOrNull;
    return cached != null ? cached : readFile();
  }

  private Bytes readFile() {
    ValueFile file;
    Handle handle;
    synchronized (this) {
      file = fileOrNull;
      handle = handle();
    }
    try {
      Bytes bytes = file.read(handle.offset(), length, handle.checksum());
      file.log().damage().remove(this); // an earlier read may have failed only temporarily
      return bytes;
    } catch (UnreadableValue unreadable) {
      if (cachedOrNull != null || !handle().equals(handle)) {
        return read(); // it was moved or repaired meanwhile
      }
      if (unreadable.reason() == UnreadableValue.Reason.DAMAGED) {
        file.log().damage().readFailed(this, file);
      }
      throw unreadable;
    }
  }

  @Override
  public IdentityHashMap<Value, Bytes> readNeighbours(List<Value> values) {
    return NeighbourReads.read(values);
  }

  @Override
  public Bytes readAndCache() {
    Bytes bytes = cachedOrNull;
    if (bytes == null) {
      bytes = readFile();
      fileOrNull().log().cache().add(this, bytes);
    }
    return bytes;
  }

  @Override
  public synchronized long checksum() {
    return fileOrNull == null ? cachedOrNull.checksum() : checksum;
  }

  @Override
  public String file() {
    ValueFile file = fileOrNull();
    return file == null ? "" : file.name();
  }

  @Override
  public boolean repair(Bytes bytes) {
    ValueFile file = fileOrNull();
    if (file == null || !matches(bytes)) {
      return false;
    }
    file.log().rewriteDamaged(this, bytes);
    return true;
  }

  @Override
  public Check verify() {
    ValueFile file;
    Handle handle;
    synchronized (this) {
      if (fileOrNull == null) {
        return Check.NOTHING_NEW;
      }
      file = fileOrNull;
      handle = handle();
    }
    Bytes bytes;
    try {
      bytes = file.read(handle.offset(), length, handle.checksum());
      file.log().damage().remove(this);
      if (!file.isLost()) {
        return Check.NOTHING_NEW;
      }
    } catch (UnreadableValue unreadable) {
      bytes = cachedOrNull;
      if (unreadable.reason() != UnreadableValue.Reason.DAMAGED || !handle().equals(handle)) {
        return Check.NOTHING_NEW;
      }
      if (bytes == null) {
        return file.log().damage().add(this) ? Check.DAMAGED : Check.NOTHING_NEW;
      }
    }
    file.log().copy(this, bytes);
    return Check.COPIED;
  }

  private boolean matches(Bytes bytes) {
    return bytes.length() == length && bytes.checksum() == checksum();
  }

  /**
   * Compares the bytes. The disk is read only if length and checksum are equal. If the value is
   * damaged then, the other bytes repair it, so that every member decides a comparison alike.
   */
  @Override
  public boolean equals(Object other) {
    if (this == other) {
      return true;
    }
    if (!(other instanceof Value that) || that.length() != length) {
      return false;
    }
    Bytes bytes = that.read();
    if (cachedOrNull == null && !matches(bytes)) {
      return false;
    }
    try {
      return read().equals(bytes);
    } catch (UnreadableValue unreadable) {
      return repair(bytes);
    }
  }

  @Override
  public int hashCode() {
    return read().hashCode();
  }

  /** Shows only the length, so that stored values don't end up in logs. */
  @Override
  public String toString() {
    return "StoredValue[" + length + "]";
  }
}
