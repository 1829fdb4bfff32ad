package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.Revisions;
import java.util.Arrays;

/**
 * A file (a key with a value), packed into one byte array. A store consists mostly of files, and
 * separate objects would take more memory than their content. An instance of this class is usually
 * just a temporary view of the array.
 *
 * <p>The array holds, in this order:
 *
 * <ol>
 *   <li>the length of the name times two, plus one if there is a deadline;
 *   <li>the name;
 *   <li>modifiedIndex;
 *   <li>modifiedIndex minus createdIndex, times two, plus one if there are revisions;
 *   <li>the deadline, if any, zigzag-encoded;
 *   <li>a zero and the lease id, if there is a lease (a version is never zero);
 *   <li>the revisions, if they differ from the indexes or there is a lease: the version times four,
 *       plus one flag bit for each of the create and mod revisions that differs from its index,
 *       then the distance of each flagged revision from modifiedIndex;
 *   <li>the value, up to the end of the array.
 * </ol>
 *
 * <p>Numbers are varints: seven bits a byte, lowest first. Pages of the history store these arrays
 * as they are, so the layout is a stored format.
 *
 * <p>A value of {@link HeapBytes#SHARED_VALUE_BYTES_MIN} bytes or more is kept outside the array
 * and never copied; on a member it is a handle into a value file. It is shared by the command that
 * wrote it, this node, the node's successor after a refresh, events and errors, thousands of which
 * may be in flight at once.
 */
public final class FileNode extends Node {
  private static final int NUMBER_BYTES_MAX = 10;
  private static final int OTHER_CREATED = 1;
  private static final int OTHER_MODIFIED = 2;

  private final byte[] packed;

  /** The shared value, or null if the value is in {@link #packed}. */
  private final Value sharedOrNull;

  private FileNode(byte[] packed, Value sharedOrNull) {
    this.packed = packed;
    this.sharedOrNull = sharedOrNull;
  }

  public static FileNode of(
      byte[] name,
      Value value,
      long createdIndex,
      long modifiedIndex,
      long deadline,
      Revisions revisions) {
    return of(name, value, createdIndex, modifiedIndex, deadline, revisions, 0);
  }

  /**
   * @param lease the id of the key's lease, or 0 for none
   */
  public static FileNode of(
      byte[] name,
      Value value,
      long createdIndex,
      long modifiedIndex,
      long deadline,
      Revisions revisions,
      long lease) {
    byte[] head = new byte[name.length + 9 * NUMBER_BYTES_MAX];
    boolean expires = deadline != Deadline.NEVER;
    int at = writeNumber(head, 0, 2L * name.length + (expires ? 1 : 0));
    System.arraycopy(name, 0, head, at, name.length);
    at = writeNumber(head, at + name.length, modifiedIndex);
    boolean plain = lease == 0 && revisions.areIndexes(createdIndex, modifiedIndex);
    at = writeNumber(head, at, modifiedIndex - createdIndex << 1 | (plain ? 0 : 1));
    if (expires) {
      at = writeNumber(head, at, deadline << 1 ^ deadline >> 63);
    }
    if (lease != 0) {
      at = writeNumber(head, writeNumber(head, at, 0), lease);
    }
    if (!plain) {
      boolean otherCreated = revisions.created() != createdIndex;
      boolean otherModified = revisions.modified() != modifiedIndex;
      int others = (otherCreated ? OTHER_CREATED : 0) | (otherModified ? OTHER_MODIFIED : 0);
      at = writeNumber(head, at, revisions.version() << 2 | others);
      at = otherCreated ? writeNumber(head, at, modifiedIndex - revisions.created()) : at;
      at = otherModified ? writeNumber(head, at, modifiedIndex - revisions.modified()) : at;
    }
    if (value.length() >= HeapBytes.SHARED_VALUE_BYTES_MIN) {
      return new FileNode(Arrays.copyOf(head, at), value);
    }
    byte[] packed = Arrays.copyOf(head, at + value.length());
    System.arraycopy(value.read().unsafeArray(), 0, packed, at, value.length());
    return new FileNode(packed, null);
  }

  /** Returns a view of an object that {@link #entry} returned. */
  public static FileNode ofEntry(Object entry) {
    return entry instanceof byte[] packed ? new FileNode(packed, null) : (FileNode) entry;
  }

  /** Returns the file with this {@link #packed} array, and with its value if that is large. */
  public static FileNode ofPacked(Bytes packed, Value largeOrNull) {
    return new FileNode(packed.unsafeArray(), largeOrNull);
  }

  /** Returns the array, which has everything but a large value. */
  public Bytes packed() {
    return Bytes.adopt(packed);
  }

  @Override
  public Object entry() {
    return sharedOrNull == null ? packed : this;
  }

  @Override
  byte[] name() {
    int from = nameOffset();
    return Arrays.copyOfRange(packed, from, from + nameLength());
  }

