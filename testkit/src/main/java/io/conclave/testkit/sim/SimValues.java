package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.values.Handle;
import io.conclave.persistence.values.Reclamation;
import io.conclave.persistence.values.SnapshotLoad;
import io.conclave.persistence.values.ValueLog;
import io.conclave.raft.core.SnapshotMeta;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Runs the real {@link ValueLog} of one simulated process: its background work, and its part in
 * loading, sending and deleting snapshots. Like the real one, it outlives restarts of the actors.
 */
final class SimValues {
  /** Files hold a few values, so that every run completes, rewrites and deletes many of them. */
  static final int FILE_BYTES = 8 << 10;

  private static final int CACHE_BYTES = 6 << 10;
  private static final int BATCH_DELAY_MICROS_MAX = 20_000;
  private static final int IDLE_MICROS_MAX = 60_000;
  private static final int REWRITE_PAUSE_MICROS_MAX = 10_000;

  /** The heap for received values that can't be written. Many snapshots have more than this. */
  private static final int UNWRITTEN_BYTES_MAX = 40 << 10;

  final ValueLog log;

  /** Runs the threads that a restart of the actors does not end. */
  final ProcessScheduler threads;

  private final SimHost host;
  private final Map<Bytes, Bytes> exports = new IdentityHashMap<>();
  private boolean writeScheduled;

  SimValues(SimHost host, SimClock clock) {
    this.host = host;
    this.threads = new ProcessScheduler(clock);
    var options = new ValueLog.Options(FILE_BYTES, CACHE_BYTES, host.valueDisk.reserveBytes());
    try {
      this.log =
          new ValueLog(
              host.valueDisk, options, () -> clock.nowMicros() * 1000, this::scheduleWrite);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    threads.after(host.random().nextInt(IDLE_MICROS_MAX), this::maintain);
  }

  private void scheduleWrite() {
    if (!writeScheduled) {
      writeScheduled = true;
      threads.after(host.random().nextInt(BATCH_DELAY_MICROS_MAX), this::write);
    }
  }

  private void write() {
    writeScheduled = false;
    try {
      log.writeQueued();
    } catch (IOException failed) {
      host.trace(failed); // maintain() tries again
    }
  }

  private void maintain() {
    if (log.syncFailure().isPresent()) {
      throw host.crashInValueFiles();
    }
    if (!host.diskHasSpace()) {
      reclaim(); // the journal requests this, possibly during a save
    }
    int pauseMicrosMax = IDLE_MICROS_MAX;
    try {
      log.closeDeleted();
      log.writeQueued();
      if (log.rewrite() > 0) {
        host.count(CountedEvent.VALUES_REWRITTEN);
        pauseMicrosMax = REWRITE_PAUSE_MICROS_MAX;
      }
    } catch (IOException failed) {
      host.trace(failed);
    }
    threads.after(host.random().nextInt(pauseMicrosMax), this::maintain);
  }

  /** Builds the tree from which the member starts. */
  KeySpace recover(SimSnapshotFiles.File file) {
    if (file.owner().installed()) {
      reclaim(); // the copies that an earlier start has made of its values
    }
    SimValueSnapshot content = SimValueSnapshot.decode(file.part());
    log.copiedInSnapshots(content.containedBytes());
    return load(file.meta(), content, Long.MAX_VALUE).orElseThrow(host::crashInValueFiles);
  }

  /** Builds the tree of a snapshot from a peer; empty if its values can't be stored. */
  Optional<KeySpace> receive(SnapshotMeta meta, Bytes part) {
    host.count(CountedEvent.VALUES_RECEIVED);
    reclaim(); // what the previous snapshot has replaced
    return load(meta, SimValueSnapshot.decode(part), UNWRITTEN_BYTES_MAX);
  }

  private Optional<KeySpace> load(
      SnapshotMeta meta, SimValueSnapshot content, long unwrittenBytesMax) {
    SnapshotLoad copies = log.beginLoad(meta.position().index(), unwrittenBytesMax);
    TreeCodec.Reader reader = new TreeCodec.Reader(copies);
    try {
      content.readInto(reader, log);
      KeySpace tree = reader.finish();
      copies.finish();
      ValueChecks.expectReadable(host, tree);
      return Optional.of(tree);
    } catch (IOException | UncheckedIOException failed) {
      host.count(CountedEvent.VALUES_ABANDONED);
      host.trace(failed);
      reliably(copies::abandon);
      return Optional.empty();
    }
  }

  /** Returns the self-contained form of a snapshot. */
  Bytes export(Bytes part) {
    if (!exports.containsKey(part)) {
      reliably(() -> exports.put(part, SimValueSnapshot.decode(part).selfContained(log).encode()));
    }
    return exports.get(part);
  }

  /** Deletes the snapshots and value files that no recovery needs. */
  void reclaim() {
    SimSnapshotFiles snapshots = host.disk().snapshots;
    Reclamation<SimSnapshotFiles.File> unneeded =
        Reclamation.of(
            log.deadFiles(),
            snapshots.validNewestFirst().stream().map(SimValues::describe).toList(),
            UNWRITTEN_BYTES_MAX);
    for (SimSnapshotFiles.File file : unneeded.snapshots()) {
      host.mayCrashInValueFiles();
      snapshots.delete(file);
    }
    log.copiedInSnapshots(unneeded.copiedBytes());
    reliably(() -> log.delete(unneeded.files()));
  }

  private static Reclamation.Snapshot<SimSnapshotFiles.File> describe(SimSnapshotFiles.File file) {
    SimValueSnapshot content = SimValueSnapshot.decode(file.part());
    List<Handle> handles = content.handles();
    return new Reclamation.Snapshot<>(
        file,
        file.owner().installed(),
        handles.stream().map(Handle::file).collect(Collectors.toSet()),
        content.containedBytes());
  }

  /** Work on the value files. */
  interface DiskWork {
    void run() throws IOException;
  }

  /** Runs work that only reads or deletes, which the simulated disk never fails. */
  static void reliably(DiskWork work) {
    try {
      work.run();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }
}
