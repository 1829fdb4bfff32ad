package io.conclave.node.log;

import io.conclave.base.Bytes;
import io.conclave.libc.CLibrary;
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
 * overwritten or mixed with another. Thread-safe.
 */
public final class InheritedOutput implements AccessLog.Output {
  static final InheritedOutput OUT =
      new InheritedOutput(FileDescriptor.out, 1, "/dev/stdout", StandardStream.OUT);
  static final InheritedOutput ERR =
      new InheritedOutput(FileDescriptor.err, 2, "/dev/stderr", StandardStream.ERR);

  /** After this much of the access log, the member's log has its turn at a slow pipe. */
  private static final int TURN_BYTES = 512;

  private static final long FULL_PIPE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final FileDescriptor descriptor;
  private final int number;
  private final Path device;
  private final boolean isJournal;
  private final Lock lock;
  private volatile boolean isShared;
  private FileChannel channel;

  /** Whether the last write has failed, so that a full disk may have taken a part of a line. */
  private boolean mayBeInLine;

  private InheritedOutput(
      FileDescriptor descriptor, int number, String device, StandardStream standard) {
    this.descriptor = descriptor;
    this.channel = newChannel();
    this.number = number;
    this.device = Path.of(device);
    this.isJournal = standard.isJournal();
    this.lock = OutputLocks.of(this.device);
  }

  /**
   * Prepares the standard outputs that lead to the access log's path for sharing it.
   *
   * @return the output that the path names, or else the first that leads there
   */
  public static Optional<InheritedOutput> share(Path path) {
    List<InheritedOutput> found =
        (path.equals(ERR.device) ? Stream.of(ERR, OUT) : Stream.of(OUT, ERR))
            .filter(output -> output.lock.equals(OutputLocks.of(path)))
            .toList();
    for (InheritedOutput output : found) {
      // Another descriptor may append to the same file, and logrotate may truncate it.
      CLibrary.switchToAppending(output.number);
      output.isShared = true;
    }
    return found.stream().findFirst();
  }

  /** Writes lines of the member's log, for which a host program may have replaced the stream. */
  void print(PrintStream stream, String lines) {
    if (!isShared) {
      stream.print(lines);
      return;
    }
    try {
      append(Bytes.utf8(lines));
    } catch (IOException unwritable) {
      // The log has no other place to report this.
    }
  }

  @Override
  public void write(Bytes lines) throws IOException {
    int from = 0;
    for (int end = 1; end <= lines.length(); end++) {
      if (end == lines.length() || (end - from >= TURN_BYTES && lines.at(end - 1) == '\n')) {
        Bytes turn = lines.slice(from, end);
        append(isJournal ? Priority.INFO.mark(turn) : turn);
        from = end;
      }
    }
  }

  @Override
  public void close() {}

  private void append(Bytes lines) throws IOException {
    lock.lock();
    try {
      if (mayBeInLine) {
        writeAll(Bytes.utf8("\n").asBuffer());
      }
      mayBeInLine = true;
      writeAll(lines.asBuffer());
      mayBeInLine = false;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Any process that shares a pipe can make it non-blocking, and only a channel copes with that.
   */
  private void writeAll(ByteBuffer rest) throws IOException {
    boolean wasInterrupted = false;
    try {
      while (rest.hasRemaining()) {
        try {
          if (channel.write(rest) == 0) {
            LockSupport.parkNanos(FULL_PIPE_PAUSE_NANOS);
          }
        } catch (ClosedByInterruptException closed) {
          wasInterrupted |= Thread.interrupted();
          channel = newChannel();
        }
      }
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** An interrupt closes the channel, which must leave the descriptor open. */
  private FileChannel newChannel() {
    return new FileOutputStream(descriptor) {
      @Override
      public void close() {}
    }.getChannel();
  }
}