  /** Equivalent to {@code Arrays.compareUnsigned(name, ofEntry(entry).name())}, without copying. */
  static int compareName(byte[] name, Object entry) {
    byte[] packed = entry instanceof byte[] array ? array : ((FileNode) entry).packed;
    if (packed[0] >= 0) {
      return Arrays.compareUnsigned(name, 0, name.length, packed, 1, 1 + (packed[0] >> 1));
    }
    FileNode file = ofEntry(packed);
    int from = file.nameOffset();
    return Arrays.compareUnsigned(name, 0, name.length, packed, from, from + file.nameLength());
  }

  @Override
  public long largeValueBytes() {
    return sharedOrNull == null ? 0 : sharedOrNull.length();
  }

  @Override
  public long dataBytes() {
    return sharedOrNull == null
        ? HeapBytes.ofFile(packed.length)
        : HeapBytes.ofFile(packed.length) + HeapBytes.ofValue(sharedOrNull.length());
  }

  @Override
  int firstByte() {
    return nameLength() == 0 ? -1 : packed[nameOffset()];
  }

  @Override
  public boolean isDirectory() {
    return false;
  }

  @Override
  public Value content() {
    return sharedOrNull != null
        ? sharedOrNull
        : Bytes.adopt(Arrays.copyOfRange(packed, valueOffset(), packed.length));
  }

  /** Returns this file as v3 shows it under {@code key}. */
  public KeyValue toKeyValue(Bytes key) {
    return toKeyValue(key, true);
  }

  KeyValue toKeyValue(Bytes key, boolean withValue) {
    return new KeyValue(key, withValue ? content() : Bytes.EMPTY, revisions(), lease());
  }

  /** Whether this file passes the revision filters of a range. */
  boolean matches(KeyOperation.Range range) {
    return !range.isFiltered() || range.matches(revisions());
  }

  public int valueLength() {
    return sharedOrNull != null ? sharedOrNull.length() : packed.length - valueOffset();
  }

  @Override
  public FileNode fileOrNull() {
    return this;
  }

  private int valueOffset() {
    int at = revisionsOffset();
    if (!hasRevisions()) {
      return at;
    }
    at = afterLease(at);
    int others = packed[at] & (OTHER_CREATED | OTHER_MODIFIED);
    for (at = afterNumber(at); others != 0; others &= others - 1) {
      at = afterNumber(at);
    }
    return at;
  }

  private boolean hasRevisions() {
    return (packed[afterNumber(modifiedOffset())] & 1) != 0;
  }

  private int revisionsOffset() {
    int at = afterNumber(afterNumber(modifiedOffset()));
    return hasDeadline() ? afterNumber(at) : at;
  }

  private int afterLease(int revisionsOffset) {
    return packed[revisionsOffset] == 0 ? afterNumber(revisionsOffset + 1) : revisionsOffset;
  }

  /** Returns the id of the key's lease, or 0 for none. */
  public long lease() {
    if (!hasRevisions()) {
      return 0;
    }
    int at = revisionsOffset();
    return packed[at] == 0 ? number(at + 1) : 0;
  }

  @Override
  public boolean hasLease() {
    return lease() != 0;
  }

  public Revisions revisions() {
    long modified = modifiedIndex();
    long created = createdIndex();
    if (!hasRevisions()) {
      return new Revisions(created, modified, 1);
    }
    int at = afterLease(revisionsOffset());
    long version = number(at);
    at = afterNumber(at);
    if ((version & OTHER_CREATED) != 0) {
      created = modified - number(at);
      at = afterNumber(at);
    }
    if ((version & OTHER_MODIFIED) != 0) {
      modified -= number(at);
    }
    return new Revisions(created, modified, version >>> 2);
  }

  @Override
  public long createdIndex() {
    int at = modifiedOffset();
    return number(at) - (number(afterNumber(at)) >>> 1);
  }

  @Override
  public long modifiedIndex() {
    return number(modifiedOffset());
  }

  @Override
  public long deadline() {
    if (!hasDeadline()) {
      return Deadline.NEVER;
    }
    long stored = number(afterNumber(afterNumber(modifiedOffset())));
    return stored >>> 1 ^ -(stored & 1);
  }

  @Override
  long earliestDeadline() {
    return deadline();
  }

  private boolean hasDeadline() {
    return (packed[0] & 1) != 0;
  }

  @Override
  int nameLength() {
    return packed[0] >= 0 ? packed[0] >> 1 : (int) (number(0) >> 1);
  }

  private int nameOffset() {
    return packed[0] >= 0 ? 1 : afterNumber(0);
  }

  private int modifiedOffset() {
    return nameOffset() + nameLength();
  }

  private long number(int from) {
    long number = 0;
    int shift = 0;
    for (int at = from; ; at++) {
      number |= (long) (packed[at] & 0x7F) << shift;
      if (packed[at] >= 0) {
        return number;
      }
      shift += 7;
    }
  }

  private int afterNumber(int from) {
    int at = from;
    while (packed[at] < 0) {
      at++;
    }
    return at + 1;
  }

  private static int writeNumber(byte[] to, int from, long number) {
    int at = from;
    long rest = number;
    while ((rest & ~0x7FL) != 0) {
      to[at++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    to[at++] = (byte) rest;
    return at;
  }
}
