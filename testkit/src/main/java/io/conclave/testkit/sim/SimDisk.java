package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Lineage;
import io.conclave.member.peer.Pins;
import java.util.random.RandomGenerator;

/** A simulated data directory. It outlives a process, and a crash may lose what was not synced. */
final class SimDisk {
  /**
   * The witness note beside the journal.
   *
   * @param seq the highest sequence number whose sync was confirmed
   */
  record Note(long seq, long commit) {
    static final Note NONE = new Note(0, 0);
  }

  final Incarnation incarnation;
  final SimJournalFiles journal;
  final SimSnapshotFiles snapshots;
  private final Tally tally;
  private Bytes pins = Pins.NONE.encode();
  private Lineage lineage = Lineage.NONE;
  private Note note = Note.NONE;
  private Note noteBefore = Note.NONE;
  private long boots;

  private SimDisk(
      Incarnation incarnation, SimJournalFiles journal, SimSnapshotFiles snapshots, Tally tally) {
    this.incarnation = incarnation;
    this.journal = journal;
    this.snapshots = snapshots;
    this.tally = tally;
  }

  static SimDisk empty(RandomGenerator random, Tally tally) {
    return new SimDisk(
        new Incarnation(random.nextLong(), random.nextLong()),
        new SimJournalFiles(3 + random.nextInt(20)),
        new SimSnapshotFiles(2 + random.nextInt(3), tally),
        tally);
  }

  SimDisk copy() {
    SimDisk copy = new SimDisk(incarnation, journal.copy(), snapshots.copy(), tally);
    copy.pins = pins;
    copy.lineage = lineage;
    copy.note = note;
    copy.noteBefore = note;
    copy.boots = boots;
    return copy;
  }

  /** Begins a boot and returns its number, which is durable at once. */
  long begin() {
    journal.begin();
    snapshots.begin();
    return ++boots;
  }

  Pins pins() {
    return Pins.decode(pins).withLineage(lineage);
  }

  void save(Pins changed) {
    pins = changed.encode();
    lineage = changed.lineage();
  }

  Note note() {
    return note;
  }

  /** Replaces the note without a sync, so a power loss may restore the previous one. */
  void replace(Note next) {
    if (!next.equals(note)) {
      noteBefore = note;
      note = next;
    }
  }

  /**
   * Simulates a crash, which keeps a random part of the unsynced writes.
   *
   * @param powerLost whether power was lost too, which may also roll back the note
   */
  void crash(boolean powerLost, RandomGenerator random) {
    int written = journal.unsynced();
    int survivors = powerLost && random.nextBoolean() ? 0 : random.nextInt(written + 1);
    if (survivors < written) {
      tally.count(CountedEvent.TORN_TAIL);
    }
    journal.crash(survivors);
    snapshots.crash(random);
    if (powerLost && random.nextBoolean()) {
      note = noteBefore;
    }
  }

  /** Drops an event that recovery needs and the note covers. Returns false if there is none. */
  boolean loseRecord(RandomGenerator random) {
    long cut = snapshots.newest().map(file -> file.owner().cut()).orElse(0L);
    if (note.seq() <= cut) {
      return false;
    }
    journal.lose(cut + 1 + random.nextLong(note.seq() - cut));
    return true;
  }

  /** Drops every event after {@code seq}, and the note that would reveal the loss. */
  void cutBack(long seq) {
    journal.cutBack(seq);
    note = Note.NONE;
    noteBefore = Note.NONE;
  }
}
