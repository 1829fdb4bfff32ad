package io.conclave.raft.core;

import io.conclave.raft.core.RaftMessage.PreVote;
import io.conclave.raft.core.RaftMessage.PreVoteResponse;
import io.conclave.raft.core.RaftMessage.RequestVote;
import io.conclave.raft.core.RaftMessage.RequestVoteResponse;

/**
 * Handles pre-vote and vote requests, in every role. Learners vote too, and candidates outside the
 * member's configuration get a response, because that configuration may be out of date (thesis
 * §4.2.2).
 */
final class Voting {
  private Voting() {}

  /** Responds to a pre-vote at once, since it changes no durable state (thesis §9.6). */
  static void onPreVote(MemberState member, MemberId from, PreVote request) {
    boolean granted =
        request.term() > member.term()
            && !member.rules().protectsLeader()
            && !member.isVoting()
            && member.log.isUpToDate(request.last());
    long term = granted ? request.term() : member.term();
    member.send(from, new PreVoteResponse(term, granted));
  }

  /**
   * Whether a vote request is processed at all. While a leader is alive, requests of a later term
   * are ignored and don't raise the term, unless the leader requested the election (§6, thesis
   * §4.2.3).
   */
  static boolean isAdmissible(MemberState member, RequestVote request) {
    return request.transfer()
        || request.term() <= member.term()
        || !member.rules().protectsLeader();
  }

  /**
   * Grants at most one vote per term, to a candidate whose log is at least as up to date (§5.2,
   * §5.4.1).
   */
  static void onRequestVote(MemberState member, MemberId from, RequestVote request) {
    boolean free = member.vote().isNone() && member.leader().isNone();
    boolean granted = (free || member.vote().equals(from)) && member.log.isUpToDate(request.last());
    RequestVoteResponse response = new RequestVoteResponse(member.term(), granted);
    if (granted) {
      member.voteFor(from);
      member.rules().voted();
      member.sendWhenDurable(from, response, 0);
    } else {
      member.send(from, response);
    }
  }
}
