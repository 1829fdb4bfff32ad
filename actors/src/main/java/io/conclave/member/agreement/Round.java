package io.conclave.member.agreement;

import io.conclave.keyspace.command.Command;
import io.conclave.member.recovery.StateRules;
import io.conclave.member.recovery.StateRules.Finding;
import io.conclave.member.recovery.StateRules.Vote;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The hashes that the voters have reported for one log index, and this member's own.
 *
 * <p>A copy is reported under the complement of its member's id. That needs no command of its own.
 */
final class Round {
  private final MemberId self;
  private final Membership membership;
  private final Map<MemberId, Vote> votes = new TreeMap<>();
  private Optional<Vote> own = Optional.empty();
  private long deadlineNanos;

  /** Begins a round with the configuration at the index of the check. */
  Round(MemberId self, Membership membership) {
    this.self = self;
    this.membership = membership;
  }

  /** Counts the report of a peer. One under this member's id may be from an earlier process. */
  void reported(Command.ReportState report) {
    boolean isCopy = membership.member(report.member()).isEmpty();
    MemberId member = isCopy ? complement(report.member()) : report.member();
    if (!member.equals(self)) {
      count(member, new Vote(report.hash(), isCopy));
    }
  }

  /**
   * Counts this member's hash, and returns its report.
   *
   * @param untilNanos until then, a missing report is awaited that could still form a majority
   */
  Command.ReportState hashed(long index, Vote vote, long untilNanos) {
    own = Optional.of(vote);
    deadlineNanos = untilNanos;
    count(self, vote);
    return new Command.ReportState(vote.isCopy() ? complement(self) : self, index, vote.hash());
  }

  Finding finding(Finding alarm, boolean peerHasAlarm, long nowNanos) {
    boolean isOverdue = nowNanos - deadlineNanos >= 0;
    return own.map(vote ->
            StateRules.judge(
                vote, votes.values(), membership.voters().size(), alarm, peerHasAlarm, isOverdue))
        .orElse(Finding.NOTHING);
  }

  private void count(MemberId member, Vote vote) {
    if (membership.isVoter(member)) {
      votes.put(member, vote);
    }
  }

  private static MemberId complement(MemberId member) {
    return new MemberId(~member.value());
  }
}
