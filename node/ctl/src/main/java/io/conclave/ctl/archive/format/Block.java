package io.conclave.ctl.archive.format;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.MalformedData;

/**
 * The description of some consecutive changes in a segment. A large revision spans many blocks. A
 * block has two parts, so that a search for keys does not read values.
 *
 * <pre>
 * keys     for each change: its revision, its key, the TTL of its lease, the lengths of the value
 *          and of the previous value, and the rest as a conclavepb.Change
 * values   for each change: the value and the previous value, which compress well together
 * </pre>
 *
 * <p>An entry without a key has 0 as its revision, and its revision in place of the TTL. So release
 * 1.1.0 skips it.
 *
 * @param notBefore a time, in milliseconds since 1970, at which none of the changes had been made
 */
public record Block(long first, long last, long notBefore, Part keys, Part values) {
  static final int ENCODED_BYTES_MIN = 9;

  /** Bytes in raw Deflate format. The checksum is the CRC-32C of the stored bytes. */
  record Part(int storedBytes, int plainBytes, int checksum) {
    /** This exceeds twice the largest value of a key. */
    private static final int BYTES_MAX = 1 << 29;

    private static Part read(BinaryReader in) {
      return new Part(length(in), length(in), (int) in.readSignedVarint());
    }

    private void write(BinaryWriter out) {
      out.writeVarint(storedBytes).writeVarint(plainBytes).writeSignedVarint(checksum);
    }
  }

  static int length(BinaryReader in) {
    long length = in.readNatural();
    if (length > Part.BYTES_MAX) {
      throw new MalformedData("a length is out of range");
    }
    return (int) length;
  }

  static Block read(BinaryReader in) {
    return new Block(
        in.readNatural(), in.readNatural(), in.readNatural(), Part.read(in), Part.read(in));
  }

  void write(BinaryWriter out) {
    out.writeVarint(first).writeVarint(last).writeVarint(notBefore);
    keys.write(out);
    values.write(out);
  }

  long storedBytes() {
    return (long) keys.storedBytes + values.storedBytes;
  }
}
