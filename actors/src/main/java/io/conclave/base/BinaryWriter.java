package io.conclave.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Appends the primitives of our binary formats to a growing array, or to several if the output is
 * large.
 *
 * <p>Numbers that are usually small (indices, terms, lengths) are written as varints: groups of
 * seven bits, lowest first, with the top bit set if more follow. Ids are eight bytes, big-endian.
 */
public final class BinaryWriter {
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** Byte sequences of at least this size are kept by reference, not copied into the array. */
  private static final int SHARED_BYTES_MIN = 64 << 10;

  /** {@link #writePayload} copies payloads below this size, which is cheaper than another part. */
  private static final int SHARED_PAYLOAD_BYTES_MIN = 1 << 10;

  private byte[] array;
  private int length;

  /** The finished parts that precede the content of {@link #array}. */
  private final List<Bytes> parts = new ArrayList<>(0);

  private int partsLength;

  /**
   * @param expectedBytes a good guess saves copies; any value is correct
   */
  public BinaryWriter(int expectedBytes) {
    this.array = new byte[Math.max(16, expectedBytes)];
  }

  /** Returns how many bytes {@link #writePayload} copies into the array, for a better guess. */
  public static int copiedBytes(Bytes bytes) {
    return bytes.length() < SHARED_PAYLOAD_BYTES_MIN ? bytes.length() : 0;
  }

  public BinaryWriter writeByte(int value) {
    reserve(1);
    array[length++] = (byte) value;
    return this;
  }

  public BinaryWriter writeBoolean(boolean value) {
    return writeByte(value ? 1 : 0);
  }

  /** Writes an unsigned number of up to 64 bits, in 1 to 10 bytes. */
  public BinaryWriter writeVarint(long value) {
    reserve(10);
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      array[length++] = (byte) (rest & 0x7F | 0x80);
      rest >>>= 7;
    }
    array[length++] = (byte) rest;
    return this;
  }

  /** Writes a signed number in zigzag encoding, which is short if its magnitude is small. */
  public BinaryWriter writeSignedVarint(long value) {
    return writeVarint(value << 1 ^ value >> 63);
  }

  public BinaryWriter writeLong(long value) {
    reserve(Long.BYTES);
    LONG.set(array, length, value);
    length += Long.BYTES;
    return this;
  }

  /** Writes the length, then the bytes. */
  public BinaryWriter writeBytes(Bytes bytes) {
    return writeVarint(bytes.length()).append(bytes, SHARED_BYTES_MIN);
  }

  /**
   * Like {@link #writeBytes}, for output that {@link #finish} joins. That is then the only copy of
   * all but short payloads.
   */
  public BinaryWriter writePayload(Bytes bytes) {
    return writeVarint(bytes.length()).append(bytes, SHARED_PAYLOAD_BYTES_MIN);
  }

  /** Writes the concatenation of {@code pieces} as one payload. */
  public BinaryWriter writePayload(List<Bytes> pieces) {
    long bytes = 0;
    for (Bytes piece : pieces) {
      bytes += piece.length();
    }
    writeVarint(bytes);
    for (Bytes piece : pieces) {
      append(piece, SHARED_PAYLOAD_BYTES_MIN);
    }
    return this;
  }

  private BinaryWriter append(Bytes bytes, int sharedBytesMin) {
    if (bytes.length() >= sharedBytesMin) {
      endPart();
      addPart(bytes);
      return this;
    }
    reserve(bytes.length());
    bytes.copyTo(0, array, length, bytes.length());
    length += bytes.length();
    return this;
  }

  /** Writes the length in bytes, then the text in UTF-8. */
  public BinaryWriter writeText(String text) {
    return writeBytes(Bytes.adopt(text.getBytes(UTF_8)));
  }

  /** Writes the count, then the texts. */
  public BinaryWriter writeTexts(List<String> texts) {
    writeVarint(texts.size());
    texts.forEach(this::writeText);
    return this;
  }

  public int length() {
    return partsLength + length;
  }

  /** Returns everything that was written. This writer must not be used afterwards. */
  public Bytes finish() {
    return Bytes.join(finishParts());
  }

  /**
   * Like {@link #finish}, but returns the output in parts, so that large byte sequences are not
   * copied.
   */
  public List<Bytes> finishParts() {
    if (length > 0 || parts.isEmpty()) {
      endPart();
    }
    array = null;
    return parts;
  }

  private void endPart() {
    addPart(Bytes.adopt(length == array.length ? array : Arrays.copyOf(array, length)));
    if (length == array.length) {
      array = new byte[16];
    }
    length = 0;
  }

  private void addPart(Bytes part) {
    parts.add(part);
    partsLength = Math.addExact(partsLength, part.length());
  }

  private void reserve(int more) {
    if (length >= SHARED_BYTES_MIN && more > array.length - length) {
      endPart();
    }
    int needed = Math.addExact(length, more);
    if (needed > array.length) {
      array = Arrays.copyOf(array, (int) Math.min(Integer.MAX_VALUE - 8L, 2L * needed));
    }
  }
}
