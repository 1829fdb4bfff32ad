package io.conclave.raft.core;

import static io.conclave.base.Require.require;

/**
 * All limits and intervals of the core. Every queue inside it is bounded by one of them.
 *
 * @param strictReconfiguration whether this member, as leader, treats every removal as {@link
 *     Proposal.Change#strict}
 * @param standbysMax number of standbys at which this member, as leader, refuses another one
 */
public record RaftOptions(
    Timing timing,
    Batching batching,
    Compaction compaction,
    boolean strictReconfiguration,
    int standbysMax) {

  /**
   * Intervals, in ticks.
   *
   * @param electionTicks minimum election timeout; the actual one is random and up to twice as long
   * @param heartbeatTicks interval between two heartbeats of an idle leader
   */
  public record Timing(int electionTicks, int heartbeatTicks) {
    public static final Timing DEFAULT = new Timing(100, 10);

    public Timing {
      require(heartbeatTicks >= 1, "invalid heartbeat interval of %d ticks", heartbeatTicks);
      require(
          electionTicks > heartbeatTicks,
          "election timeout of %d ticks does not fit heartbeat interval of %d",
          electionTicks,
          heartbeatTicks);
    }
  }

  /**
   * Limits on batches and windows. A byte limit never blocks a single entry that is larger.
   * Everything that arrives during a sync becomes the next journal event, so larger events only
   * help when the disk is slower than the load.
   *
   * @param persistEntriesMax entries in one journal event
   * @param persistBytesMax payload bytes in one journal event
   * @param messageEntriesMax entries in one AppendEntries
   * @param messageBytesMax payload bytes in one AppendEntries
   * @param peerMessagesMax messages with entries in flight to one peer
   * @param peerBytesMax payload bytes in flight to one peer; the limit for all peers together is
   *     four times this, plus one message for each
   * @param uncommittedEntriesMax uncommitted entries at which a leader refuses proposals
   * @param uncommittedBytesMax uncommitted payload bytes at which a leader refuses proposals
   * @param applyEntriesMax entries submitted to the key space and not yet applied, or not yet in
   *     the journal
   */
  public record Batching(
      int persistEntriesMax,
      int persistBytesMax,
      int messageEntriesMax,
      int messageBytesMax,
      int peerMessagesMax,
      int peerBytesMax,
      int uncommittedEntriesMax,
      int uncommittedBytesMax,
      int applyEntriesMax) {
    public static final Batching DEFAULT =
        new Batching(4096, Sizes.EVENT_MAX, 1024, 128 << 10, 1024, 2 << 20, 65536, 64 << 20, 4096);

    /**
     * Returns a copy that may have a tenth of the uncommitted bytes in flight to a peer, from 2 to
     * 8 MiB. A leader sends at most that much in each round trip.
     */
    public Batching withScaledPeerLimit() {
      return new Batching(
          persistEntriesMax,
          persistBytesMax,
          messageEntriesMax,
          messageBytesMax,
          peerMessagesMax,
          Math.clamp(uncommittedBytesMax / 10, 2 << 20, 8 << 20),
          uncommittedEntriesMax,
          uncommittedBytesMax,
          applyEntriesMax);
    }

    /** Returns a copy with different limits on uncommitted entries and bytes. */
    public Batching withUncommittedLimits(int uncommittedEntries, int uncommittedBytes) {
      return new Batching(
          persistEntriesMax,
          persistBytesMax,
          messageEntriesMax,
          messageBytesMax,
          peerMessagesMax,
          peerBytesMax,
          uncommittedEntries,
          uncommittedBytes,
          applyEntriesMax);
    }

    public Batching {
      require(
          persistEntriesMax >= 1 && persistBytesMax >= 1,
          "the limits of a journal event must be positive");
      require(
          messageEntriesMax >= 1 && messageBytesMax >= 1,
          "the limits of a message must be positive");
      require(peerMessagesMax >= 1 && peerBytesMax >= 1, "the in-flight limits must be positive");
      require(
          uncommittedEntriesMax >= 1 && uncommittedBytesMax >= 1,
          "the limits of uncommitted entries must be positive");
      require(applyEntriesMax >= 1, "the limit of an apply batch must be positive");
    }
  }

  /**
   * When to save a snapshot, and how much of the log stays in memory afterwards.
   *
   * @param snapshotEntries number of applied entries between two snapshots
   * @param growthBytesMax a snapshot also waits until the log has grown by the last snapshot's size
   *     (three times that of a large one), or by this many bytes if that is less
   * @param catchUpEntries number of entries before a snapshot that are retained for slow followers
   * @param catchUpBytesMax limit on the heap size of those entries; at most a quarter of {@code
   *     logBytesMax} is used
   * @param logBytesMax limit on the heap size of the log; a snapshot is due at half of it
   * @param laggingBytesMax limit on the size of the {@link Backlog}, which is on the disk
   */
  public record Compaction(
      int snapshotEntries,
      long growthBytesMax,
      int catchUpEntries,
      long catchUpBytesMax,
      long logBytesMax,
      long laggingBytesMax) {
    public Compaction {
      require(logBytesMax >= 1, "the size limit of the log must be positive");
      require(snapshotEntries >= 1 && growthBytesMax >= 0, "invalid snapshot thresholds");
      require(
          catchUpEntries >= 0 && catchUpBytesMax >= 0, "the catch-up limits must not be negative");
    }
  }
}
