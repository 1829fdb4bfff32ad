package io.conclave.raft.core;

import java.util.List;

/**
 * A Raft message between members. The sender and receiver are in the envelope, not here. Messages
 * may be lost, delayed and reordered.
 */
public sealed interface RaftMessage {
  /** The sender's term, except for {@link PreVote}, where it is the term it would campaign in. */
  long term();

  /**
   * Replicates the entries after {@code before} (§5.3). Without entries, it probes whether the
   * receiver has {@code before}, or only conveys {@code commit}. These messages reach a peer in the
   * order in which they were sent, or not at all.
   *
   * @param number sequence number, ascending for each receiver; the response repeats it
   * @param commit the leader's commit index
   */
  record AppendEntries(
      long term, long number, LogPosition before, List<LogEntry> entries, long commit)
      implements RaftMessage {
    public AppendEntries {
      entries = List.copyOf(entries);
    }

    /** Index of the last entry in here, or of the one before if there are none. */
    public long lastIndex() {
      return before.index() + entries.size();
    }
  }

  /**
   * The sender's log is durable and equal to the leader's up to {@code matchIndex}.
   *
   * @param number number of the acknowledged AppendEntries, 0 after a snapshot
   */
  record AppendEntriesResponse(long term, long number, long matchIndex) implements RaftMessage {}

  /**
   * Rejects an AppendEntries, because the sender's log has no entry or a different one at {@code
   * before}. It also rejects one of an older term, and then only {@code term} is meaningful.
   *
   * @param number number of the rejected AppendEntries
   * @param hint the last position at which the two logs can match, as far as the follower knows
   */
  record AppendEntriesRejected(long term, long number, LogPosition hint) implements RaftMessage {}

  /**
   * Shows that the leader is alive.
   *
   * @param round the newest ReadIndex round of this term; a response confirms it and all earlier
   *     ones. With 0 no response is sent, and the message only conveys {@code commit}
   * @param commit the leader's commit index, capped at the receiver's match index
   */
  record Heartbeat(long term, long round, long commit) implements RaftMessage {}

  record HeartbeatResponse(long term, long round) implements RaftMessage {}

  /**
   * Asks whether the receiver would grant its vote in {@code term}. It changes nothing at the
   * receiver (thesis §9.6).
   */
  record PreVote(long term, LogPosition last) implements RaftMessage {}

  /**
   * @param term the requested term if granted, otherwise the sender's own
   */
  record PreVoteResponse(long term, boolean granted) implements RaftMessage {}

  /**
   * @param transfer whether the leader requested this election; if so, voters take part even though
   *     the leader is alive
   */
  record RequestVote(long term, LogPosition last, boolean transfer) implements RaftMessage {}

  record RequestVoteResponse(long term, boolean granted) implements RaftMessage {}

  /** Start an election at once (thesis §3.10). */
  record TimeoutNow(long term) implements RaftMessage {}

  /**
   * Proposals of the sender for the leader of exactly {@code term}; sent once.
   *
   * @param proposals commands, or a single change
   */
  record ForwardedProposals(long term, List<Proposal> proposals) implements RaftMessage {
    public ForwardedProposals {
      proposals = List.copyOf(proposals);
    }
  }

  /**
   * Reports that the forwarded attempts {@code ids} were not appended and never will be.
   *
   * @param meantFor the term that the attempts named
   */
  record ForwardRefused(long term, long meantFor, List<RequestId> ids, Refusal why)
      implements RaftMessage {
    public ForwardRefused {
      ids = List.copyOf(ids);
    }
  }

  /**
   * Asks the leader for an index at which linearizable reads may be served.
   *
   * @param question see {@link Input.ReadIndex}
   */
  record ReadIndexRequest(long term, long question) implements RaftMessage {}

  record ReadIndexResponse(long term, long question, long index) implements RaftMessage {}
}
