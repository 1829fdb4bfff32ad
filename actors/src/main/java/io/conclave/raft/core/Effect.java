package io.conclave.raft.core;

import java.util.List;

/**
 * An action that a {@link RaftCore} requires of its caller. Effects must be carried out in the
 * order in which they are drained. The core itself holds back everything that depends on the disk
 * (architecture, "The rules of order"), so the caller never has to wait before sending or applying.
 */
public sealed interface Effect {
  /**
   * Make {@code event} durable, then step {@link Input.Persisted}. No other {@code Persist} is
   * emitted until then.
   */
  record Persist(JournalEvent event) implements Effect {}

  record Send(MemberId to, RaftMessage message) implements Effect {}

  /** Apply these committed entries, then step {@link Input.Applied}. */
  record Apply(List<LogEntry> entries) implements Effect {
    public Apply {
      entries = List.copyOf(entries);
    }
  }

  /**
   * Role, term or leader changed.
   *
   * @param leader {@link MemberId#NONE} if none is known
   */
  record RoleChanged(Role role, long term, MemberId leader) implements Effect {}

  /** A different configuration is now in force. */
  record MembershipChanged(Membership membership) implements Effect {}

  /**
   * The reads covered by ReadIndex request number {@code question} may be served from any tree that
   * has applied {@code index}.
   */
  record ReadConfirmed(long question, long index) implements Effect {}

  /** The proposal attempt {@code id} was not appended and never will be. */
  record ProposalRefused(RequestId id, long term, Refusal why) implements Effect {}

  /**
   * Save the tree that was applied last, with {@link RaftCore#describeSnapshot}, then step {@link
   * Input.SnapshotSaved} or {@link Input.SnapshotFailed}.
   */
  record TakeSnapshot() implements Effect {}

  /** Replace the tree with that of the received snapshot, which the journal has now recorded. */
  record InstallSnapshot(SnapshotMeta meta) implements Effect {}

  /** The received snapshot is not needed: delete its file. */
  record DropSnapshot(SnapshotMeta meta) implements Effect {}

  /**
   * Offer this snapshot to a peer whose next entry has been compacted. The effect is repeated until
   * the peer has the snapshot. Step {@link Input.SnapshotGone} if it can't be offered.
   */
  record OfferSnapshot(MemberId peer, SnapshotMeta meta) implements Effect {}

  /** Work on the files of the {@link Backlog}. It keeps its order, and need not be durable. */
  sealed interface OnBacklog extends Effect {}

  /** Store these entries as one part. Step {@link Input.BacklogRead} only if that fails. */
  record WriteBacklog(LogPosition before, List<LogEntry> entries) implements OnBacklog {
    public long first() {
      return before.index() + 1;
    }
  }

  /** Read the part that begins at {@code first}, then step {@link Input.BacklogRead}. */
  record ReadBacklog(long first) implements OnBacklog {}

  /** Delete the parts that begin before {@code firstKept}. */
  record DeleteBacklog(long firstKept) implements OnBacklog {}
}
