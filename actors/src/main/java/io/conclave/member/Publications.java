package io.conclave.member;

import io.conclave.keyspace.Published;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.loop.ClusterNow;
import io.conclave.member.loop.FitnessTable;
import io.conclave.member.loop.Obstacle;
import io.conclave.member.loop.QuorumRoom;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.PeerProgress;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stall;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The state that the Raft subtree publishes for readers in the same process. These values outlive
 * its restarts, and none of them ever goes back to an older state.
 *
 * @param tree the newest applied tree
 * @param view this member's view of itself and its cluster
 * @param lastEntry the end of this member's log, which may not be committed
 * @param now cluster time
 * @param progress the replication progress of each peer while this member leads, otherwise empty.
 *     Updated once per heartbeat interval
 * @param reachable the members that sent messages within the last seconds, and this one
 * @param silent the members that have sent nothing for several seconds. A member that this one has
 *     only just learned of is neither reachable nor silent
 * @param fitness the condition and the links of each member, and which members are stuck
 * @param ownAlarms the alarms that the subtree is to report; its owner measures and sets them
 * @param peerAlarms the latest report of each peer that has sent one lately
 * @param agreement the result of the latest comparison with the other members
 * @param stall why this member makes no progress, if one of its disks is the cause
 * @param obstacle why this member cannot serve, although others may
 * @param quorumRoom whether a quorum has room on its disks
 * @param waits the states in which this member waits for an operator or a peer; thread-safe
 * @param conflicts the open and settled conflicts with other data directories
 * @param unwrittenSinceMillis the time of the last forced start while no client has written since,
 *     and otherwise 0
 * @param awaitsPromotion whether this member has been added, and has not caught up because it has
 *     no vote yet
 * @param replication replication statistics
 * @param caughtUp completes once the tree holds everything that was known to be committed when the
 *     member started, or when it was added if it joins; before that, the tree lacks acknowledged
 *     writes. A joining member must also have its vote, unless it is a standby
 * @param founded completes once the member has caught up and, in a new cluster, a quorum of the
 *     founders has started; before that the v3 API cannot be served
 */
public record Publications(
    Published<KeySpace> tree,
    Published<MemberView> view,
    Published<LogPosition> lastEntry,
    Published<ClusterNow> now,
    Published<List<PeerProgress>> progress,
    Published<NavigableSet<MemberId>> reachable,
    Published<Set<MemberId>> silent,
    Published<FitnessTable> fitness,
    Published<Optional<AlarmReport>> ownAlarms,
    Published<Map<MemberId, AlarmReport>> peerAlarms,
    Published<Agreement> agreement,
    Published<Optional<Stall>> stall,
    Published<Optional<Obstacle>> obstacle,
    Published<QuorumRoom> quorumRoom,
    Set<Wait> waits,
    Published<List<Conflict>> conflicts,
    Published<Long> unwrittenSinceMillis,
    Published<Boolean> awaitsPromotion,
    ReplicationStats replication,
    CompletableFuture<Void> caughtUp,
    CompletableFuture<Void> founded) {

  /** Returns the initial values for a member that has not started. */
  public static Publications ofStarting(MemberId self, long clusterId, KeySpace empty) {
    MemberView view =
        new MemberView(self, clusterId, Role.FOLLOWER, 0, MemberId.NONE, 0, 0, 0, false);
    return new Publications(
        new Published<>(empty),
        new Published<>(view),
        new Published<>(LogPosition.ORIGIN),
        new Published<>(ClusterNow.UNKNOWN),
        new Published<>(List.of()),
        new Published<>(new TreeSet<>()),
        new Published<>(Set.of()),
        new Published<>(FitnessTable.EMPTY),
        new Published<>(Optional.empty()),
        new Published<>(Map.of()),
        new Published<>(Agreement.UNCHECKED),
        new Published<>(Optional.empty()),
        new Published<>(Optional.empty()),
        new Published<>(QuorumRoom.UNDECIDED),
        ConcurrentHashMap.newKeySet(),
        new Published<>(List.of()),
        new Published<>(0L),
        new Published<>(false),
        new ReplicationStats(),
        new CompletableFuture<>(),
        new CompletableFuture<>());
  }

  /**
   * Returns the obstacle that makes this member unhealthy at this moment. Unlike {@link #obstacle},
   * it does not wait for an election, and it ends with the commit that disproves it instead of the
   * next tick. It leaves out a lag, which a linearizable read measures more exactly.
   */
  public Optional<Obstacle> presentObstacle() {
    return obstacle.get().filter(Obstacle.DISK_FULL::equals).or(this::standstill);
  }

  private Optional<Obstacle> standstill() {
    MemberView now = view.get();
    if (!now.hasLeader()) {
      return Optional.of(Obstacle.NO_LEADER);
    }
    return fitness.get().standstill(now.self(), now.leader(), now.commitIndex());
  }

  /** Whether this member has a leader that brings it new writes. */
  public boolean hasWorkingLeader() {
    return standstill().isEmpty();
  }
}
