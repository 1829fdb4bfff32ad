package io.conclave.ctl.keyfile;

import io.conclave.base.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;

/** Collects the bytes of one key or value, up to {@link KeyFile#TEXT_LENGTH_MAX}. */
final class TextBytes extends OutputStream {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final long firstLine;

  TextBytes(long firstLine) {
    this.firstLine = firstLine;
  }

  void requireRoom(int more) throws MalformedKeyFile {
    if (bytes.size() + more > KeyFile.TEXT_LENGTH_MAX) {
      throw KeyFile.tooLong(firstLine);
    }
  }

  @Override
  public void write(int one) throws MalformedKeyFile {
    requireRoom(1);
    bytes.write(one);
  }

  @Override
  public void write(byte[] more, int offset, int length) throws MalformedKeyFile {
    requireRoom(length);
    bytes.write(more, offset, length);
  }

  boolean isEmpty() {
    return bytes.size() == 0;
  }

  Bytes toBytes() {
    return Bytes.adopt(bytes.toByteArray());
  }
}
