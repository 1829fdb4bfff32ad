package io.conclave.persistence;

import static java.nio.file.StandardOpenOption.READ;

import io.conclave.base.Bytes;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves finished snapshot files to other members. A file is verified completely before its first
 * byte is sent. It stays open during the transfer, so deleting it in favour of newer snapshots only
 * unlinks it. Thread-safe.
 */
final class ServedSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(ServedSnapshots.class);

  /** Idle time after which a transfer is considered over and its file is closed. */
  static final long IDLE_SECONDS = 30;

  private final Path directory;
  private final Map<LogPosition, Open> open = new HashMap<>();

  private static final class Open {
    private final SnapshotFile file;
    private final FileChannel channel;
    private long usedNanos = System.nanoTime();

    private Open(SnapshotFile file, FileChannel channel) {
      this.file = file;
      this.channel = channel;
    }
  }

  ServedSnapshots(Path directory) {
    this.directory = directory;
  }

  /**
   * Returns the offer for the snapshot at {@code position}, or empty if there is no such file.
   *
   * @throws IOException if the file is damaged or unreadable
   */
  synchronized Optional<SnapshotOffer> offer(LogPosition position) throws IOException {
    return opened(position).map(found -> found.file.offer());
  }

  synchronized Optional<Bytes> read(LogPosition position, long offset, int length)
      throws IOException {
    Optional<Open> found =
        opened(position).filter(held -> offset >= 0 && offset < held.file.offer().sizeBytes());
    return found.isEmpty() ? Optional.empty() : Optional.of(read(found.get(), offset, length));
  }

  private static Bytes read(Open held, long offset, int length) throws IOException {
    int bytes = (int) Math.min(length, held.file.offer().sizeBytes() - offset);
    ByteBuffer buffer = ByteBuffer.allocate(bytes);
    while (buffer.hasRemaining()) {
      long at = SnapshotFile.BEGIN + offset + buffer.position();
      if (held.channel.read(buffer, at) < 0) {
        throw new DamagedData(
            "Snapshot " + held.file.path() + " was truncated while it was being sent.");
      }
    }
    return Bytes.adopt(buffer.array());
  }

  private Optional<Open> opened(LogPosition position) throws IOException {
    Open held = open.get(position);
    if (held == null) {
      for (SnapshotName name : SnapshotDirectory.names(directory)) {
        if (name.position().equals(position)) {
          return open(name);
        }
      }
      return Optional.empty();
    }
    held.usedNanos = System.nanoTime();
    return Optional.of(held);
  }

  private Optional<Open> open(SnapshotName name) throws IOException {
    Path path = name.in(directory);
    FileChannel channel;
    try {
      channel = FileChannel.open(path, READ);
    } catch (NoSuchFileException deletedMeanwhile) {
      return Optional.empty();
    }
    try {
      Open opened = new Open(SnapshotReader.verify(path), channel);
      open.put(name.position(), opened);
      closeLater(name.position());
      return Optional.of(opened);
    } catch (IOException unreadable) {
      channel.close();
      throw unreadable;
    }
  }

  private void closeLater(LogPosition position) {
    Executor later = CompletableFuture.delayedExecutor(IDLE_SECONDS, TimeUnit.SECONDS);
    later.execute(() -> closeIfIdle(position));
  }

  private synchronized void closeIfIdle(LogPosition position) {
    Open held = open.get(position);
    if (System.nanoTime() - held.usedNanos < TimeUnit.SECONDS.toNanos(IDLE_SECONDS)) {
      closeLater(position);
      return;
    }
    open.remove(position);
    try {
      held.channel.close();
    } catch (IOException failed) {
      LOG.atWarn()
          .addKeyValue("file", held.file.path())
          .setCause(failed)
          .log("could not close the file of a sent snapshot");
    }
  }
}
