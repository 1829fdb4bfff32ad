package io.conclave.persistence.snapshot;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.values.ValueDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * A file that many threads read at once. A {@code FileChannel} would be closed for all of them when
 * one is interrupted, and a deleted file can't be opened again. An asynchronous channel ignores
 * interrupts, and its executor here runs each operation on the calling thread.
 */
final class SharedFile implements ValueDisk.File {
  /** The JDK copies through a native buffer of the requested size, which each thread keeps. */
  private static final int SLICE_BYTES = 256 << 10;

  private static final ExecutorService CALLING_THREAD = new CallingThread();

  private final AsynchronousFileChannel channel;

  private final Path path;

  /** The identity of the file in its file system, such as its inode. */
  private final Object fileKey;

  private SharedFile(Path path, AsynchronousFileChannel channel) throws IOException {
    this.path = path;
    this.channel = channel;
    try {
      this.fileKey = fileKey(path);
    } catch (IOException failed) {
      channel.close();
      throw failed;
    }
  }

  private static Object fileKey(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  static SharedFile forReading(Path file) throws IOException {
    return new SharedFile(file, AsynchronousFileChannel.open(file, Set.of(READ), CALLING_THREAD));
  }

  static SharedFile create(Path file) throws IOException {
    return new SharedFile(
        file,
        AsynchronousFileChannel.open(
            file, Set.of(CREATE_NEW, READ, WRITE), CALLING_THREAD, DurableFiles.NEW_FILE));
  }

  @Override
  public long size() throws IOException {
    return channel.size();
  }

  @Override
  public boolean read(byte[] into, long offset) throws IOException {
    for (int done = 0; done < into.length; ) {
      ByteBuffer slice = ByteBuffer.wrap(into, done, Math.min(SLICE_BYTES, into.length - done));
      int read = result(channel.read(slice, offset + done));
      if (read < 0) {
        return false;
      }
      done += read;
    }
    return true;
  }

  @Override
  public void write(ByteBuffer bytes, long offset) throws IOException {
    for (int done = 0; done < bytes.remaining(); ) {
      int length = Math.min(SLICE_BYTES, bytes.remaining() - done);
      done += result(channel.write(bytes.slice(bytes.position() + done, length), offset + done));
    }
  }

  private static int result(Future<Integer> done) throws IOException {
    try {
      return done.get();
    } catch (ExecutionException failed) {
      throw new IOException(failed.getCause().getMessage(), failed.getCause());
    } catch (InterruptedException impossible) {
      throw new AssertionError("a finished operation was waited for", impossible);
    }
  }

  @Override
  public void sync() throws IOException {
    channel.force(false);
  }

  @Override
  public boolean isInPlace() throws IOException {
    try {
      return Objects.equals(fileKey, fileKey(path));
    } catch (NoSuchFileException gone) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private static final class CallingThread extends AbstractExecutorService {
    @Override
    public void execute(Runnable operation) {
      operation.run();
    }

    @Override
    public void shutdown() {}

    @Override
    public List<Runnable> shutdownNow() {
      return List.of();
    }

    @Override
    public boolean isShutdown() {
      return false;
    }

    @Override
    public boolean isTerminated() {
      return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return false;
    }
  }
}
