package io.conclave.base;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Reads what {@link BinaryWriter} wrote. Every method throws {@link MalformedData} if the input is
 * truncated or invalid, and never allocates more than the length of the input justifies.
 */
public final class BinaryReader {
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final Bytes bytes;
  private final byte[] array;
  private int at;

  public BinaryReader(Bytes bytes) {
    this.bytes = bytes;
    this.array = bytes.unsafeArray();
  }

  /** Reads an unsigned byte, 0 to 255. */
  public int readByte() {
    demand(1);
    return array[at++] & 0xFF;
  }

  public boolean readBoolean() {
    int value = readByte();
    if (value > 1) {
      throw new MalformedData("byte " + (at - 1) + " is not a boolean: " + value);
    }
    return value == 1;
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
    throw new MalformedData("number of more than 64 bits before byte " + at);
  }

  public long readSignedVarint() {
    long value = readVarint();
    return value >>> 1 ^ -(value & 1);
  }

  /** Reads a varint that must not be negative as a {@code long}, such as a term or an index. */
  public long readNatural() {
    long value = readVarint();
    if (value < 0) {
      throw new MalformedData("number out of range before byte " + at);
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
      throw new MalformedData("invalid count before byte " + at);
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
    return bytes.slice(at - length, at);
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
    return array.length - at;
  }

  /** Checks that the whole input has been read. */
  public void requireEnd() {
    if (remaining() != 0) {
      throw new MalformedData(remaining() + " unexpected bytes follow the end of the data");
    }
  }

  private void demand(int more) {
    if (remaining() < more) {
      throw new MalformedData("the data is truncated after " + array.length + " bytes");
    }
  }
}
