package io.conclave.node.log;

import io.conclave.base.Bytes;
import io.conclave.log.LogInterval;
import io.conclave.net.access.AccessLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file of the access log. It is opened with its first line, because opening a pipe waits for a
 * reader. Not thread-safe.
 */
public final class AccessLogFile implements AccessLog.Output {
  private static final Logger LOG = LoggerFactory.getLogger(AccessLogFile.class);

  private static final int TYPE_BITS = 0xf000;
  private static final int PIPE = 0x1000;

  private final Path path;
  private final Optional<LogFile.Rotation> rotation;
  private final LogInterval warnings = new LogInterval(Duration.ofMinutes(1));
  private Optional<LogFile> file = Optional.empty();

  public AccessLogFile(Path path, Optional<LogFile.Rotation> rotation) {
    this.path = path;
    this.rotation = rotation;
  }

  /** Creates the file, or fails if it cannot be written. */
  public void probe() throws IOException {
    if (isPipe()) {
      if (!Files.isWritable(path)) {
        throw new AccessDeniedException(path.toString());
      }
    } else {
      open().close();
    }
  }

  private boolean isPipe() throws IOException {
    return Files.exists(path)
        && path.getFileSystem().supportedFileAttributeViews().contains("unix")
        && Files.getAttribute(path, "unix:mode") instanceof Integer mode
        && (mode & TYPE_BITS) == PIPE;
  }

  /** Compressing a rotated file takes seconds, for which the queue of lines has no room. */
  private LogFile open() throws IOException {
    return new LogFile(
        path,
        rotation,
        InstantSource.system(),
        true,
        cleanup ->
            Thread.ofPlatform().name("access-log-cleanup").daemon().start(() -> attempt(cleanup)));
  }

  @Override
  public void write(Bytes lines) throws IOException {
    if (file.isEmpty()) {
      file = Optional.of(open());
    }
    file.get().append(lines.unsafeArray(), this::attempt);
  }

  private void attempt(LogFile.Step step) {
    try {
      step.run();
    } catch (IOException | UncheckedIOException failed) {
      if (warnings.isDue()) {
        LOG.warn("the access log cannot be rotated, and stays in its file: {}", failed.toString());
      }
    }
  }

  @Override
  public void close() throws IOException {
    if (file.isPresent()) {
      file.get().close();
    }
  }
}
