package io.conclave.node.log;

import io.conclave.base.Bytes;
import io.conclave.net.access.AccessLog;
import io.conclave.systemd.Priority;
import io.conclave.systemd.StandardStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A standard output, which is written through its inherited descriptor. Opening its path again
 * would fail for a socket. If the access log goes to the same place, no line of either log is
 * overwritten, cut or mixed with another. Thread-safe.
 */
public final class InheritedOutput implements AccessLog.Output {
  static final InheritedOutput OUT =
      new InheritedOutput(FileDescriptor.out, "/dev/stdout", StandardStream.OUT);
  static final InheritedOutput ERR =
      new InheritedOutput(FileDescriptor.err, "/dev/stderr", StandardStream.ERR);

  private static final long FULL_PIPE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** After this much of the access log, the member's log has its turn at a slow pipe. */
  private static final int TURN_BYTES = 512;

  private final FileDescriptor descriptor;
  private final Path device;
  private final boolean isJournal;
  private final Lock lock;
  private volatile Optional<Writer> shared = Optional.empty();

  private InheritedOutput(FileDescriptor descriptor, String device, StandardStream standard) {
    this.descriptor = descriptor;
    this.device = Path.of(device);
    this.isJournal = standard.isJournal();
    this.lock = OutputLocks.of(this.device);
  }

  /**
   * Prepares the standard outputs that lead to the access log's path for sharing it.
   *
   * @return the output that the path names, or else the first that leads there
   */
  public static synchronized Optional<InheritedOutput> share(Path path) {
    Optional<Object> identity = OutputLocks.identity(path);
    List<InheritedOutput> found =
        (path.equals(ERR.device) ? Stream.of(ERR, OUT) : Stream.of(OUT, ERR))
            .filter(output ->
                output.device.equals(path)
                    || (identity.isPresent()
                        && identity.equals(OutputLocks.identity(output.device))))
            .toList();
    found.forEach(
        output -> output.shared = output.shared.or(() -> Optional.of(output.new Writer())));
    return found.stream().findFirst();
  }

  /** Writes lines of the member's log, for which a host program may have replaced the stream. */
  void print(PrintStream stream, String lines) {
    if (shared.isEmpty()) {
      stream.print(lines);
      return;
    }
    try {
      shared.orElseThrow().append(Bytes.utf8(lines));
    } catch (IOException unwritable) {
      // The log has no other place to report this.
    }
  }

  @Override
  public void write(Bytes lines) throws IOException {
    Writer writer = shared.orElseThrow();
    int from = 0;
    for (int end = 1; end <= lines.length(); end++) {
      if (end == lines.length()
          || (!writer.isFile && end - from >= TURN_BYTES && lines.at(end - 1) == '\n')) {
        Bytes turn = lines.view(from, end);
        writer.append(isJournal ? Priority.INFO.mark(turn) : turn);
        from = end;
      }
    }
  }

  @Override
  public void close() {}

  /** Only a channel can move the offset, and tell how much a full pipe has taken. */
  private final class Writer {
    private final boolean isFile = Files.isRegularFile(device);
    private FileChannel channel = newChannel();

    /** An interrupt closes the channel, which must leave the descriptor open. */
    private FileChannel newChannel() {
      return new FileOutputStream(descriptor) {
        @Override
        public void close() {}
      }.getChannel();
    }

    void append(Bytes lines) throws IOException {
      boolean wasInterrupted = false;
      ByteBuffer rest = lines.asBuffer();
      lock.lock();
      try {
        while (rest.hasRemaining()) {
          try {
            writeSome(rest);
          } catch (ClosedByInterruptException closed) {
            wasInterrupted |= Thread.interrupted();
            channel = newChannel();
          }
        }
      } catch (IOException failed) {
        removePart(rest.position());
        throw failed;
      } finally {
        lock.unlock();
        if (wasInterrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }

    private void writeSome(ByteBuffer rest) throws IOException {
      if (isFile) {
        moveToEnd();
      }
      if (channel.write(rest) == 0) { // The parent has made the pipe non-blocking.
        LockSupport.parkNanos(FULL_PIPE_PAUSE_NANOS);
      }
    }

    /**
     * Another descriptor may have appended, and logrotate may have truncated. The size is read
     * before and after the offset, so that the offset stays while other processes write through it.
     */
    private void moveToEnd() throws IOException {
      long sizeBefore = channel.size();
      long offset = channel.position();
      long size = channel.size();
      if (offset < sizeBefore || offset > size) {
        channel.position(size);
      }
    }

    /** A full disk may have taken only a part of the lines. */
    private void removePart(int bytes) throws IOException {
      if (isFile && bytes > 0 && channel.size() >= bytes) {
        channel.truncate(channel.size() - bytes);
      }
    }
  }
}
