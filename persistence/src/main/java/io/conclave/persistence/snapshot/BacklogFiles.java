package io.conclave.persistence.snapshot;

import io.conclave.base.Bytes;
import io.conclave.base.Crc32c;
import io.conclave.member.peer.BacklogStore;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps each part of a leader's backlog in a temporary file beside the snapshots, which the next
 * start deletes. A file has a checksum, followed by the entries in the form of a journal event.
 * Thread-safe.
 */
final class BacklogFiles implements BacklogStore {
  private static final Logger LOG = LoggerFactory.getLogger(BacklogFiles.class);

  private final Path directory;
  private final DiskReserve reserve;

  /** The size of each part, by its first index. */
  private final TreeMap<Long, Integer> sizes = new TreeMap<>();

  /** Whether the last write failed, so that a lasting failure is logged once. */
  private boolean failing;

  BacklogFiles(Path directory, DiskReserve reserve) {
    this.directory = directory;
    this.reserve = reserve;
  }

  @Override
  public synchronized Optional<Input.BacklogRead> carryOut(Effect.OnBacklog task) {
    return switch (task) {
      case Effect.WriteBacklog part ->
          write(part)
              ? Optional.empty()
              : Optional.of(new Input.BacklogRead(part.first(), List.of()));
      case Effect.ReadBacklog(long first) -> Optional.of(new Input.BacklogRead(first, read(first)));
      case Effect.DeleteBacklog(long firstKept) -> {
        sizes.headMap(firstKept).keySet().removeIf(this::delete);
        yield Optional.empty();
      }
    };
  }

  private boolean write(Effect.WriteBacklog part) {
    Bytes event =
        EntryCodec.encode(
            new JournalEvent.Appended(HardState.INITIAL, part.before(), part.entries()));
    sizes.put(part.first(), event.length());
    long bytes = sizes.values().stream().mapToLong(Integer::longValue).sum();
    try (FileChannel file = DurableFiles.rewrite(path(part.first()))) {
      if (!reserve.fits(bytes + reserve.reserveBytes())) {
        throw new NoSpace("they would take more than half of the free disk space");
      }
      DurableFiles.writeFully(file, checksum(event));
      DurableFiles.writeFully(file, event.asBuffer());
      failing = false;
    } catch (IOException failed) {
      if (!failing) {
        logLoss(failed);
      }
      failing = true;
    }
    return !failing;
  }

  private List<LogEntry> read(long first) {
    try (InputStream in = Files.newInputStream(path(first))) {
      ByteBuffer expected = ByteBuffer.wrap(in.readNBytes(Integer.BYTES));
      Bytes event = Bytes.adopt(in.readAllBytes());
      if (event.length() == 0 || !checksum(event).equals(expected)) {
        throw new IOException(path(first) + " has a wrong checksum");
      }
      return ((JournalEvent.Appended) EntryCodec.decodeEvent(event)).entries();
    } catch (IOException failed) {
      logLoss(failed);
      return List.of();
    }
  }

  private boolean delete(long first) {
    try {
      Files.deleteIfExists(path(first));
      return true;
    } catch (IOException failed) {
      return false; // the next deletion tries again
    }
  }

  private static ByteBuffer checksum(Bytes event) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(0, Crc32c.of(event.unsafeBuffer()));
  }

  private Path path(long first) {
    return directory.resolve("backlog-%016x%s".formatted(first, SnapshotName.TEMPORARY));
  }

  private static void logLoss(IOException cause) {
    LOG.atWarn()
        .addKeyValue("reason", cause.getMessage())
        .log("could not keep the entries that a follower lacks; it will need a new snapshot");
  }
}
