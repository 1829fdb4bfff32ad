package io.conclave.raft.core;

import io.conclave.base.Require;
import io.conclave.raft.core.LogEntry.Payload;
import java.util.List;
import java.util.Optional;

/**
 * Decides when to take a snapshot and how far to compact the log, and installs snapshots received
 * from other members.
 *
 * <p>Compacted entries that a follower still needs go to the {@link Backlog}.
 */
final class Snapshots {
  /** Delay before a failed snapshot is retried, in election timeouts. */
  private static final int RETRY_ELECTION_TIMEOUTS = 5;

  /** The cost of writing a snapshot of this size does not matter. */
  private static final long SMALL_BYTES = 1 << 20;

  /** A log that takes this much heap is worth a snapshot, however few entries it has. */
  private static final long LARGE_LOG_BYTES = 32 << 20;

  private final MemberState member;

  /** Where the replay of the journal ends. An earlier snapshot would be outdated at once. */
  private final long replayEnd;

  private Optional<SnapshotMeta> newest;
  private long newestBytes;
  private long bytesSince;
  private long heapBytesSince;
  private long bootstrapHash;
  private boolean taking;
  private int ticksUntilRetry;

  /**
   * A received snapshot that has replaced the log. The tree is replaced once the journal has
   * recorded it.
   */
  private Optional<SnapshotMeta> installing = Optional.empty();

  Snapshots(MemberState member, RecoveredState recovered) {
    this.member = member;
    this.replayEnd = recovered.hardState().commit();
    this.newest = recovered.snapshot();
    this.bootstrapHash = recovered.bootstrapHash();
  }

  Optional<SnapshotMeta> newest() {
    return newest;
  }

  /** Whether the log already continues a received snapshot, while the tree is still the old one. */
  boolean isInstalling() {
    return installing.isPresent();
  }

  long bootstrapHash() {
    return bootstrapHash;
  }

  /** Counts entries that were submitted to the key space toward the next snapshot. */
  void applying(List<LogEntry> entries) {
    for (LogEntry entry : entries) {
      bytesSince += RaftLog.sizeOf(entry);
      heapBytesSince += RaftLog.heapBytesOf(entry);
      if (entry.payload() instanceof Payload.Bootstrap(Membership membership)) {
        bootstrapHash = BootstrapEntry.hash(membership);
      }
    }
  }

  /** Requests a snapshot if enough was applied since the last one. */
  void takeIfDue() {
    boolean waitsForReplay = member.log.applied() < replayEnd && !isOverLimit();
    if (!waitsForReplay && isDue()) {
      takeIfPossible();
    }
  }

  void takeIfPossible() {
    if (!taking && ticksUntilRetry == 0 && member.log.applied() > covered()) {
      taking = true;
      member.emit(new Effect.TakeSnapshot());
    }
  }

  /**
   * Whether a snapshot is due. As in etcd, it is due after a number of entries, but the log must
   * also have grown enough that a large tree is not rewritten for a few small entries. It is also
   * due when the log takes much more heap than a snapshot takes disk, so that the memory follows
   * the size of the tree and not the limit. And it is due, whatever it costs, near that limit.
   */
  private boolean isDue() {
    RaftOptions.Compaction options = member.options.compaction();
    long since = member.log.applied() - covered();
    boolean byEntries =
        since >= options.snapshotEntries()
            && bytesSince >= Math.min(growthNeeded(), options.growthBytesMax());
    long heapBytesMax =
        Math.min(Math.max(LARGE_LOG_BYTES, growthNeeded()), options.logBytesMax() / 2);
    boolean byMemory = heapBytesSince >= heapBytesMax || isOverLimit();
    return byEntries || byMemory;
  }

  /** Keeps the writing of large snapshots to a third of the bytes that the log takes. */
  private long growthNeeded() {
    return newestBytes + 2 * Math.max(0, newestBytes - SMALL_BYTES);
  }

  /** Returns the index of the newest snapshot, or 0. */
  long covered() {
    return newest.map(meta -> meta.position().index()).orElse(0L);
  }

  long heapBytesSince() {
    return heapBytesSince;
  }

  private boolean isOverLimit() {
    return member.log.heapBytes() >= member.options.compaction().logBytesMax();
  }

  /**
   * Counts down to the retry of a failed snapshot. The retry goes by time, since no further entry
   * may be applied until then.
   */
  void tick() {
    if (ticksUntilRetry > 0 && member.diskHasSpace) {
      // Writes wait while the log is full, so they would time out before an ordinary retry.
      ticksUntilRetry =
          Math.max(0, ticksUntilRetry - (isOverLimit() ? RETRY_ELECTION_TIMEOUTS : 1));
      takeIfDue();
    }
  }

  /**
   * Frees memory if the log has reached its limit. Drops the entries retained for slow followers,
   * which can use a snapshot instead. Also requests a snapshot if one is due, because a full log
   * may apply no further entry that would trigger it.
   *
   * @return whether the log is still full
   */
  boolean compactIfFull() {
    if (!isOverLimit()) {
      return false;
    }
    compactTo(Math.min(covered(), member.log.applied()));
    takeIfDue();
    return isOverLimit();
  }

