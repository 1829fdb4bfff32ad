package io.conclave.cluster;

import io.conclave.member.Publications;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.List;

/**
 * Finds out whether other members' disks are full. A minority may fill up and fall behind. Members
 * that the quorum needs must not, because no delete could be committed then.
 */
public final class FullDisks {
  private FullDisks() {}

  /** Whether every quorum of running members includes a peer whose disk is full. */
  public static boolean blockQuorum(Publications raft, StatusBoard statuses) {
    Membership membership = raft.tree().get().membership();
    List<MemberId> running =
        membership.voters().stream().filter(id -> !raft.silent().get().contains(id)).toList();
    long full =
        running.stream()
            .filter(id -> !id.equals(statuses.self()))
            .filter(id -> raft.alarmsOf(id).diskFull())
            .count();
    return full > 0 && running.size() - full < membership.quorum();
  }
}
