package io.conclave.persistence.snapshot;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.base.HeapTooSmall;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.BacklogStore;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.SnapshotFiles;
import io.conclave.member.peer.SnapshotFiles.Incoming;
import io.conclave.member.peer.TreeNotLoaded;
import io.conclave.metrics.Repair;
import io.conclave.metrics.Repairs;
import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.values.ValueLog;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.SnapshotMeta;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the snapshots that this member sends to other members, and stores the one it receives.
 * Thread-safe.
 *
 * <p>One snapshot is received at a time, into a {@link PartialSnapshot}, which a later attempt or
 * process can resume. Once a journal event refers to it, the owner section is appended and it
 * becomes a regular snapshot.
 */
public final class TransferredSnapshots implements SnapshotFiles {
  private static final Logger LOG = LoggerFactory.getLogger(TransferredSnapshots.class);

  private final Path directory;
  private final DiskReserve reserve;
  private final ValueLog values;
  private final Repairs repairs;
  private final ServedSnapshots served;
  private final BacklogStore backlog;

  /**
   * The fully received snapshot that waits for the Raft core's decision or the journal, or null.
   */
  private final AtomicReference<ReceivedSnapshot> completed = new AtomicReference<>();

  /**
   * A fully received snapshot, still without its owner section.
   *
   * @param tree empty if it does not fit beside the old one
   */
  private record ReceivedSnapshot(Optional<KeySpace> tree, SnapshotReader.TransferablePart sent) {
    private boolean is(SnapshotMeta meta) {
      return sent.offer().meta().equals(meta);
    }
  }

  /** Creates an instance that counts damaged snapshots in {@code repairs}. */
  public TransferredSnapshots(
      Path directory, DiskReserve reserve, ValueLog values, Repairs repairs) {
    this.repairs = repairs;
    this.values = values;
    this.directory = directory;
    this.reserve = reserve.floor();
    this.backlog = new BacklogFiles(directory, reserve);
    this.served = new ServedSnapshots(directory, values, repairs);
  }

  @Override
  public BacklogStore backlog() {
    return backlog;
  }

  @Override
  public Optional<SnapshotOffer> offer(SnapshotMeta saved) throws IOException {
    return served.offer(saved.position());
  }

  @Override
  public Optional<Bytes> read(LogPosition snapshot, long offset, int length) throws IOException {
    return served.read(snapshot, offset, length);
  }

  @Override
  public OptionalLong servedBytes(LogPosition snapshot) {
    return served.sizeBytes(snapshot);
  }

  @Override
  public synchronized Incoming open(SnapshotOffer offer) throws IOException {
    DurableFiles.createDirectories(directory);
    Path path = PartialSnapshot.pathOf(offer, directory);
    for (Path other : PartialSnapshot.list(directory)) {
      if (!other.equals(path)) {
        Files.deleteIfExists(other);
      }
    }
    PartialSnapshot file = PartialSnapshot.open(path, offer, values);
    try {
      snapshots().reclaimCopies();
      requireSpace(offer.sizeBytes() - file.length());
      return new Download(offer, path, file);
    } catch (IOException failed) {
      file.close();
      throw failed;
    }
  }

  private SnapshotDirectory snapshots() {
    return new SnapshotDirectory(directory, 0, reserve, values);
  }

  @Override
  public boolean wants(SnapshotOffer offer) throws IOException {
    long index = offer.meta().position().index();
    return completed.get() == null
        && SnapshotDirectory.names(directory).stream()
            .allMatch(name -> name.position().index() < index);
  }

  /**
   * Ensures space for a download, deleting older snapshots if necessary. A member that waits for a
   * snapshot saves none of its own, so nothing else would delete them.
   */
  private void requireSpace(long bytes) throws IOException {
    values.makeRoomFor(bytes);
    try {
      snapshots().requireSpace(bytes + reserve.reserveBytes());
    } catch (NoSpace full) {
      throw new IOException(
          "no space for a snapshot from another member, which needs " + bytes + " more bytes",
          full);
    }
  }

  /** Returns the tree of the received snapshot. Unlike the other methods, it does no file I/O. */
  @Override
  public KeySpace receivedTree(SnapshotMeta meta) {
    ReceivedSnapshot received = completed.get();
    require(
        received != null && received.is(meta),
        "snapshot %s has not been received",
        meta.position());
    return received.tree().orElseThrow(TreeNotLoaded::new);
  }

  /**
   * Releases the received tree, because a restarted member never requests a snapshot that arrived
   * before the restart. The file is kept: the journal may refer to it, and a complete download need
   * not be repeated.
   */
  public void forgetReceived() {
    ReceivedSnapshot received = completed.getAndSet(null);
    if (received != null) {
      values.abandoned(received.sent().values().files());
    }
  }

