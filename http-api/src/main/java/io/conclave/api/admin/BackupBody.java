package io.conclave.api.admin;

import io.conclave.base.Bytes;
import io.conclave.keyspace.PartSource;
import io.conclave.net.wire.StreamedBody;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a backup. Another thread reads the next part while the connection sends the last one, so a
 * client that is slow or gone causes no further reads.
 */
final class BackupBody implements StreamedBody {
  private static final Logger LOG = LoggerFactory.getLogger(BackupBody.class);
  private static final int PART_BYTES = 256 << 10;

  /** A response that has not begun after this time has lost its connection. */
  private static final long ORPHANED_SECONDS = 10;

  private final PartSource file;
  private final Executor blocking;
  private final Runnable onClosed;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile Optional<Runnable> wakeUp = Optional.empty();
  private CompletableFuture<Bytes> reading = new CompletableFuture<>();
  private long remainingBytes;
  private boolean isBroken;

  private BackupBody(PartSource file, Executor blocking, Runnable onClosed) {
    this.file = file;
    this.blocking = blocking;
    this.onClosed = onClosed;
    this.remainingBytes = file.sizeBytes();
  }

  static BackupBody of(PartSource file, Executor blocking, Runnable onClosed) {
    var body = new BackupBody(file, blocking, onClosed);
    CompletableFuture.delayedExecutor(ORPHANED_SECONDS, TimeUnit.SECONDS, blocking)
        .execute(body::closeUnlessBegun);
    return body;
  }

  private void closeUnlessBegun() {
    if (wakeUp.isEmpty()) {
      close();
    }
  }

  @Override
  public long length() {
    return file.sizeBytes();
  }

  @Override
  public void begin(Runnable toSendMore) {
    wakeUp = Optional.of(toSendMore);
    readNext();
  }

  private void readNext() {
    var part = new CompletableFuture<Bytes>();
    reading = part;
    blocking.execute(() -> {
      try {
        part.complete(file.next(PART_BYTES));
      } catch (IOException failed) {
        LOG.atWarn()
            .addKeyValue("reason", failed.getMessage())
            .log("a backup was not sent completely");
      } finally {
        part.complete(Bytes.EMPTY);
        wakeUp.orElseThrow().run();
      }
    });
  }

  @Override
  public Optional<ByteBuffer> next() {
    if (state() != State.GOING_ON || !reading.isDone()) {
      return Optional.empty();
    }
    Bytes part = reading.join();
    remainingBytes -= part.length();
    isBroken = part.length() == 0;
    if (state() == State.GOING_ON) {
      readNext();
    } else {
      close(); // The client may ask for another backup as soon as it has the last byte.
    }
    return isBroken ? Optional.empty() : Optional.of(part.asBuffer());
  }

  @Override
  public State state() {
    if (isBroken) {
      return State.BROKEN;
    }
    return remainingBytes == 0 ? State.WHOLE : State.GOING_ON;
  }

  @Override
  public void readerGone() {}

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      onClosed.run();
      blocking.execute(this::closeFile);
    }
  }

  private void closeFile() {
    try {
      file.close();
    } catch (IOException failed) {
      LOG.warn("the temporary file of a backup could not be closed", failed);
    }
  }
}
