package io.conclave.persistence;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.Repair;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.snapshot.SnapshotDirectory;
import io.conclave.persistence.snapshot.SnapshotDirectory.Loaded;
import io.conclave.persistence.snapshot.SnapshotFile;
import io.conclave.persistence.snapshot.SnapshotHandle;
import io.conclave.persistence.snapshot.ValueWorker;
import io.prometheus.metrics.model.snapshots.Unit;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;

/**
 * The Pekko Persistence snapshot store plugin, backed by {@link SnapshotFile}s. Saving takes a
 * {@link SnapshotHandle} and streams its tree; loading returns a {@link Loaded}. Only {@link
 * SnapshotDirectory} decides which files are kept.
 */
public final class ChunkedSnapshotStore extends SnapshotStore {
  private final SnapshotDirectory directory;
  private final Metrics metrics = Metrics.of(context().system());
  private final ExecutionContext files =
      context().system().dispatchers().lookup("conclave.persistence.files-dispatcher");

  public ChunkedSnapshotStore() throws IOException {
    var settings = PersistenceSettings.of(context().system());
    this.directory =
        new SnapshotDirectory(
            settings.path(DataFile.SNAPSHOTS),
            settings.maxSnapshots(),
            DiskReserve.of(settings.directory(), settings.diskReserveBytes()),
            ValueWorker.logOf(context().system()));
  }

  @Override
  public void postRestart(Throwable cause) throws Exception {
    metrics.repairs.add(Repair.RESTARTED_ACTOR, "snapshot store: " + cause);
    super.postRestart(cause);
  }

  @Override
  public Future<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return onFilesDispatcher(() -> {
      Optional<Loaded> loaded = directory.load(criteria.maxSequenceNr(), metrics.repairs);
      return loaded.isEmpty()
          ? Optional.empty()
          : Optional.of(
              SelectedSnapshot.create(metadata(persistenceId, loaded.get().file()), loaded.get()));
    });
  }

  @Override
  public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
    return onFilesDispatcher(() -> {
      require(snapshot instanceof SnapshotHandle, "can't save a %s", snapshot.getClass());
      SnapshotHandle handle = (SnapshotHandle) snapshot;
      long cut = handle.owner().cut();
      require(
          cut == metadata.sequenceNr(),
          "snapshot %d can't be saved under sequence number %d",
          cut,
          metadata.sequenceNr());
      long begunNanos = System.nanoTime();
      directory.save(
          new SnapshotHandle(
              handle.meta(),
              handle.owner(),
              timed(handle.tree()),
              handle.epoch(),
              handle.onProgress(),
              handle.onSaved()));
      metrics.snapshots.observe(Unit.nanosToSeconds(System.nanoTime() - begunNanos));
      return null;
    });
  }

  /** Wraps {@code tree} to record its encoding time, excluding the time spent writing the file. */
  private SnapshotHandle.Tree timed(SnapshotHandle.Tree tree) {
    return pieces -> {
      long begunNanos = System.nanoTime();
      var file = new LongAdder();
      tree.writeTo(
          new SnapshotHandle.Pieces() {
            @Override
            public void accept(Bytes piece) {
              long atNanos = System.nanoTime();
              pieces.accept(piece);
              file.add(System.nanoTime() - atNanos);
            }

            @Override
            public void large(Value value) {
              pieces.large(value);
            }

            @Override
            public void copied(Value value) {
              pieces.copied(value);
            }
          });
      metrics.snapshotMarshalling.observe(
          Unit.nanosToSeconds(System.nanoTime() - begunNanos - file.sum()));
    };
  }

  /**
   * Does nothing. Pekko calls this after a failed save, which leaves no file behind. Finished files
   * with the same sequence number are other, valid snapshots.
   */
  @Override
  public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
    return Futures.successful(null);
  }

  /**
   * Deletes the snapshots that recovery does not need, and ignores {@code criteria}. {@link
   * RaftJournal} requests this when the disk is nearly full.
   */
  @Override
  public Future<Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
    return onFilesDispatcher(() -> {
      directory.dropUnneeded();
      return null;
    });
  }

  private static SnapshotMetadata metadata(String persistenceId, SnapshotFile file)
      throws IOException {
    long written = Files.getLastModifiedTime(file.path()).toMillis();
    return SnapshotMetadata.apply(persistenceId, file.owner().cut(), written);
  }

  private <T> Future<T> onFilesDispatcher(Callable<T> work) {
    return Futures.future(work, files);
  }
}
