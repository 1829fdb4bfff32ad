package io.conclave.cluster;

import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides which nodes of Pekko Cluster this member downs. A node is one process of a member.
 *
 * <p>Pekko admits a restarted member only after it has removed the old incarnation, and it removes
 * a node only when every unreachable node is down. A node that was downed while its process runs
 * cannot join again before a restart. So the nodes of current members are downed only while they
 * keep a restarted member out.
 *
 * @param leader Raft's leader; {@link MemberId#NONE} if none is known
 * @param members the members in Raft's configuration
 * @param reachable the members that Raft is in contact with
 * @param nodes the nodes of Pekko Cluster, including this process
 * @param sinceLastDowning the time since the set of downed nodes last changed
 */
record DowningPlan(
    MemberId self,
    MemberId leader,
    Set<MemberId> members,
    Set<MemberId> reachable,
    List<Node> nodes,
    Duration sinceLastDowning) {
  /** How long a node must be unreachable before it is downed for the sake of another. */
  static final Duration GRACE = Duration.ofSeconds(10);

  /**
   * A node as Pekko Cluster sees it.
   *
   * @param member {@link MemberId#NONE} if its roles name no member
   * @param unreachableFor zero while the node is reachable
   */
  record Node(String address, MemberId member, boolean isDown, Duration unreachableFor) {
    boolean isUnreachable() {
      return unreachableFor.isPositive();
    }
  }

  /** Returns the nodes to down now. */
  List<Node> nodesToDown() {
    if (!isResponsible()) {
      return List.of();
    }
    List<Node> unreachable =
        nodes.stream().filter(node -> node.isUnreachable() && !node.isDown()).toList();
    return Stream.concat(unreachable.stream().filter(this::isObsolete), obstacles(unreachable))
        .distinct()
        .toList();
  }

  /**
   * The leader is responsible. A leader that has restarted or was downed is outside Pekko Cluster
   * and cannot down any node, so its followers do it. Without a leader, this member may be in a
   * minority.
   */
  private boolean isResponsible() {
    return leader.equals(self) || (!leader.isNone() && !hasLiveNode(leader));
  }

  /** Whether the node belongs to a removed member, or to one that now runs at another address. */
  private boolean isObsolete(Node node) {
    return !members.contains(node.member()) || hasLiveNode(node.member());
  }

  /**
   * Returns the nodes that keep a restarted member out. Those that Raft cannot reach either go
   * first, because their reports may be the only reason why the others count as unreachable. Pekko
   * withdraws those reports only when it has removed the downed nodes, so the others get a new
   * grace period.
   */
  private Stream<Node> obstacles(List<Node> unreachable) {
    if (members.stream().noneMatch(this::waitsForAdmission)) {
      return Stream.empty();
    }
    List<Node> silent =
        unreachable.stream().filter(node -> !reachable.contains(node.member())).toList();
    return (silent.isEmpty() && sinceLastDowning.compareTo(GRACE) >= 0 ? unreachable : silent)
        .stream()
            .filter(node -> !node.member().equals(self))
            .filter(node -> node.unreachableFor().compareTo(GRACE) >= 0);
  }

  /** Pekko itself downs an old incarnation when a new one at the same address asks to join. */
  private boolean waitsForAdmission(MemberId member) {
    return reachable.contains(member)
        && !hasLiveNode(member)
        && nodes.stream().anyMatch(node -> node.member().equals(member) && node.isDown());
  }

  private boolean hasLiveNode(MemberId member) {
    return nodes.stream()
        .anyMatch(node -> node.member().equals(member) && !node.isDown() && !node.isUnreachable());
  }
}
