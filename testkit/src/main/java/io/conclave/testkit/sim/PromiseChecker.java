package io.conclave.testkit.sim;

import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import io.conclave.raft.core.RaftMessage.RequestVote;
import io.conclave.raft.core.RaftMessage.RequestVoteResponse;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Checks the durability that members guarantee to each other: a member votes once per term, and a
 * crash loses neither that vote nor an acknowledged entry (§5.1). A vote request counts as a vote
 * for its sender. Only messages that a peer accepted count.
 */
final class PromiseChecker {
  private record Ballot(MemberId voter, long term) {}

  private record Acknowledged(long term, long matchIndex) {
    private static final Acknowledged NOTHING = new Acknowledged(0, 0);

    private Acknowledged and(AppendEntriesResponse later) {
      if (later.term() < term || later.term() == term && later.matchIndex() <= matchIndex) {
        return this;
      }
      return new Acknowledged(later.term(), later.matchIndex());
    }
  }

  private final Map<Ballot, MemberId> votes = new HashMap<>();
  private final Map<MemberId, Long> lastVoted = new HashMap<>();
  private final Map<MemberId, Acknowledged> acknowledged = new HashMap<>();
  private final Set<Ballot> transferBallots = new HashSet<>();

  /** Records that {@code to} has accepted a message from {@code from}. */
  void accepted(MemberId from, MemberId to, RaftMessage message) {
    switch (message) {
      case RequestVote(long term, LogPosition ignored, boolean transfer) -> {
        vote(new Ballot(from, term), from);
        if (transfer) {
          transferBallots.add(new Ballot(from, term));
        }
      }
      case RequestVoteResponse(long term, boolean granted) when granted ->
          vote(new Ballot(from, term), to);
      case AppendEntriesResponse response ->
          acknowledged.put(
              from, acknowledged.getOrDefault(from, Acknowledged.NOTHING).and(response));
      default -> {}
    }
  }

  private void vote(Ballot ballot, MemberId candidate) {
    MemberId other = votes.putIfAbsent(ballot, candidate);
    SafetyChecker.check(
        other == null || other.equals(candidate),
        "%s votes for %s and for %s in term %d",
        ballot.voter(),
        other,
        candidate,
        ballot.term());
    lastVoted.merge(ballot.voter(), ballot.term(), Math::max);
  }

  /**
   * Records that a leader of {@code term} overwrites the log of {@code member}, which will end at
   * {@code lastIndex}. If that term is later than that of the acknowledgements, acknowledged
   * entries beyond the index may be lost, and their replacements may be of an older term.
   */
  void overwrites(MemberId member, long term, long lastIndex) {
    Acknowledged before = acknowledged.getOrDefault(member, Acknowledged.NOTHING);
    if (term > before.term()) {
      acknowledged.put(member, new Acknowledged(term, Math.min(before.matchIndex(), lastIndex)));
    }
  }

  /** Checks that a restarted member has recovered its votes and acknowledged entries. */
  void recovered(MemberId member, long term, LogPosition last) {
    long voted = lastVoted.getOrDefault(member, 0L);
    SafetyChecker.check(
        term >= voted, "%s starts in term %d, it has voted in term %d", member, term, voted);
    Acknowledged promised = acknowledged.getOrDefault(member, Acknowledged.NOTHING);
    SafetyChecker.check(
        last.index() >= promised.matchIndex(),
        "%s starts with a log that ends at %s, it has acknowledged %d in term %d",
        member,
        last,
        promised.matchIndex(),
        promised.term());
  }

  /** Whether {@code candidate} campaigned in this term because of a leadership transfer. */
  boolean wasTransferredTo(MemberId candidate, long term) {
    return transferBallots.contains(new Ballot(candidate, term));
  }
}
