package io.conclave.raft.core;

import io.conclave.base.ShortLists;
import java.util.List;
import java.util.Optional;

/**
 * The leader's replication state for one peer: how much of the log the peer has, and what may be
 * sent to it next.
 */
final class Progress {
  enum State {
    /** It is not known where the logs match, so one message is sent at a time. */
    PROBE,
    /** The logs match, so messages are pipelined up to the limits on what may be in flight. */
    REPLICATE,
    /** The peer's next entry has been compacted, so it was offered a snapshot. */
    SNAPSHOT
  }

  private final Inflight inflight;
  private State state = State.PROBE;
  private long match;
  private long next;
  private long sentCommit;
  private long awaitedCommit;
  private boolean probeSent;

  /**
   * Number of the last message sent before the current probe or offer. Rejections up to this number
   * are stale.
   */
  private long staleUpTo;

  private boolean movedInInterval;
  private boolean quiet;
  private long round;
  private boolean recentlyActive;
  private boolean activeBefore;
  private int silentTicks;
  private boolean catchingUp;
  private Optional<SnapshotMeta> offer = Optional.empty();

  /** Index of the entry that removed the peer, 0 while it is a member. */
  private long removedBy;

  private int ticksSinceRemoved;

  Progress(Inflight inflight, long next, boolean recentlyActive) {
    this.inflight = inflight;
    this.staleUpTo = inflight.last();
    this.next = next;
    this.recentlyActive = recentlyActive;
  }

  Inflight inflight() {
    return inflight;
  }

  State state() {
    return state;
  }

  /** Highest index known to be durable on the peer and equal to the leader's entry. */
  long match() {
    return match;
  }

  long next() {
    return next;
  }

  long round() {
    return round;
  }

  long sentCommit() {
    return sentCommit;
  }

  boolean isRecentlyActive() {
    return recentlyActive;
  }

  /**
   * Whether the peer responded in this check-quorum interval, which may just have begun, or in the
   * previous one.
   */
  boolean isReachable() {
    return recentlyActive || activeBefore;
  }

  /** Returns the ticks since the peer's last response, or since this leader has known it. */
  int silentTicks() {
    return silentTicks;
  }

  void tick() {
    silentTicks = (int) Math.min(Integer.MAX_VALUE, silentTicks + 1L);
  }

  void markActive() {
    silentTicks = 0;
    recentlyActive = true;
  }

  /** Starts a new check-quorum interval. */
  void forgetActivity() {
    activeBefore = recentlyActive;
    recentlyActive = false;
  }

  void acknowledgedRound(long acknowledged) {
    round = Math.max(round, acknowledged);
  }

  /** Whether the state allows another AppendEntries now. The caller checks the size limits. */
  boolean mayAppend() {
    return switch (state) {
      case PROBE -> !probeSent;
      case REPLICATE -> true;
      case SNAPSHOT -> false;
    };
  }

  /**
   * Records that {@code entries}, possibly none, are sent to the peer. Returns the message number.
   */
  long sent(List<LogEntry> entries, long commit) {
    next += entries.size();
    commitSent(Math.min(commit, next - 1));
    probeSent = true;
    moved();
    return inflight.sent(ShortLists.sum(entries, RaftLog::sizeOf));
  }

  /** Records that a client of the peer waits until the peer has applied {@code index}. */
  void clientAwaits(long index) {
    awaitedCommit = Math.max(awaitedCommit, index);
  }

  boolean hasWaitingClient() {
    return awaitedCommit > sentCommit;
  }

  /** Records that this commit index was sent to the peer. */
  void commitSent(long commit) {
    sentCommit = Math.max(sentCommit, commit);
  }

  /**
   * Records that the peer has all entries up to {@code index}. Returns whether the match index
   * advanced.
   *
   * @param number number of the acknowledged message, 0 for none
   */
  boolean acknowledged(long number, long index) {
    inflight.acknowledged(number);
    boolean advanced = index > match;
    match = Math.max(match, index);
    next = Math.max(next, match + 1);
    if (advanced) {
      moved();
    }
    boolean agrees =
        switch (state) {
          case PROBE -> number > staleUpTo || match == next - 1;
          case REPLICATE -> false;
          case SNAPSHOT -> match == next - 1;
        };
    if (agrees) {
      state = State.REPLICATE;
    }
    return advanced;
  }

  /**
   * Records that the peer rejected message {@code number} because its log does not match. The
   * messages in flight after it will be rejected too, and those rejections are ignored.
   *
   * @param agreed the highest index at which the two logs can match
   */
  void rejected(long number, long agreed) {
    inflight.acknowledged(number);
    if (state != State.SNAPSHOT && number > staleUpTo) {
      next = Math.max(match, agreed) + 1;
      enter(State.PROBE);
    }
  }

  /** Notes whether anything was sent or acknowledged in the heartbeat interval that just ended. */
  void endHeartbeatInterval() {
    quiet = !movedInInterval;
    movedInInterval = false;
  }

  /**
   * Whether the peer must be probed: nothing was sent or acknowledged for a heartbeat interval,
   * although a probe, entries or messages are unacknowledged.
   */
  boolean needsProbe() {
    return quiet && (state == State.PROBE || next - 1 > match || inflight.messages() > 0);
  }

  /**
   * Records that the peer was offered this snapshot. Replication continues with the entry after it.
   */
  void offered(SnapshotMeta snapshot) {
    enter(State.SNAPSHOT);
    offer = Optional.of(snapshot);
    catchingUp = true;
    next = snapshot.position().index() + 1;
  }

  /** Whether the peer was offered a snapshot, and has not come close to the log's end since. */
  boolean isCatchingUp() {
    return catchingUp;
  }

  /** Ends the catching up if the peer needs only entries of {@code log}, and all are under way. */
  void compareWith(RaftLog log) {
    if (state == State.REPLICATE && next > log.lastIndex() && log.holds(match)) {
      catchingUp = false;
    }
  }

  /** The snapshot that the peer was offered last. */
  Optional<SnapshotMeta> offer() {
    return offer;
  }

  /**
   * Returns to probing because the offered snapshot no longer exists. A probe after the snapshot's
   * index shows whether the peer installed it.
   */
  void snapshotGone() {
    if (state == State.SNAPSHOT) {
      enter(State.PROBE);
      probeSent = true; // most likely its acknowledgement is on the way
      moved();
    }
  }

  private void moved() {
    movedInInterval = true;
    quiet = false;
  }

  private void enter(State entered) {
    state = entered;
    probeSent = false;
    staleUpTo = inflight.last();
  }

  void removedBy(long index) {
    removedBy = index;
  }

  boolean isRemoved() {
    return removedBy > 0;
  }

  /**
   * Whether a removed peer can be dropped: it has been sent its committed removal, or {@code
   * ticksMax} ticks have passed since the commit. Call once per tick, because it counts them.
   */
  boolean tickRemoval(long commit, int ticksMax) {
    if (removedBy == 0 || commit < removedBy) {
      return false;
    }
    return match >= removedBy && sentCommit >= removedBy || ++ticksSinceRemoved > ticksMax;
  }
}
