package io.conclave.member;

import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Role;

/**
 * A member's view of itself and its cluster, published for readers in the same process.
 *
 * @param leader {@link MemberId#NONE} if none is known
 * @param leaderSinceMillis Unix time at which this leader became known, 0 if none ever was
 * @param appliedIndex index of the newest entry applied to the published tree
 * @param ready whether the member has published its attributes and awaits no promotion, and the
 *     cluster version is set
 */
public record MemberView(
    MemberId self,
    long clusterId,
    Role role,
    long term,
    MemberId leader,
    long leaderSinceMillis,
    long commitIndex,
    long appliedIndex,
    boolean ready) {

  /** The role as {@code /v2/stats/self} names it. */
  public String state() {
    return switch (role) {
      case FOLLOWER -> "StateFollower";
      case PRE_CANDIDATE, CANDIDATE -> "StateCandidate";
      case LEADER -> "StateLeader";
    };
  }

  public boolean hasLeader() {
    return !leader.isNone();
  }

  public boolean isLeader() {
    return leader.equals(self) && role == Role.LEADER;
  }
}
