package io.conclave.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.zip.Checksum;

/**
 * An immutable sequence of bytes with value equality, ordered by unsigned byte value.
 *
 * <p>The whole project passes binary data in this type, so that no thread can change what another
 * one reads. Only code that fills or drains an I/O buffer touches the array, through {@link #adopt}
 * and {@link #unsafeArray}, which state the caller's obligations.
 *
 * <p>An instance may be a <em>view</em> of a part of another one's array, so that a large value is
 * not copied. A view keeps that whole array alive, and only {@link #share}, {@link #borrow} and
 * {@link #view} make one.
 */
public final class Bytes implements Value, Comparable<Bytes> {
  public static final Bytes EMPTY = new Bytes(new byte[0], null);

  /** Shorter parts are copied, which costs less than a view would waste. */
  private static final int SHARED_BYTES_MIN = 1 << 10;

  /** The array of a shared part is larger than the part by at most this fraction of it. */
  private static final int WASTE_DIVISOR = 4;

  private final byte[] array;

  /**
   * Null unless this is a view. Two ints here would enlarge every key and small value by 8 bytes.
   */
  private final Part partOrNull;

  private record Part(int start, int length) {}

  private Bytes(byte[] array, Part partOrNull) {
    this.array = array;
    this.partOrNull = partOrNull;
  }

  /** Takes over {@code array} without a copy; the caller must never change it again. */
  public static Bytes adopt(byte[] array) {
    return array.length == 0 ? EMPTY : new Bytes(array, null);
  }

  /** Copies {@code array}. */
  public static Bytes copyOf(byte[] array) {
    return adopt(array.clone());
  }

  /** Copies what remains in {@code buffer}, and leaves its position at the limit. */
  public static Bytes copyOf(ByteBuffer buffer) {
    byte[] array = new byte[buffer.remaining()];
    buffer.get(array);
    return adopt(array);
  }

  /** The UTF-8 form of {@code text}. */
  public static Bytes utf8(String text) {
    return adopt(text.getBytes(UTF_8));
  }

  @Override
  public Bytes cachedOrNull() {
    return this;
  }

  @Override
  public Bytes read() {
    return this;
  }

  @Override
  public int length() {
    return partOrNull == null ? array.length : partOrNull.length;
  }

  /** Returns the size of the array that this keeps alive, which is what a cache must count. */
  public int retainedBytes() {
    return array.length;
  }

  public boolean isEmpty() {
    return length() == 0;
  }

  /** The byte at {@code offset}; throws {@link IndexOutOfBoundsException} outside the sequence. */
  public byte at(int offset) {
    return array[start() + Objects.checkIndex(offset, length())];
  }

  /** A copy of the bytes from {@code from} (inclusive) to {@code to} (exclusive). */
  public Bytes slice(int from, int to) {
    if (from == 0 && to == array.length) {
      return this;
    }
    Objects.checkFromToIndex(from, to, length());
    return adopt(Arrays.copyOfRange(array, start() + from, start() + to));
  }

  /**
   * Like {@link #slice}, but returns a view if the part is large and fills most of the array. So
   * the result keeps at most a quarter more than its length alive, however long it is held.
   */
  public Bytes share(int from, int to) {
    return fillsArray(to - from) ? borrow(from, to) : slice(from, to);
  }

  /**
   * Like {@link #slice}, but returns a view of every large part. Whoever holds it for longer than
   * the whole must count {@link #retainedBytes}, or hold {@link #trimmed} instead.
   */
  public Bytes borrow(int from, int to) {
    return to - from >= SHARED_BYTES_MIN ? view(from, to) : slice(from, to);
  }

  /** Returns these bytes, or a copy if they keep more alive than {@link #share} allows. */
  public Bytes trimmed() {
    return fillsArray(length()) ? this : slice(0, length());
  }

  /** Whether {@code count} bytes are enough to justify keeping the array alive. */
  public boolean fillsArray(long count) {
    return array.length - count <= count / WASTE_DIVISOR;
  }

