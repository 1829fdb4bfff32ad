package io.conclave.raft;

import io.conclave.keyspace.Published;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import io.conclave.raft.core.Role;
import io.conclave.raft.member.ClusterNow;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * What the Raft subtree publishes for readers in the same process. They outlive its restarts, and
 * none of them ever goes back to an older state.
 *
 * @param tree the newest applied one
 * @param view of this member and its cluster
 * @param now cluster time
 * @param progress how far this member has brought each of the others while it leads; empty
 *     otherwise. Replaced once in a heartbeat interval
 * @param reachable the members that this one has heard of within the last seconds, itself included
 * @param replication counts of what goes between members
 * @param caughtUp done once the tree holds all that was known to be committed when the member
 *     started, or was added if it joins; before that it lacks what clients were promised to find
 * @param founded done once the member has caught up and, in a new cluster, a quorum of the founders
 *     has started; before that the v3 API cannot be served
 */
public record Publications(
    Published<KeySpace> tree,
    Published<MemberView> view,
    Published<ClusterNow> now,
    Published<List<PeerProgress>> progress,
    Published<NavigableSet<MemberId>> reachable,
    ReplicationStats replication,
    CompletableFuture<Void> caughtUp,
    CompletableFuture<Void> founded) {

  /** Of a member that has not started. */
  public static Publications ofStarting(MemberId self, long clusterId, KeySpace empty) {
    MemberView view =
        new MemberView(self, clusterId, Role.FOLLOWER, 0, MemberId.NONE, 0, 0, 0, false);
    return new Publications(
        new Published<>(empty),
        new Published<>(view),
        new Published<>(ClusterNow.UNKNOWN),
        new Published<>(List.of()),
        new Published<>(new TreeSet<>()),
        new ReplicationStats(),
        new CompletableFuture<>(),
        new CompletableFuture<>());
  }
}
