package io.conclave.member.loop;

import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.RaftOptions;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The one rule for "this member cannot serve, but others may". It has two stages:
 *
 * <ul>
 *   <li>After a few heartbeat intervals without progress, new writes are held. That costs nothing,
 *       because they could not succeed now, and their outcome stays certain.
 *   <li>After an election timeout, a leader has an {@link Obstacle}, and sends its clients to the
 *       others. Any other member waits twice as long, for the election that follows a silent
 *       leader. Its clients would otherwise move to that leader.
 * </ul>
 *
 * <p>Time is counted in ticks, so a pause of this process is no obstacle.
 *
 * @see "docs/adr/0022-handing-calls-back.md"
 */
final class ObstacleRule {
  private static final int HOLD_HEARTBEATS = 3;

  /** A burst of writes can fill the log of a healthy member, but only briefly. */
  private static final int STILL_ELECTION_TIMEOUTS = 3;

  private final int holdTicks;
  private final int electionTicks;
  private long silentTicks;

  /** It follows the role that the member had at its last contact. */
  private long silentTicksMax;

  private long stillTicks;
  private long lastIndex;

  /** Whether the member has yet to reach its leader's commit index after a start or an obstacle. */
  private boolean isCatchingUp = true;

  private Optional<Obstacle> current = Optional.empty();

  /**
   * The facts of one tick.
   *
   * @param hasOthers whether the cluster has another voter
   * @param ticksWithoutContact see {@link io.conclave.raft.core.RaftCore#ticksWithoutContact}
   * @param leaderCommit the commit index in the leader's latest report; 0 if this member leads
   * @param isLagging whether the {@link FitnessMonitor} finds this member lagging
   * @param isStuck whether its leader makes no progress with it
   * @param lacksQuorum whether no quorum stores the leader's entries
   */
  record Facts(
      boolean hasOthers,
      boolean leads,
      OptionalInt ticksWithoutContact,
      OptionalLong leaderCommit,
      long lastIndex,
      long appliedIndex,
      boolean isLagging,
      boolean isStuck,
      boolean lacksQuorum,
      DiskState disk,
      boolean quorumHasRoom) {}

  ObstacleRule(RaftOptions.Timing timing) {
    this.electionTicks = timing.electionTicks();
    this.holdTicks = Math.min(HOLD_HEARTBEATS * timing.heartbeatTicks(), electionTicks);
    this.silentTicksMax = electionTicks;
    this.silentTicks = electionTicks;
  }

  void tick(Facts now) {
    silentTicks =
        now.ticksWithoutContact().isPresent()
            ? now.ticksWithoutContact().getAsInt()
            : silentTicks + 1;
    if (now.ticksWithoutContact().isPresent()) {
      silentTicksMax = now.leads() ? electionTicks : 2L * electionTicks;
    }
    long leaderCommit = now.leaderCommit().orElse(0);
    stillTicks = now.lastIndex() == lastIndex && lastIndex < leaderCommit ? stillTicks + 1 : 0;
    lastIndex = now.lastIndex();
    if (silentTicks >= silentTicksMax
        || stillTicks >= STILL_ELECTION_TIMEOUTS * (long) electionTicks) {
      isCatchingUp = true;
    } else if (now.leaderCommit().isPresent() && now.appliedIndex() >= leaderCommit) {
      isCatchingUp = false;
    }
    boolean isBehind =
        now.isLagging()
            || (isCatchingUp && now.appliedIndex() < leaderCommit)
            || (now.isStuck() && (now.disk() == DiskState.HUNG || stillTicks >= holdTicks));
    current = now.hasOthers() ? judge(now, isBehind) : Optional.empty();
  }

  private Optional<Obstacle> judge(Facts now, boolean isBehind) {
    if (silentTicks >= silentTicksMax) {
      return Optional.of(Obstacle.NO_LEADER);
    }
    if (now.disk() == DiskState.FULL) {
      // If no quorum has room, clients get the error of a full store, and may delete keys.
      return now.quorumHasRoom() ? Optional.of(Obstacle.DISK_FULL) : Optional.empty();
    }
    if (isBehind) {
      return Optional.of(now.disk() == DiskState.HUNG ? Obstacle.DISK_HUNG : Obstacle.BEHIND);
    }
    if (now.isStuck()) {
      return Optional.of(Obstacle.UNHEARD);
    }
    if (now.lacksQuorum()) {
      return Optional.of(Obstacle.NO_QUORUM);
    }
    return now.disk() == DiskState.NEARLY_FULL && now.quorumHasRoom()
        ? Optional.of(Obstacle.DISK_NEARLY_FULL)
        : Optional.empty();
  }

  Optional<Obstacle> current() {
    return current;
  }

  /** Whether the requests that a client repeats elsewhere are to be handed back. */
  boolean handsBack() {
    return current.isPresent() && current.get().stopsReads();
  }

  /** Whether the leader or its quorum has been silent for a few heartbeat intervals. */
  boolean isSilent(OptionalInt ticksWithoutContact) {
    return ticksWithoutContact.orElse(0) >= holdTicks;
  }

  /** Whether this member may never learn the outcome of a write that it proposed now. */
  boolean isInDoubt() {
    return handsBack() || stillTicks >= holdTicks;
  }
}
