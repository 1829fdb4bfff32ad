package io.conclave.persistence.values;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.MalformedData;
import io.conclave.base.Value;

/**
 * The place of a value in a value file, as a snapshot stores it. A value file has no structure of
 * its own: it holds the bytes of its values one after another.
 *
 * @param file the number of the file
 * @param checksum see {@link Value#checksum}
 */
public record Handle(long file, long offset, int length, long checksum) {
  public void writeTo(BinaryWriter out) {
    out.writeVarint(file).writeVarint(offset).writeVarint(length).writeLong(checksum);
  }

  public static Handle read(BinaryReader in) {
    long file = in.readNatural();
    long offset = in.readNatural();
    long length = in.readNatural();
    if (length > Integer.MAX_VALUE) {
      throw new MalformedData("a value has the invalid length " + length);
    }
    return new Handle(file, offset, (int) length, in.readLong());
  }
}
