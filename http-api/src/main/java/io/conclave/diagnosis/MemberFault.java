package io.conclave.diagnosis;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import io.conclave.raft.core.DiskState;
import java.util.Optional;

/**
 * Why a member is unfit. The verdict, the margin, and the checks before a restart or a switch all
 * judge a member by this rule. A disk that is only slow is no such fault.
 */
public enum MemberFault {
  DOWN("is down"),
  HUNG_DISK("has a hung disk"),
  FULL_DISK("has a full disk"),
  CUT_OFF("gets no entries from the leader"),
  BEHIND("is behind"),
  /** It comes last, so that it hides no fault that {@link #costsVote costs the vote}. */
  CORRUPT("has the alarm CORRUPT");

  private final String text;

  MemberFault(String text) {
    this.text = text;
  }

  /** Returns the first fault that applies; empty if the member is not known to have one. */
  public static Optional<MemberFault> of(MemberReport member) {
    if (!member.runs()) {
      return Optional.of(DOWN);
    }
    if (member.disk() == DiskState.HUNG) {
      return Optional.of(HUNG_DISK);
    }
    if (member.disk().lacksRoom()) {
      return Optional.of(FULL_DISK);
    }
    if (member.isStuck() || lacksLeader(member)) {
      return Optional.of(CUT_OFF);
    }
    if (member.current(Figure.LAGS).isPresent()) {
      return Optional.of(BEHIND);
    }
    return Diagnosis.hasOtherData(member) || member.current(Figure.DAMAGED_VALUES).orElse(0) > 0
        ? Optional.of(CORRUPT)
        : Optional.empty();
  }

  /** A gossiped role may date from the last election, so only the member's own response counts. */
  static boolean lacksLeader(MemberReport member) {
    return member
        .status()
        .filter(known -> known.age().isZero() && known.status().role() == Role.NO_LEADER)
        .isPresent();
  }

  /** Whether this is the member's first fault. */
  boolean isOf(MemberReport member) {
    return of(member).equals(Optional.of(this));
  }

  /** Whether a quorum cannot count on the member. One with wrong data still stores entries. */
  boolean costsVote() {
    return this != CORRUPT;
  }

  /** Returns the words that follow the member's name in a message. */
  public String text() {
    return text;
  }
}
