package io.conclave.etcd.v3;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.base.Bytes;
import io.conclave.base.Crc32c;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.keyspace.PlacedValue;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A large value of an import, which stays in a file until the imported tree is saved. The file is
 * closed when its last value is garbage collected.
 *
 * @param crc32c detects that etcd has overwritten the place since the value was first read
 */
record FileValue(Path path, FileChannel file, long offset, int length, int crc32c)
    implements PlacedValue {

  /** Refers to {@code bytes}, which are at {@code offset} of the file. */
  static FileValue of(Path path, FileChannel file, long offset, Bytes bytes) {
    return new FileValue(path, file, offset, bytes.length(), checksumOf(bytes));
  }

  /** Appends values to an unlinked file, which is created for the first of them. */
  static final class Scratch implements ValueKeeper {
    private final Path directory;
    private FileChannel fileOrNull;

    Scratch(Path directory) {
      this.directory = directory;
    }

    @Override
    public Value keep(Bytes bytes) {
      try {
        if (fileOrNull == null) {
          Path path = Files.createTempFile(directory, "import", ".tmp");
          fileOrNull = FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE);
        }
        long offset = fileOrNull.position();
        DurableFiles.writeFully(fileOrNull, bytes.asBuffer());
        return of(directory, fileOrNull, offset, bytes);
      } catch (IOException failed) {
        String problem = "a temporary file in %s can't be written: %s".formatted(directory, failed);
        throw new UncheckedIOException(new IOException(problem, failed));
      }
    }
  }

  static int checksumOf(Value value) {
    return value instanceof FileValue stored
        ? stored.crc32c
        : Crc32c.of(value.read().unsafeBuffer());
  }

  @Override
  public long place() {
    return offset;
  }

  @Override
  public Bytes cachedOrNull() {
    return null;
  }

  @Override
  public Bytes read() {
    ByteBuffer buffer = ByteBuffer.allocate(length);
    try {
      while (buffer.hasRemaining() && file.read(buffer, offset + buffer.position()) >= 0) {}
    } catch (IOException failed) {
      throw unreadable("can't be read: " + failed.getMessage());
    }
    Bytes bytes = Bytes.adopt(buffer.array());
    if (checksumOf(bytes) != crc32c) {
      throw unreadable("changed while it was read: stop etcd, or use etcdctl snapshot save");
    }
    return bytes;
  }

  private UnreadableValue unreadable(String finding) {
    return new UnreadableValue(UnreadableValue.Reason.DAMAGED, path + " " + finding);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Value that && that.length() == length && read().equals(that.read());
  }

  @Override
  public int hashCode() {
    return read().hashCode();
  }
}
