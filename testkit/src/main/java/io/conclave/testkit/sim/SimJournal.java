package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.MemberLoop;
import io.conclave.member.loop.MemberPort;
import io.conclave.persistence.snapshot.SnapshotOwner;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalDamage;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.JournalFold;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Simulates the journal actor of one process on a {@link SimDisk}: it recovers, appends, saves and
 * installs snapshots, and deletes segments. The real {@link JournalFold} interprets the events.
 */
final class SimJournal {
  /** The current latency and failure rates of a disk. */
  static final class Quality {
    long delayMicrosMax = 2000;

    /** The time that each sync takes in addition to the random delay. */
    long slowSyncMicros;

    double syncFailureRate;
    double saveFailureRate;

    /** The probability of a crash before each step on value files. */
    double stepCrashRate;

    /** Whether the disk is too full for any write. */
    boolean full;

    /** Whether syncs of the journal wait, without an error. */
    boolean journalHangs;
  }

  /** The result of recovery. */
  record Recovered(RecoveredState state, AppliedTree tree, long lastSeq) {}

  /**
   * Retry interval on a full disk. The real journal's is a second, which is its election timeout.
   */
  private static final long RETRY_MICROS = 100_000;

  private record Waiting(JournalEvent event, SimMember owner) {}

  private record Writing(long seq, JournalEvent event) {}

  private final SimDisk disk;
  private final Quality quality;
  private final ProcessScheduler life;
  private final RandomGenerator random;
  private final Tally tally;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private final Deque<Writing> writing = new ArrayDeque<>();
  private JournalFold fold;
  private long nextSeq;

  SimJournal(
      SimDisk disk, Quality quality, ProcessScheduler life, RandomGenerator random, Tally tally) {
    this.disk = disk;
    this.quality = quality;
    this.life = life;
    this.random = random;
    this.tally = tally;
  }

  /**
   * Recovers the state from the snapshot and the journal.
   *
   * @param empty the initial tree, used if there is no snapshot
   * @throws JournalDamage if data is missing
   */
  Recovered recover(KeySpace empty) {
    Optional<SimSnapshotFiles.File> file = disk.snapshots.load();
    Optional<SnapshotMeta> meta = file.map(SimSnapshotFiles.File::meta);
    long cut = file.map(f -> f.owner().cut()).orElse(0L);
    HardState owned = file.map(f -> f.owner().hardState()).orElse(HardState.INITIAL);
    fold = new JournalFold(meta, owned, cut);
    SimDisk.Note note = disk.note();
    if (disk.journal.last() < note.seq()) {
      throw new JournalDamage(
          "the journal ends at %d, %d was synced", disk.journal.last(), note.seq());
    }
    for (SimJournalFiles.Stored stored : disk.journal.events()) {
      if (stored.seq() > cut) {
        fold.add(stored.seq(), EntryCodec.decodeEvent(stored.event()));
      }
    }
    RecoveredState state = fold.recovered(note.commit());
    nextSeq = fold.lastSeq() + 1;
    if (!state.snapshot().equals(meta)) {
      tally.count(CountedEvent.SNAPSHOT_ADOPTED_LATE);
      meta = state.snapshot();
      file = Optional.of(adopt(meta.orElseThrow()));
    }
    LogPosition position = meta.map(SnapshotMeta::position).orElse(LogPosition.ORIGIN);
    KeySpace tree =
        file.map(found -> disk.snapshots.treeOf(found).withHistory(empty.history().limits()))
            .orElse(empty);
    return new Recovered(
        state, new AppliedTree(tree, position, disk.snapshots.valueStore()), fold.lastSeq());
  }

  /** Appends an event. While the disk is full, it and all later events are queued. */
  void append(JournalEvent event, SimMember owner) {
    Waiting next = new Waiting(event, owner);
    if (!quality.full && waiting.isEmpty()) {
      write(next);
      return;
    }
    tally.count(CountedEvent.WRITE_WAITED);
    waiting.add(next);
    if (waiting.size() == 1) {
      life.after(RETRY_MICROS, this::retry);
    }
  }

  private void retry() {
    if (quality.full) {
      life.after(RETRY_MICROS, this::retry);
      return;
    }
    waiting.forEach(this::write);
    waiting.clear();
  }

  private void write(Waiting next) {
    disk.journal.write(nextSeq, EntryCodec.encode(next.event()));
    writing.add(new Writing(nextSeq++, next.event()));
    life.after(
        quality.slowSyncMicros + random.nextLong(quality.delayMicrosMax),
        () -> synced(next.owner()));
  }

  private void synced(SimMember owner) {
    if (quality.journalHangs) {
      life.after(RETRY_MICROS, () -> synced(owner));
      return;
    }
    if (random.nextDouble() < quality.syncFailureRate) {
      tally.count(CountedEvent.SYNC_FAILED);
      owner.diskFailed();
      return;
    }
    Writing done = writing.remove(); // the disk keeps the order
    disk.journal.sync();
    fold.add(done.seq(), done.event());
    if (done.event() instanceof JournalEvent.Restored restored) {
      adopt(restored.snapshot());
      tally.count(CountedEvent.SNAPSHOT_INSTALLED);
    }
    owner.synced(done.seq(), done.event());
  }

  private SimSnapshotFiles.File adopt(SnapshotMeta meta) {
    return disk.snapshots.adopt(meta, new SnapshotOwner(fold.cut(), fold.hardState(), true));
  }

  void save(MemberPort.Snapshot snapshot, SimHost host, SimMember owner) {
    SnapshotMeta meta = snapshot.meta();
    SnapshotOwner kept =
        new SnapshotOwner(fold.cutFor(snapshot.firstKept()), fold.hardState(), false);
    Consumer<OptionalInt> onEnd =
        size ->
            size.ifPresentOrElse(bytes -> saved(meta, kept, bytes, owner), () -> notSaved(owner));
    if (host.values().isPresent()) {
      new SimValueSave(
              host, host.values().get(), snapshot, kept, size -> life.run(() -> onEnd.accept(size)))
          .start();
    } else {
      life.after(
          random.nextLong(10 * quality.delayMicrosMax),
          () -> onEnd.accept(saveAtOnce(snapshot, kept)));
    }
  }

  private OptionalInt saveAtOnce(MemberPort.Snapshot snapshot, SnapshotOwner kept) {
    if (random.nextDouble() < quality.saveFailureRate || quality.full) {
      return OptionalInt.empty();
    }
    Bytes part = SimSnapshotFiles.encode(snapshot.meta(), snapshot.tree());
    disk.snapshots.save(snapshot.meta(), part, kept);
    return OptionalInt.of(part.length());
  }

  private void saved(SnapshotMeta meta, SnapshotOwner kept, int bytes, SimMember owner) {
    long needless = fold.snapshotSaved(meta, kept.cut());
    for (int i = disk.journal.deleteNeedless(needless); i > 0; i--) {
      tally.count(CountedEvent.SEGMENT_DELETED);
    }
    tally.count(CountedEvent.SNAPSHOT_SAVED);
    owner.deliver(loop -> loop.snapshotSaved(bytes));
  }

  private void notSaved(SimMember owner) {
    tally.count(CountedEvent.SNAPSHOT_FAILED);
    owner.deliver(MemberLoop::snapshotFailed);
  }

  long lastSyncedIndex() {
    return fold.lastIndex();
  }

  /** Replaces the witness note. Its values only rise, and never exceed what is on disk. */
  void note(long commit) {
    long highest = Math.max(commit, disk.note().commit());
    disk.replace(new SimDisk.Note(fold.lastSeq(), Math.min(highest, fold.lastIndex())));
  }
}
