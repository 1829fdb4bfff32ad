package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/**
 * Keeps the old values of a plan, so that a later compaction cannot take them away. The first
 * values stay in the heap. The others go to a temporary file that only its owner may read, and that
 * is unlinked as soon as it is open.
 */
public final class ValueSpool implements AutoCloseable {
  private static final long HEAP_BYTES_MAX = 8 << 20;

  private long heapBytes;
  private long fileBytes;
  private FileChannel fileOrNull;

  /** A value in the heap, or its place in the file. */
  record Handle(Bytes valueOrNull, long offset, int length) {}

  public Handle add(Bytes value) throws IOException {
    if (heapBytes + value.length() <= HEAP_BYTES_MAX) {
      heapBytes += value.length();
      return new Handle(value, 0, value.length());
    }
    if (fileOrNull == null) {
      fileOrNull =
          FileChannel.open(
              Files.createTempFile("conclave-undo", null),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    }
    Handle handle = new Handle(null, fileBytes, value.length());
    for (ByteBuffer rest = value.asBuffer(); rest.hasRemaining(); ) {
      fileBytes += fileOrNull.write(rest, fileBytes);
    }
    return handle;
  }

  public Bytes read(Handle handle) throws IOException {
    if (handle.valueOrNull != null) {
      return handle.valueOrNull;
    }
    ByteBuffer value = ByteBuffer.allocate(handle.length);
    while (value.hasRemaining()) {
      if (fileOrNull.read(value, handle.offset + value.position()) < 0) {
        throw new EOFException("the temporary file is incomplete");
      }
    }
    return Bytes.adopt(value.array());
  }

  @Override
  public void close() throws IOException {
    if (fileOrNull != null) {
      fileOrNull.close();
    }
  }
}
