package io.conclave.raft.core;

import java.util.List;

/** Everything that can happen to a {@link RaftCore}. */
public sealed interface Input {
  /**
   * Advances the clocks. Stepped before any other input, if at least one millisecond has passed.
   *
   * @param millis time on the monotonic clock since the previous {@code TimePassed}, so that none
   *     is lost
   * @param wallMillis current Unix time; used only for the times that are displayed
   */
  record TimePassed(long millis, long wallMillis) implements Input {}

  /** One unit of the core's timeouts has passed. A late tick still counts as one. */
  record Tick() implements Input {}

  /** The next tick is late by this many ticks. Only a transfer counts them, as it blocks writes. */
  record TicksMissed(long count) implements Input {}

  /**
   * Append this if the leader of exactly {@code term} can be reached; see {@link ProposalTracker}
   * for when to try again. Refused by {@link Effect.ProposalRefused}.
   */
  record Propose(long term, Proposal proposal) implements Input {}

  /**
   * Requests an index for linearizable reads. The result is an {@link Effect.ReadConfirmed}, unless
   * a message is lost or a later request is confirmed instead.
   *
   * @param question ascending request number; the result covers all reads that arrived before the
   *     request
   */
  record ReadIndex(long question) implements Input {}

  record PeerMessage(MemberId from, RaftMessage message) implements Input {}

  /** The event of the last {@link Effect.Persist} is durable. */
  record Persisted() implements Input {}

  /** All entries up to {@code index} are applied to the key space. */
  record Applied(long index) implements Input {}

  /** The snapshot requested by {@link Effect.TakeSnapshot} is durable and verified. */
  record SnapshotSaved(SnapshotMeta meta, long sizeBytes) implements Input {}

  /** Reports about how many bytes a snapshot has when it is sent to another member. */
  record StoreSize(long bytes) implements Input {}

  /**
   * The member wants a snapshot although none is due. The core requests one unless it is taking
   * one, is waiting to retry one, or has applied no entry since the last one.
   */
  record SnapshotWanted() implements Input {}

  /** The journal has finished a sync, perhaps not that of the event, so its disk does not hang. */
  record JournalAdvanced() implements Input {}

  /** More of the requested snapshot was written or verified, so its disk does not hang. */
  record SnapshotAdvanced() implements Input {}

  /** The requested snapshot could not be saved. The core requests another one later. */
  record SnapshotFailed() implements Input {}

  /**
   * A snapshot from another member is synced here and was checked. One of {@link
   * Effect.InstallSnapshot} and {@link Effect.DropSnapshot} follows.
   *
   * @param term the term in which the sender offered it
   */
  record SnapshotReceived(SnapshotMeta meta, long sizeBytes, long term) implements Input {}

  /** The file of the snapshot named by {@link Effect.OfferSnapshot} no longer exists. */
  record SnapshotGone(MemberId peer) implements Input {}

  /** The entries of the backlog's part that begins at {@code first}; none if that part is lost. */
  record BacklogRead(long first, List<LogEntry> entries) implements Input {}

  /** Messages to this peer may have been lost, so the leader probes it. This is only a hint. */
  record PeerUnreachable(MemberId peer) implements Input {}

  /**
   * Hand leadership over.
   *
   * @param target {@link MemberId#NONE} for the most up-to-date voter
   */
  record TransferLeadership(MemberId target) implements Input {}

  /** Stop leading at once, and ask this voter to campaign although it lacks entries. */
  record StepDown(MemberId successor) implements Input {}

  /** The member has published its name and client URLs. A learner may then become a voter. */
  record MemberPublished(MemberId member) implements Input {}

  /**
   * The connection to the leader broke: start a pre-vote unless the leader sends something soon.
   */
  record LeaderSuspected() implements Input {}

  /** Reports whether the disk has enough free space for appends, and for a {@link Backlog}. */
  record DiskSpace(boolean enough, boolean enoughForBacklog) implements Input {}
}
