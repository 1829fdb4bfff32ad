package io.conclave.member.loop;

import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.CompactionPolicy.Due;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerMessage.CompactionNeed;
import io.conclave.raft.core.MemberId;
import java.util.Optional;

/**
 * Decides how far this member compacts the history, from its policy, its free disk space and the
 * needs of a quorum. It also tells the other members what it needs.
 */
final class MemberCompactions {
  private final CompactionPolicy policy;
  private final CompactionQuorum quorum;
  private final MemberPort port;

  MemberCompactions(CompactionPolicy policy, CompactionQuorum quorum, MemberPort port) {
    this.policy = policy;
    this.quorum = quorum;
    this.port = port;
  }

  /** Returns the compaction that the caller must propose now, and reports it to the port. */
  Optional<Due> next(KeySpace tree, boolean leads, long clusterTime, long nowNanos) {
    Optional<Due> due = policy.due(tree, leads, clusterTime, port.diskSpareBytes());
    if (due.isEmpty()) {
      return due;
    }
    Optional<Due> allowed = quorum.allowed(due.get(), tree, policy.endangersHeap(tree), nowNanos);
    allowed.ifPresentOrElse(port::compacting, () -> port.compactionWithheld(due.get()));
    return allowed;
  }

  void received(MemberId from, CompactionNeed need, KeySpace tree, long nowNanos) {
    quorum.received(from, need, () -> ownNeed(tree), nowNanos);
  }

  private long ownNeed(KeySpace tree) {
    return port.diskHasSpace()
        ? policy.due(tree, false, 0, port.diskSpareBytes()).map(Due::revision).orElse(0L)
        : CompactionQuorum.EVERYTHING;
  }
}
