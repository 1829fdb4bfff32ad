package io.conclave.raft.core;

import java.util.List;
import java.util.OptionalInt;
import java.util.stream.LongStream;

/**
 * The behaviour of one Raft role. {@link RaftCore} handles terms first, so the messages that reach
 * a role are of the member's current term, except for granted pre-votes.
 */
abstract sealed class RoleRules permits Follower, Candidate, Leader {
  final MemberState member;

  RoleRules(MemberState member) {
    this.member = member;
  }

  abstract Role role();

  /** Called after the role has been entered, so it may switch to another role at once. */
  void begin() {}

  abstract void tick();

  abstract void receive(MemberId from, RaftMessage message);

  /** Whether this member leads or has a live leader, and therefore refuses elections (§6). */
  abstract boolean protectsLeader();

  /** Handles a proposal for the leader of the current term. */
  abstract void propose(Proposal proposal);

  /** See {@link RaftCore#ticksWithoutContact}. */
  OptionalInt ticksWithoutContact() {
    return OptionalInt.empty();
  }

  /** Requests a read index. Does nothing if no leader is known, because the caller retries. */
  void read(long question) {}

  void transferLeadership(MemberId target) {}

  boolean isTransferring() {
    return false;
  }

  void ticksMissed(long count) {}

  void suspectLeader() {}

  /** Called when this member has granted its vote to another. */
  void voted() {}

  /** Lowest index that a peer still needs from the log. */
  long firstNeeded() {
    return Long.MAX_VALUE;
  }

  /** The first index that each peer lacks, if the {@link Backlog} keeps entries for it. */
  LongStream firstLacking() {
    return LongStream.empty();
  }

  /** The replication progress of each peer, ordered by id; empty except for a leader. */
  List<PeerProgress> peers() {
    return List.of();
  }

  void peerUnreachable(MemberId peer) {}

  void snapshotGone(MemberId peer) {}

  void stepDown(MemberId successor) {}

  /** Called when more of the log has become durable. */
  void persisted() {}

  /** Emits batched messages. Called just before the effects are drained. */
  void flush() {}

  /** Called when the member leaves this role. */
  void leave() {}
}
