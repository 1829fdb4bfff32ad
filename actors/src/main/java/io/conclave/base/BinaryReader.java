package io.conclave.base;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * Reads what {@link BinaryWriter} wrote. Every method throws {@link MalformedData} if the input is
 * truncated or invalid, and never allocates more than the length of the input justifies.
 */
public final class BinaryReader {
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** The input, or null if that is a buffer which its owner will use again. */
  private final Bytes bytesOrNull;

  private final byte[] array;
  private final int start;
  private final int end;
  private int at;

  public BinaryReader(Bytes bytes) {
    this(bytes, bytes.unsafeWholeArray(), bytes.start(), bytes.length());
  }

  private BinaryReader(Bytes bytesOrNull, byte[] array, int start, int length) {
    this.bytesOrNull = bytesOrNull;
    this.array = array;
    this.start = start;
    this.end = start + length;
    this.at = start;
  }

  /**
   * Reads the beginning of a buffer. Every result is a copy, so the buffer may be reused
   * afterwards.
   */
  public static BinaryReader copyingFrom(byte[] buffer, int length) {
    return new BinaryReader(null, buffer, 0, length);
  }

  /** Reads an unsigned byte, 0 to 255. */
  public int readByte() {
    demand(1);
    return array[at++] & 0xFF;
  }

  public boolean readBoolean() {
    int value = readByte();
    if (value > 1) {
      throw new MalformedData("byte " + (at - start - 1) + " is not a boolean: " + value);
    }
    return value == 1;
  }

  /** Reads one byte as an ordinal; {@code what} names the enum in the error for an unknown one. */
  public <T extends Enum<T>> T readEnum(T[] all, String what) {
    int ordinal = readByte();
    if (ordinal >= all.length) {
      throw new MalformedData("unknown " + what + " " + ordinal);
    }
    return all[ordinal];
  }

  /** Reads an unsigned number of up to 64 bits. */
  public long readVarint() {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      int next = readByte();
      if (shift == 63 && next > 1) {
        break;
      }
      value |= (long) (next & 0x7F) << shift;
      if (next < 0x80) {
        return value;
      }
    }
    throw new MalformedData("number of more than 64 bits before byte " + (at - start));
  }

  public long readSignedVarint() {
    long value = readVarint();
    return value >>> 1 ^ -(value & 1);
  }

  /** Reads a varint that must not be negative as a {@code long}, such as a term or an index. */
  public long readNatural() {
    long value = readVarint();
    if (value < 0) {
      throw new MalformedData("number out of range before byte " + (at - start));
    }
    return value;
  }

  /**
   * Reads the number of elements that follow.
   *
   * @param bytesEachMin minimum encoded size of one element, used to detect a damaged count
   */
  public int readCount(int bytesEachMin) {
    long count = readVarint();
    if (count < 0 || count > remaining() / bytesEachMin) {
      throw new MalformedData("invalid count before byte " + (at - start));
    }
    return (int) count;
  }

  /**
   * Reads a count, then that many elements.
   *
   * @param bytesEachMin as for {@link #readCount}
   */
  public <T> List<T> readList(int bytesEachMin, Function<BinaryReader, T> one) {
    int count = readCount(bytesEachMin);
    List<T> all = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      all.add(one.apply(this));
    }
    return all;
  }

  public long readLong() {
    demand(Long.BYTES);
    long value = (long) LONG.get(array, at);
    at += Long.BYTES;
    return value;
  }

  public Bytes readBytes() {
    return readBytes(readCount(1));
  }

  /** Reads bytes whose length is known. */
  public Bytes readBytes(int length) {
    if (length > remaining()) {
      throw new MalformedData("the data ends within a value of " + length + " bytes");
    }
    at += length;
    return Bytes.adopt(Arrays.copyOfRange(array, at - length, at));
  }

  /** Like {@link #readBytes()}, but may {@linkplain Bytes#share share} the input's array. */
  public Bytes readPayload() {
    return readBorrowed().trimmed();
  }

  /** Like {@link #readBytes()}, but {@linkplain Bytes#borrow borrows} from the input's array. */
  public Bytes readBorrowed() {
    int length = readCount(1);
    if (bytesOrNull == null) {
      return readBytes(length);
    }
    at += length;
    return bytesOrNull.borrow(at - start - length, at - start);
  }

  /** Skips what {@link #readBytes()} would read. */
  public void skipBytes() {
    int length = readCount(1);
    at += length;
  }

  public String readText() {
    return readBytes().utf8();
  }

  public List<String> readTexts() {
    return readList(1, BinaryReader::readText);
  }

  public int remaining() {
    return end - at;
  }

  /** Checks that the whole input has been read. */
  public void requireEnd() {
    if (remaining() != 0) {
      throw new MalformedData(remaining() + " unexpected bytes follow the end of the data");
    }
  }

  private void demand(int more) {
    if (remaining() < more) {
      throw new MalformedData("the data is truncated after " + (end - start) + " bytes");
    }
  }
}