  @Override
  public synchronized void discard(SnapshotMeta meta) throws IOException {
    ReceivedSnapshot over = completed.get();
    if (over != null && over.is(meta)) {
      boolean isInstalled = !Files.deleteIfExists(over.sent().path()); // then it has been renamed
      completed.set(null);
      if (isInstalled) {
        // A member that needs one snapshot after another saves none of its own, which would do
        // this.
        snapshots().dropUnneeded();
      }
    }
  }

  /**
   * Makes the received snapshot a regular one of this member, now that the journal refers to it.
   */
  public void adopt(SnapshotOwner owner) throws IOException {
    adopt(completed.get().sent(), owner);
  }

  private void adopt(SnapshotReader.TransferablePart sent, SnapshotOwner owner) throws IOException {
    SnapshotWriter.finish(sent, owner);
    SnapshotName name = SnapshotName.of(sent.offer().meta(), owner);
    DurableFiles.replace(sent.path(), name.in(directory));
    values.installed(name.position().index());
    values.copiedInSnapshots(sent.values().containedBytes());
  }

  /**
   * Adopts and loads a received snapshot that the journal refers to, but that was not adopted
   * before the member stopped.
   *
   * @throws DamagedData if it is missing or damaged, because no other snapshot can replace it
   */
  public KeySpace recover(SnapshotMeta meta, SnapshotOwner owner) throws IOException {
    adopt(SnapshotReader.readTransferablePart(find(directory, meta), piece -> {}), owner);
    return snapshots().load(Long.MAX_VALUE).orElseThrow().tree();
  }

  /** Returns the file that {@link #recover} reads. */
  public static Path find(Path directory, SnapshotMeta meta) throws IOException {
    for (Path file : PartialSnapshot.list(directory)) {
      if (PartialSnapshot.isAt(meta.position(), file)) {
        return file;
      }
    }
    throw new DamagedData(
        "The snapshot at " + meta.position() + " that came from another member is missing.");
  }

  private ReceivedSnapshot load(Path file, SnapshotOffer offer) throws IOException {
    try {
      var loaded = TreeLoader.loadWhileServing(values, parts -> readOffered(file, offer, parts));
      return new ReceivedSnapshot(Optional.of(loaded.tree()), loaded.file());
    } catch (HeapTooSmall besideTheOldTree) {
      // The restart that follows the installation refuses a tree that does not fit alone.
    }
    return new ReceivedSnapshot(Optional.empty(), readOffered(file, offer, piece -> {}));
  }

  private static SnapshotReader.TransferablePart readOffered(
      Path file, SnapshotOffer offer, SnapshotReader.Parts parts) throws IOException {
    var sent = SnapshotReader.readTransferablePart(file, parts);
    if (!sent.offer().meta().equals(offer.meta())) {
      throw new DamagedData("The received file does not match the offer.");
    }
    return sent;
  }

  /**
   * Reads and verifies a finished download. Returns empty if it is damaged or not the offered one.
   */
  private Optional<ReceivedSnapshot> check(SnapshotOffer offer, Path path, PartialSnapshot file)
      throws IOException {
    try {
      file.finish();
      DurableFiles.forceDirectory(directory);
      return Optional.of(load(path, offer));
    } catch (DamagedData | MalformedData unusable) {
      LOG.atWarn()
          .addKeyValue("snapshot", offer.meta().position())
          .addKeyValue(
              "reason",
              unusable instanceof DamagedData damage ? damage.finding() : unusable.getMessage())
          .log("a snapshot from another member is damaged");
      repairs.add(Repair.SKIPPED_SNAPSHOT, "the download " + path + " is damaged");
      return Optional.empty();
    }
  }

  private final class Download implements Incoming {
    private final SnapshotOffer offer;
    private final Path path;
    private final PartialSnapshot file;

    private Download(SnapshotOffer offer, Path path, PartialSnapshot file) {
      this.offer = offer;
      this.path = path;
      this.file = file;
    }

    @Override
    public long length() {
      return file.length();
    }

    @Override
    public void append(Bytes chunk) throws IOException {
      file.append(chunk);
    }

    @Override
    public boolean finish() throws IOException {
      Optional<ReceivedSnapshot> checked = check(offer, path, file);
      checked.ifPresent(completed::set);
      if (checked.isEmpty()) {
        Files.deleteIfExists(path);
        snapshots().reclaimCopies();
      }
      return checked.isPresent();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
