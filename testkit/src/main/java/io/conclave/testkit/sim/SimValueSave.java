package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.TreeCodec;
import io.conclave.member.loop.MemberPort;
import io.conclave.persistence.snapshot.SnapshotOwner;
import io.conclave.persistence.values.SnapshotSave;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * Saves one snapshot with handles, in the steps of the real snapshot directory. Time passes between
 * the steps, so that values are appended and rewritten, and the process or its actors may end.
 */
final class SimValueSave {
  private static final int STEP_MICROS_MAX = 8_000;

  /** A pause follows one in this many values. */
  private static final int VALUES_PER_PAUSE = 16;

  private final SimHost host;
  private final SimValues values;
  private final MemberPort.Snapshot snapshot;
  private final SnapshotOwner owner;
  private final Consumer<OptionalInt> onEnd;
  private final long epoch;
  private final Deque<Runnable> unwritten = new ArrayDeque<>();
  private final List<SimValueSnapshot.Piece> pieces = new ArrayList<>();
  private SnapshotSave save;

  /** The epoch in which the temporary file was created. The start of another one deletes it. */
  private long temporaryEpoch;

  /**
   * @param onEnd receives the size of the file, or nothing after a failure
   */
  SimValueSave(
      SimHost host,
      SimValues values,
      MemberPort.Snapshot snapshot,
      SnapshotOwner owner,
      Consumer<OptionalInt> onEnd) {
    this.host = host;
    this.values = values;
    this.snapshot = snapshot;
    this.owner = owner;
    this.onEnd = onEnd;
    this.epoch = values.log.epoch();
  }

  void start() {
    then(this::begin);
  }

  private void then(SimValues.DiskWork step) {
    host.mayRestartActors();
    values.threads.after(
        host.random().nextInt(STEP_MICROS_MAX),
        () -> {
          host.mayCrashInValueFiles();
          try {
            step.run();
          } catch (IOException failed) {
            host.trace(failed);
            onEnd.accept(OptionalInt.empty());
          }
        });
  }

  private void begin() throws IOException {
    save = values.log.beginSave(snapshot.meta().position().index(), epoch);
    then(this::createTemporary);
  }

  private void createTemporary() {
    temporaryEpoch = values.log.epoch();
    TreeCodec.write(
        snapshot.tree(),
        List.of(),
        chunk -> unwritten.add(() -> pieces.add(new SimValueSnapshot.Tree(chunk))),
        value -> unwritten.add(() -> pieces.add(pieceOf(value))));
    if (!TreeCodec.separatesValues(snapshot.tree())) {
      TreeCodec.forEachLarge(snapshot.tree(), value -> unwritten.add(() -> save.add(value)));
    }
    then(this::writeSome);
  }

  private SimValueSnapshot.Piece pieceOf(Value value) {
    return save.add(value)
        .<SimValueSnapshot.Piece>map(SimValueSnapshot.Referred::new)
        .orElseGet(() -> new SimValueSnapshot.Contained(value.read()));
  }

  private void writeSome() {
    do {
      unwritten.remove().run();
    } while (!unwritten.isEmpty() && host.random().nextInt(VALUES_PER_PAUSE) > 0);
    then(unwritten.isEmpty() ? this::sync : this::writeSome);
  }

  private void sync() throws IOException {
    if (host.quality.full || host.random().nextDouble() < host.quality.saveFailureRate) {
      throw new IOException("simulated failure to write a snapshot");
    }
    save.sync();
    ValueChecks.expectSynced(host, new SimValueSnapshot(pieces));
    then(this::rename);
  }

  private void rename() throws IOException {
    if (temporaryEpoch != values.log.epoch()) {
      throw new IOException("the temporary file was deleted");
    }
    SafetyChecker.check(
        epoch == values.log.epoch(),
        "%s finishes a snapshot that its restarted journal does not know",
        host.id);
    Bytes part = new SimValueSnapshot(pieces).encode();
    if (host.volume.filter(volume -> !volume.fitsSnapshot(part.length())).isPresent()) {
      values.log.saveFailed();
      throw new IOException("the volume has no space for a snapshot");
    }
    host.trace("renames the snapshot at " + snapshot.meta().position());
    host.disk().snapshots.save(snapshot.meta(), part, owner);
    then(() -> saved(part));
  }

  private void saved(Bytes part) {
    save.saved();
    then(() -> {
      values.reclaim();
      ValueChecks.expectFilesOfSnapshots(host);
      onEnd.accept(OptionalInt.of(part.length()));
    });
  }
}
