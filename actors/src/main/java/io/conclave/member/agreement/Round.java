package io.conclave.member.agreement;

import io.conclave.member.agreement.Agreement.Verdict;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/** The hashes that the voters have reported for one log index, and this member's own. */
final class Round {
  private final Membership membership;
  private final Map<MemberId, Long> votes = new HashMap<>();
  private OptionalLong own = OptionalLong.empty();
  private long deadlineNanos;

  /**
   * @param membership the configuration at the index of the check
   */
  Round(Membership membership) {
    this.membership = membership;
  }

  void reported(MemberId member, long hash) {
    if (membership.isVoter(member)) {
      votes.put(member, hash);
    }
  }

  /**
   * @param untilNanos until then, a missing report is awaited that could still form a majority
   */
  void hashed(MemberId self, long hash, long untilNanos) {
    own = OptionalLong.of(hash);
    deadlineNanos = untilNanos;
    reported(self, hash);
  }

  /** Judges this member. Missing reports alone never raise an alarm. */
  Verdict verdict(long nowNanos) {
    if (own.isEmpty()) {
      return Verdict.UNCHECKED;
    }
    boolean areEqual = true;
    for (long hash : votes.values()) {
      if (Collections.frequency(votes.values(), hash) >= membership.quorum()) {
        return hash == own.getAsLong() ? Verdict.AGREES : Verdict.DIFFERS;
      }
      areEqual &= hash == own.getAsLong();
    }
    boolean isOver = votes.size() == membership.voters().size() || nowNanos - deadlineNanos >= 0;
    return isOver && !areEqual ? Verdict.NO_MAJORITY : Verdict.UNCHECKED;
  }
}
