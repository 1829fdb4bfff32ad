package io.conclave.raft.core;

import io.conclave.raft.core.RaftMessage.PreVoteResponse;
import io.conclave.raft.core.RaftMessage.RequestVoteResponse;

/**
 * The candidate role (§5.2). A candidate first runs a pre-vote, which does not raise the term
 * (thesis §9.6), and then the real election. Its own vote is counted like any other, once it is
 * durable.
 */
final class Candidate extends RoleRules {
  enum Stage {
    PRE_VOTE,
    VOTE,
    /**
     * An election that the leader requested. Voters take part even though the leader is alive
     * (thesis §3.10).
     */
    TRANSFER
  }

  /** A voter may need a sync for its last write, one for the new term, and one for its vote. */
  private static final int SYNCS_OF_A_VOTER = 3;

  private static final int EXTRA_TIMEOUTS_MAX = 8;

  private final Stage stage;
  private final Quorum.Tally tally = new Quorum.Tally();
  private long electionTimeoutTicks;
  private int ticks;

  Candidate(MemberState member, Stage stage) {
    super(member);
    this.stage = stage;
    int electionTicks = member.options.timing().electionTicks();
    this.electionTimeoutTicks = electionTicks + member.random.nextInt(electionTicks);
    if (stage
        != Stage.PRE_VOTE) { // After one split vote, the likelier cause is a voter's slow disk.
      electionTimeoutTicks +=
          (long) Math.clamp(member.timedOutElections - 1, 0, EXTRA_TIMEOUTS_MAX) * electionTicks;
    }
  }

  @Override
  Role role() {
    return stage == Stage.PRE_VOTE ? Role.PRE_CANDIDATE : Role.CANDIDATE;
  }

  @Override
  void begin() {
    LogPosition last = member.log.last();
    for (MemberId voter : member.membership().voters()) {
      if (voter.equals(member.self)) {
        continue;
      }
      if (stage == Stage.PRE_VOTE) {
        member.send(voter, new RaftMessage.PreVote(member.term() + 1, last));
      } else {
        RaftMessage request =
            new RaftMessage.RequestVote(member.term(), last, stage == Stage.TRANSFER);
        member.sendWhenDurable(voter, request, last.index());
      }
    }
    if (stage == Stage.PRE_VOTE) {
      count(member.self, true);
    } else {
      RaftMessage own = new RequestVoteResponse(member.term(), true);
      member.sendWhenDurable(member.self, own, last.index());
    }
  }

  @Override
  void tick() {
    if (stage != Stage.PRE_VOTE && member.disk.awaitsHardState()) {
      // The vote requests have not been sent yet, and the voters' disks may be just as slow.
      electionTimeoutTicks =
          Math.min(
              electionTimeoutTicks + SYNCS_OF_A_VOTER,
              (2L + EXTRA_TIMEOUTS_MAX) * member.options.timing().electionTicks());
      return;
    }
    if (++ticks < electionTimeoutTicks || !member.disk.isIdle()) {
      return;
    }
    if (stage != Stage.PRE_VOTE) {
      member.timedOutElections++;
    }
    if (member.isPromotable()) {
      member.becomePreCandidate();
    } else {
      member.becomeFollower(member.term(), MemberId.NONE);
    }
  }

  @Override
  void receive(MemberId from, RaftMessage message) {
    switch (message) {
      case RequestVoteResponse(long ignored, boolean granted) -> {
        if (stage != Stage.PRE_VOTE) {
          count(from, granted);
        }
      }
      case PreVoteResponse(long ignored, boolean granted) -> {
        if (stage == Stage.PRE_VOTE) {
          count(from, granted);
        }
      }
      case RaftMessage.AppendEntries append -> followLeader(from, append);
      case RaftMessage.Heartbeat heartbeat -> followLeader(from, heartbeat);
      case RaftMessage.TimeoutNow ignored -> {
        if (stage == Stage.PRE_VOTE && member.mayTakeOver()) {
          member.becomeCandidate(true);
        }
      }
      case RaftMessage.AppendEntriesResponse ignored -> {}
      case RaftMessage.AppendEntriesRejected ignored -> {}
      case RaftMessage.HeartbeatResponse ignored -> {}
      case RaftMessage.ReadIndexRequest ignored -> {}
      case RaftMessage.ReadIndexResponse ignored -> {}
      case RaftMessage.PreVote ignored -> {}
      case RaftMessage.RequestVote ignored -> {}
      case RaftMessage.ForwardedProposals ignored -> {}
      case RaftMessage.ForwardRefused ignored -> {}
    }
  }

  /** Becomes a follower of the leader that this term already has, and handles its message. */
  private void followLeader(MemberId leader, RaftMessage message) {
    member.becomeFollower(member.term(), leader);
    member.rules().receive(leader, message);
  }

  private void count(MemberId voter, boolean granted) {
    tally.record(voter, granted);
    switch (tally.result(member.membership())) {
      case WON -> {
        if (stage == Stage.PRE_VOTE) {
          member.becomeCandidate(false);
        } else {
          member.becomeLeader();
        }
      }
      case LOST -> member.becomeFollower(member.term(), MemberId.NONE);
      case PENDING -> {}
    }
  }

  @Override
  boolean protectsLeader() {
    return false;
  }

  @Override
  void propose(Proposal proposal) {
    member.emit(new Effect.ProposalRefused(proposal.id(), member.term(), Refusal.NOT_LEADER));
  }
}
