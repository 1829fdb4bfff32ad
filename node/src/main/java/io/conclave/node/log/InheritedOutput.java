package io.conclave.node.log;

import io.conclave.base.Bytes;
import io.conclave.net.access.AccessLog;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A standard output, which both logs write through its inherited descriptor. Opening its path again
 * would fail for a socket, and give a file a second offset. Thread-safe.
 */
public final class InheritedOutput implements AccessLog.Output {
  static final InheritedOutput OUT = new InheritedOutput(FileDescriptor.out, "/dev/stdout");
  static final InheritedOutput ERR = new InheritedOutput(FileDescriptor.err, "/dev/stderr");

  private static final long FULL_PIPE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final FileOutputStream out;
  private final Path device;
  private final Lock lock;

  /** Whether a failed write has left a part of a line. */
  private boolean isInLine;

  private InheritedOutput(FileDescriptor descriptor, String device) {
    this.out = new FileOutputStream(descriptor);
    this.device = Path.of(device);
    this.lock = OutputLocks.of(this.device);
  }

  /** Returns the standard output that a path names, or that leads to the same file. */
  public static Optional<InheritedOutput> at(Path path) {
    Optional<Object> identity = OutputLocks.identity(path);
    return Stream.concat(
            Stream.of(OUT, ERR).filter(output -> output.device.equals(path)),
            Stream.of(OUT, ERR)
                .filter(output -> identity.isPresent())
                .filter(output -> OutputLocks.identity(output.device).equals(identity)))
        .findFirst();
  }

  /** Writes lines of the member's log, for which a host program may have replaced the stream. */
  void print(PrintStream stream, String lines) {
    lock.lock();
    try {
      stream.print(lines);
    } finally {
      lock.unlock();
    }
  }

  /** The calling thread must never be interrupted, because that would close the descriptor. */
  @Override
  public void write(Bytes lines) throws IOException {
    lock.lock();
    try {
      FileChannel channel = out.getChannel();
      if (Files.isRegularFile(device)) {
        channel.position(channel.size()); // A descriptor that appends may share the file.
      }
      ByteBuffer rest = (isInLine ? Bytes.utf8("\n").concat(lines) : lines).asBuffer();
      while (rest.hasRemaining()) {
        if (channel.write(rest) == 0) { // The parent has made the pipe non-blocking.
          LockSupport.parkNanos(FULL_PIPE_PAUSE_NANOS);
        } else {
          isInLine = rest.get(rest.position() - 1) != '\n';
        }
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {}
}