  /**
   * Whether a follower must wait for compaction before it accepts more entries. It does not wait if
   * the log has no applied entries, because then nothing can be compacted: the leader's messages
   * are needed to commit the rest, and the leader's own limit bounds them.
   */
  boolean mustFollowerWait() {
    return compactIfFull() && member.log.applied() > member.log.before().index();
  }

  Optional<SnapshotMeta> describe(long index) {
    if (!member.log.holds(index)) {
      return Optional.empty();
    }
    return Optional.of(
        new SnapshotMeta(
            member.log.positionAt(index),
            member.configurations.at(index),
            bootstrapHash,
            member.log.stampAt(index)));
  }

  /** Lowest index that is retained for slow followers after a snapshot at {@code index}. */
  long firstKept(long index) {
    return firstKept(index, index - member.options.compaction().catchUpEntries() + 1);
  }

  /** Lowest index, not below {@code wanted}, that can be retained within the byte limit. */
  private long firstKept(long index, long wanted) {
    long lowest = Math.max(member.log.firstIndex(), wanted);
    long bytesMax = catchUpBytesMax();
    long bytes = 0;
    long kept = index + 1;
    while (kept > lowest && member.log.holds(kept - 1)) {
      bytes += RaftLog.heapBytesOf(member.log.entry(kept - 1));
      if (bytes > bytesMax) {
        break;
      }
      kept--;
    }
    return kept;
  }

  private long catchUpBytesMax() {
    RaftOptions.Compaction options = member.options.compaction();
    return Math.min(options.catchUpBytesMax(), options.logBytesMax() / 4);
  }

  void saved(SnapshotMeta meta, long sizeBytes) {
    taking = false;
    if (newest.isPresent() && newest.get().position().index() >= meta.position().index()) {
      return;
    }
    newest = Optional.of(meta);
    newestBytes = sizeBytes;
    bytesSince = 0;
    long index = meta.position().index();
    if (member.log.holds(index)) {
      heapBytesSince = member.log.heapBytes(index + 1, member.log.applying());
      long wanted = index - member.options.compaction().catchUpEntries() + 1;
      long first = firstKept(index, Math.min(wanted, member.rules().firstNeeded()));
      compactTo(Math.min(first - 1, member.log.applied()));
    }
    takeIfDue(); // more entries may have been applied meanwhile
  }

  private void compactTo(long index) {
    member.backlog.keepUpTo(index);
    member.log.compactTo(index);
    member.configurations.compactedTo(member.log.before().index());
  }

  void failed() {
    taking = false;
    bytesSince = 0;
    ticksUntilRetry = RETRY_ELECTION_TIMEOUTS * member.options.timing().electionTicks();
  }

  /**
   * Installs or drops a snapshot from another member. The next one may arrive only after that has
   * finished. A candidate that installs it becomes a follower again. A leader drops it, unless the
   * sender has a later term.
   */
  void received(SnapshotMeta meta, long sizeBytes, long senderTerm) {
    Require.require(
        installing.isEmpty(), "snapshot %s arrived while %s is being installed", meta, installing);
    if (senderTerm > member.term()) {
      // The leader that this member knows is deposed, and its log may lack these entries.
      member.becomeFollower(senderTerm, MemberId.NONE);
    }
    LogPosition position = meta.position();
    boolean leads = member.rules().role() == Role.LEADER;
    if (!leads && member.log.matches(position)) {
      member.log.commitTo(position.index());
    }
    if (leads || position.index() <= member.log.commit()) {
      member.emit(new Effect.DropSnapshot(meta));
      acknowledge(member.log.commit());
      return;
    }
    if (member.rules().role() != Role.FOLLOWER) {
      member.becomeFollower(member.term(), MemberId.NONE);
    }
    member.backlog.dropBefore(Long.MAX_VALUE);
    installing = Optional.of(meta);
    member.disk.restored(meta);
    member.log.restore(position, meta.stamp());
    member.configurations.restored(position.index(), meta.membership());
    member.time.received(meta.stamp());
    bootstrapHash = meta.bootstrapHash();
    newest = installing;
    // A received snapshot contains the large values, so this member's own may be much smaller.
    newestBytes = Math.min(newestBytes, sizeBytes);
    bytesSince = 0;
    heapBytesSince = 0;
    acknowledge(position.index());
  }

  private void acknowledge(long index) {
    MemberId leader = member.leader();
    if (!leader.isNone() && !leader.equals(member.self)) {
      member.sendWhenDurable(
          leader, new RaftMessage.AppendEntriesResponse(member.term(), 0, index), index);
    }
  }

  /**
   * Emits the installation of the received tree once a crash can no longer bring back the old log.
   */
  void flush() {
    if (installing.isPresent() && installing.get().position().index() <= member.log.persisted()) {
      member.emit(new Effect.InstallSnapshot(installing.get()));
      installing = Optional.empty();
    }
  }
}
