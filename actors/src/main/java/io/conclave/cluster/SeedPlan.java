package io.conclave.cluster;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.member.peer.PeerAddress;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Derives Pekko Cluster's seed nodes from Raft's state. Only the first seed may form a cluster, and
 * that is the leader: it joins any member that responds, and otherwise starts alone. All other
 * members use the leader and their reachable peers, because the leader may have been downed. So
 * only members that Raft is in contact with are used: a member of another cluster may by now run at
 * the address of one that is gone.
 *
 * @param view this member's view of Raft
 * @param members the members of the applied configuration
 * @param active the peers that recently responded to this member as leader, or, on a follower, the
 *     peers that it reaches
 */
record SeedPlan(MemberView view, List<ClusterMember> members, Set<MemberId> active) {
  static SeedPlan of(Publications raft) {
    MemberView view = raft.view().get();
    return new SeedPlan(
        view,
        raft.tree().get().members(),
        view.isLeader()
            ? raft.progress().get().stream()
                .filter(PeerProgress::active)
                .map(PeerProgress::peer)
                .collect(Collectors.toSet())
            : raft.reachable().get());
  }

  /** Returns the seeds as {@code host:port}; empty while there is no suitable one. */
  List<String> seeds(String ownAddress) {
    if (view.leader().equals(view.self())) {
      return seedsOfLeader(ownAddress);
    }
    List<String> leader = address(view.leader());
    return leader.isEmpty()
        ? List.of()
        : Stream.concat(leader.stream(), activePeers().stream()).distinct().toList();
  }

  /**
   * Returns the leader's own address, then those of its active peers. A leader of several members
   * gets no seeds until a peer is active; without one it will not lead for long.
   */
  private List<String> seedsOfLeader(String ownAddress) {
    List<String> others = activePeers();
    boolean isAlone = members.size() == 1;
    return isAlone || !others.isEmpty()
        ? Stream.concat(Stream.of(ownAddress), others.stream()).toList()
        : List.of();
  }

  private List<String> activePeers() {
    return members.stream()
        .map(ClusterMember::id)
        .filter(id -> active.contains(id) && !id.equals(view.self()))
        .flatMap(id -> address(id).stream())
        .toList();
  }

  private List<String> address(MemberId id) {
    return members.stream()
        .filter(member -> member.id().equals(id))
        .flatMap(member -> member.peerUrls().stream().sorted().limit(1))
        .map(PeerAddress::ofUrl)
        .flatMap(Optional::stream)
        .toList();
  }
}
