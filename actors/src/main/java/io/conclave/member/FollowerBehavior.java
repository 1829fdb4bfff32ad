package io.conclave.member;

import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.Heartbeat;
import io.conclave.raft.core.Role;

/**
 * The member actor as a follower, which is the role that it starts in. A follower has no child
 * actors and sends directly to its peers. It measures the rate of entries from the leader.
 */
final class FollowerBehavior extends RoleBehavior {
  FollowerBehavior(RaftMember member) {
    super(member);
  }

  @Override
  boolean covers(Role role) {
    return role == Role.FOLLOWER;
  }

  @Override
  void stepped(Input input, RaftCore core) {
    if (input instanceof Input.PeerMessage(MemberId leader, AppendEntries append)
        && !append.entries().isEmpty()) {
      member.published().replication().received(append, member.nanos());
    } else if (input instanceof Input.PeerMessage peer && peer.message() instanceof Heartbeat) {
      member.published().replication().heartbeatReceived();
    }
  }
}