  /** Returns what this keeps alive in addition to {@code other}: nothing if both share an array. */
  public int retainedBytesBeside(Bytes other) {
    return array == other.array ? 0 : array.length;
  }

  /**
   * Returns a part without a copy. The caller must count the whole array for as long as it holds
   * that.
   */
  public Bytes view(int from, int to) {
    Objects.checkFromToIndex(from, to, length());
    return new Bytes(array, new Part(start() + from, to - from));
  }

  public boolean startsWith(Bytes prefix) {
    return length() >= prefix.length()
        && Arrays.equals(
            array, start(), start() + prefix.length(), prefix.array, prefix.start(), prefix.end());
  }

  /** These bytes followed by {@code tail}. */
  public Bytes concat(Bytes tail) {
    byte[] joined = new byte[length() + tail.length()];
    copyTo(0, joined, 0, length());
    tail.copyTo(0, joined, length(), tail.length());
    return adopt(joined);
  }

  /** Returns the first key after all keys with this prefix, or one NUL byte if there is none. */
  public Bytes prefixEnd() {
    for (int last = length() - 1; last >= 0; last--) {
      if (at(last) != (byte) 0xFF) {
        byte[] end = Arrays.copyOfRange(array, start(), start() + last + 1);
        end[last]++;
        return adopt(end);
      }
    }
    return adopt(new byte[1]);
  }

  /** All {@code parts} one after the other; the part itself if there is only one. */
  public static Bytes join(List<Bytes> parts) {
    if (parts.size() == 1) {
      return parts.getFirst();
    }
    int length = 0;
    for (Bytes part : parts) {
      length = Math.addExact(length, part.length());
    }
    ByteBuffer joined = ByteBuffer.allocate(length);
    parts.forEach(part -> part.writeTo(joined));
    return adopt(joined.array());
  }

  /** A read-only view for decoding. */
  public ByteBuffer asBuffer() {
    return unsafeBuffer().asReadOnlyBuffer();
  }

  /** Appends all bytes to {@code buffer}. */
  public void writeTo(ByteBuffer buffer) {
    buffer.put(array, start(), length());
  }

  /** Copies {@code count} bytes, beginning with that at {@code from}. */
  public void copyTo(int from, byte[] target, int at, int count) {
    System.arraycopy(
        array, start() + Objects.checkFromIndexSize(from, count, length()), target, at, count);
  }

  public void addTo(Checksum checksum) {
    checksum.update(array, start(), length());
  }

  /**
   * Decodes the bytes as UTF-8. Invalid bytes become U+FFFD, so use this only for display and for
   * JSON.
   */
  public String utf8() {
    return new String(array, start(), length(), UTF_8);
  }

  /** Returns a copy of the bytes. */
  public byte[] toArray() {
    return Arrays.copyOfRange(array, start(), end());
  }

  /** Returns the backing array, or for a view a copy. The caller must not modify it. */
  public byte[] unsafeArray() {
    return length() == array.length ? array : toArray();
  }

  /**
   * Returns a buffer over the backing array, for I/O without a copy. The caller must not modify it.
   */
  public ByteBuffer unsafeBuffer() {
    return length() == array.length
        ? ByteBuffer.wrap(array)
        : ByteBuffer.wrap(array, start(), length()).slice();
  }

  /**
   * Returns the whole array, in which these bytes begin at {@link #start}. The caller must not
   * modify it.
   */
  public byte[] unsafeWholeArray() {
    return array;
  }

  /** Returns the position of the first byte in {@link #unsafeWholeArray}. */
  public int start() {
    return partOrNull == null ? 0 : partOrNull.start;
  }

  private int end() {
    return start() + length();
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(array, start(), end(), other.array, other.start(), other.end());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes that
        ? Arrays.equals(array, start(), end(), that.array, that.start(), that.end())
        : other instanceof Value stored && stored.equals(this);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(unsafeArray());
  }

  /** Shows only the length, so that stored values don't end up in logs. */
  @Override
  public String toString() {
    return "Bytes[" + length() + "]";
  }
}
