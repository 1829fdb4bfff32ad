package io.conclave.member.recovery;

import io.conclave.raft.core.Membership;
import java.util.Collection;
import java.util.List;

/**
 * Decides whose state is right when the hashes of the members differ, and whether a snapshot may
 * replace a member's state. The comments name the rows of ADR 18.
 */
public final class StateRules {
  private StateRules() {}

  /**
   * A member's hash.
   *
   * @param isCopy whether its state came from another member since the last confirmed check
   */
  public record Vote(long hash, boolean isCopy) {}

  /** What a check shows about one member. */
  public enum Finding {
    /** The member keeps its earlier result. */
    NOTHING,
    /** An independent majority, or every voter, has the member's hash. */
    CONFIRMED,
    /** A majority has the member's hash if copies count, and no voter has reported another. */
    UNOPPOSED,
    DIFFERS,
    NO_MAJORITY
  }

  /** What happens to a snapshot that has arrived. */
  public enum Replacement {
    INSTALL,
    KEEP_FILES_FIRST,
    HOLD
  }

  /**
   * Judges one member. Missing reports alone never raise an alarm.
   *
   * @param votes the reports of the voters so far
   * @param alarm the finding that raised the member's alarm, or {@code NOTHING}
   * @param peerHasAlarm whether a peer reports that no majority agrees
   * @param isOverdue whether the time for further reports has passed
   */
  public static Finding judge(
      Vote own,
      Collection<Vote> votes,
      int voters,
      Finding alarm,
      boolean peerHasAlarm,
      boolean isOverdue) {
    int quorum = Membership.quorumOf(voters);
    for (Vote vote : votes) {
      List<Vote> equal = votes.stream().filter(other -> other.hash == vote.hash).toList();
      long independent = equal.stream().filter(other -> !other.isCopy).count();
      if (independent >= quorum || equal.size() == voters) { // S1
        return vote.hash == own.hash ? Finding.CONFIRMED : Finding.DIFFERS;
      }
      if (alarm == Finding.DIFFERS && equal.size() >= quorum && vote.hash != own.hash) {
        return Finding.DIFFERS; // S1: an independent majority has decided that before
      }
    }
    if (votes.stream().allMatch(vote -> vote.hash == own.hash)) { // S3
      if (own.isCopy && peerHasAlarm && alarm == Finding.NOTHING) {
        return Finding.NO_MAJORITY;
      }
      boolean isClear = alarm == Finding.NOTHING || (alarm == Finding.DIFFERS && own.isCopy);
      return isClear && votes.size() >= quorum ? Finding.UNOPPOSED : Finding.NOTHING;
    }
    boolean isOver = isOverdue || votes.size() == voters; // S2
    return isOver && alarm != Finding.DIFFERS ? Finding.NO_MAJORITY : Finding.NOTHING;
  }

  /** Decides about a snapshot that the member needs to catch up (S4). */
  public static Replacement replacement(Finding alarm, boolean isEmpty, boolean peerHasAlarm) {
    if (isEmpty || alarm == Finding.DIFFERS) {
      return Replacement.INSTALL;
    }
    if (alarm == Finding.NO_MAJORITY) {
      return peerHasAlarm ? Replacement.HOLD : Replacement.KEEP_FILES_FIRST;
    }
    return peerHasAlarm ? Replacement.KEEP_FILES_FIRST : Replacement.INSTALL;
  }
}
