package io.conclave.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * An immutable sequence of bytes with value equality, ordered by unsigned byte value.
 *
 * <p>The whole project passes binary data in this type, so that no thread can change what another
 * one reads. Only code that fills or drains an I/O buffer touches the array, through {@link #adopt}
 * and {@link #unsafeArray}, which state the caller's obligations.
 */
public final class Bytes implements Value, Comparable<Bytes> {
  public static final Bytes EMPTY = new Bytes(new byte[0]);

  private final byte[] array;

  private Bytes(byte[] array) {
    this.array = array;
  }

  /** Takes over {@code array} without a copy; the caller must never change it again. */
  public static Bytes adopt(byte[] array) {
    return array.length == 0 ? EMPTY : new Bytes(array);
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
    return array.length;
  }

  public boolean isEmpty() {
    return array.length == 0;
  }

  /** The byte at {@code offset}; throws {@link IndexOutOfBoundsException} outside the sequence. */
  public byte at(int offset) {
    return array[offset];
  }

  /** A copy of the bytes from {@code from} (inclusive) to {@code to} (exclusive). */
  public Bytes slice(int from, int to) {
    if (from == 0 && to == array.length) {
      return this;
    }
    return adopt(Arrays.copyOfRange(array, from, to));
  }

  public boolean startsWith(Bytes prefix) {
    return array.length >= prefix.array.length
        && Arrays.equals(array, 0, prefix.array.length, prefix.array, 0, prefix.array.length);
  }

  /** These bytes followed by {@code tail}. */
  public Bytes concat(Bytes tail) {
    byte[] joined = Arrays.copyOf(array, array.length + tail.array.length);
    System.arraycopy(tail.array, 0, joined, array.length, tail.array.length);
    return adopt(joined);
  }

  /** Returns the first key after all keys with this prefix, or one NUL byte if there is none. */
  public Bytes prefixEnd() {
    for (int last = length() - 1; last >= 0; last--) {
      if (at(last) != (byte) 0xFF) {
        byte[] end = Arrays.copyOf(unsafeArray(), last + 1);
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
      length = Math.addExact(length, part.array.length);
    }
    ByteBuffer joined = ByteBuffer.allocate(length);
    parts.forEach(part -> part.writeTo(joined));
    return adopt(joined.array());
  }

  /** A read-only view for decoding. */
  public ByteBuffer asBuffer() {
    return ByteBuffer.wrap(array).asReadOnlyBuffer();
  }

  /** Appends all bytes to {@code buffer}. */
  public void writeTo(ByteBuffer buffer) {
    buffer.put(array);
  }

  /**
   * Decodes the bytes as UTF-8. Invalid bytes become U+FFFD, so use this only for display and for
   * JSON.
   */
  public String utf8() {
    return new String(array, UTF_8);
  }

  /** Returns a copy of the bytes. */
  public byte[] toArray() {
    return array.clone();
  }

  /** Returns the backing array, for I/O without a copy. The caller must not modify it. */
  public byte[] unsafeArray() {
    return array;
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(array, other.array);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes that
        ? Arrays.equals(array, that.array)
        : other instanceof Value stored && stored.equals(this);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(array);
  }

  /** Shows only the length, so that stored values don't end up in logs. */
  @Override
  public String toString() {
    return "Bytes[" + array.length + "]";
  }
}
