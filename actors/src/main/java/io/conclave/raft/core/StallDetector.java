package io.conclave.raft.core;

import java.util.Optional;

/**
 * Notices that a member makes no progress because of one of its disks. A disk that hangs reports no
 * error, so only the time shows it. The result outlasts changes of the role.
 */
final class StallDetector {
  /** A burst of writes can fill the log on a healthy disk too, but only briefly. */
  private static final int FULL_ELECTION_TIMEOUTS = 3;

  /** LevelDB makes further syncs within a write when its file grows, and reports none of them. */
  private static final int SYNCS_OF_A_WRITE_MAX = 3;

  private final MemberState member;
  private long ticksFull;
  private boolean lastSaveFailed;

  StallDetector(MemberState member) {
    this.member = member;
  }

  void tick() {
    ticksFull = member.snapshots.mustFollowerWait() ? ticksFull + 1 : 0;
  }

  /** Records progress, because waiting writes may fill the log again before the next tick. */
  void snapshotSaved() {
    ticksFull = 0;
    lastSaveFailed = false;
  }

  void snapshotFailed() {
    lastSaveFailed = true;
  }

  /** A retry does not count, because saves that always fail halfway would hide the stall. */
  void snapshotAdvanced() {
    if (!lastSaveFailed) {
      ticksFull = 0;
    }
  }

  Optional<Stall> current() {
    long electionTicks = member.options.timing().electionTicks();
    long slowTicks = SYNCS_OF_A_WRITE_MAX * Math.min(member.disk.ticksOfLastEvent(), electionTicks);
    if (member.disk.ticksWaited() >= Math.max(electionTicks, slowTicks)) {
      return Optional.of(Stall.JOURNAL);
    }
    return ticksFull >= FULL_ELECTION_TIMEOUTS * electionTicks
        ? Optional.of(Stall.SNAPSHOT)
        : Optional.empty();
  }
}
