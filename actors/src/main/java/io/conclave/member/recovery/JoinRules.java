package io.conclave.member.recovery;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.recovery.JoinReport.Empty;
import io.conclave.member.recovery.JoinReport.Manual;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.member.recovery.JoinReport.Unknown;
import io.conclave.member.recovery.JoinReport.Verdict;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides how a process with {@code --auto-join} starts on an empty directory. {@link Admissions}
 * decides for the members that already run. ADR 18 explains the rules.
 */
public final class JoinRules {
  private static final long LEAD_ENTRIES_MAX = 1000;

  private JoinRules() {}

  /** The next step of a process on an empty directory. */
  public sealed interface Step {
    /** It founds the cluster of its flags. */
    record Found() implements Step {}

    /** It starts as the learner {@code id} of {@code cluster}. */
    record Join(MemberId id, Running cluster) implements Step {}

    /** It joins as with {@code --initial-cluster-state existing}. */
    record JoinManually() implements Step {}

    /** It asks again under a new ticket, because the cluster has removed the current one. */
    record RenewTicket() implements Step {}

    /** It asks again. */
    record Hold(Wait state, String reason) implements Step {}
  }

  /**
   * Returns the next step of the process {@code self}.
   *
   * @param mayFound false with {@code --initial-cluster-state existing}
   * @param wasChallenged whether a member of a cluster has lately looked for this process
   * @param peers the report of every other initial member, and of the members that these list, by
   *     name
   */
  public static Step next(
      Empty self, boolean mayFound, boolean wasChallenged, Map<String, JoinReport> peers) {
    List<Running> running = running(peers.values());
    if (running.stream().anyMatch(peer -> peer.removed().contains(self.ticket()))) {
      return new Step.RenewTicket();
    }
    // A follower may lag, and show an entry as unused whose member has run since.
    Optional<Running> leader = running.stream().filter(Running::leads).findFirst();
    if (leader.isPresent()) {
      if (running.stream().anyMatch(peer -> leadsBeside(peer, leader.get()))) {
        // Each side may admit the ticket, and one of them is about to yield.
        return new Step.Hold(
            Wait.JOIN_NOT_ADMITTED, "several members lead, and have yet to decide which continues");
      }
      return leader.get().members().stream()
          .filter(entry -> isFor(entry, self))
          .<Step>map(entry -> new Step.Join(entry.id(), leader.get()))
          .findFirst()
          .orElseGet(() -> new Step.Hold(Wait.JOIN_NOT_ADMITTED, objections(self, peers)));
    }
    for (JoinReport report : peers.values()) {
      if (report instanceof Manual(List<ClusterMember> members)) {
        return members.stream().anyMatch(entry -> isUnusedAt(entry, self.peerUrls()))
            ? new Step.JoinManually()
            : new Step.Hold(Wait.JOIN_NOT_ADMITTED, objections(self, peers));
      }
    }
    List<String> obstacles = new ArrayList<>();
    peers.forEach((name, report) ->
        obstacle(self, report).ifPresent(text -> obstacles.add(name + " " + text)));
    if (running.stream().anyMatch(peer -> peer.plan().isEmpty())) {
      return new Step.Hold(Wait.JOIN_LACKS_LEADER, String.join("; ", obstacles));
    }
    if (!mayFound) {
      obstacles.add("--initial-cluster-state=existing forbids a new cluster");
    }
    if (wasChallenged && obstacles.isEmpty()) {
      obstacles.add("a cluster already knows this peer URL: add its members to --initial-cluster");
    }
    // They may know an earlier directory of this founder, and would then refuse its id for ever.
    if (obstacles.isEmpty() && running.size() >= Membership.quorumOf(peers.size() + 1)) {
      obstacles.add("a quorum has founded the cluster, and is electing a leader");
    }
    return obstacles.isEmpty()
        ? new Step.Found()
        : new Step.Hold(Wait.JOIN_LACKS_FOUNDERS, String.join("; ", obstacles));
  }

  private static boolean leadsBeside(Running peer, Running leader) {
    return peer.leads()
        && peer.clusterId() == leader.clusterId()
        && !peer.self().equals(leader.self());
  }

  /**
   * Whether a member may be forced while {@code peer} runs. A supervisor keeps the older copies of
   * volumes running, so they must not prevent the start from the newest. The standbys of a second
   * site may run too.
   */
  public static boolean mayForceBeside(JoinReport peer, Set<MemberId> ownObjectors) {
    return ownObjectors.isEmpty()
        && peer instanceof Running member
        && (member.isBlocked() || member.isOrphanedStandby());
  }

  /** Whether a peer may prevent a forced start only because it has yet to miss its leader. */
  public static boolean mayFollowLostLeader(Collection<JoinReport> peers) {
    List<Running> running = running(peers);
    return running.stream().noneMatch(Running::leads)
        && running.stream().anyMatch(peer -> !mayForceBeside(peer, Set.of()));
  }

  /**
   * Whether a standby is so far ahead that it should be forced instead. Standbys differ by the
   * entries that were under way, and a stopped member's note of its commit index is a second old.
   */
  public static boolean isBetterToForce(Running peer, long ownCommitIndex) {
    return peer.isOrphanedStandby() && peer.commitIndex() - ownCommitIndex > LEAD_ENTRIES_MAX;
  }

  /**
   * Whether {@code process} may start under the id of {@code entry}. An operator's entry needs no
   * verdict, as it needs none without {@code --auto-join}.
   */
  private static boolean isFor(ClusterMember entry, Empty process) {
    return entry.id().equals(process.ticket()) || isUnusedAt(entry, process.peerUrls());
  }

  /** Only the entries of {@code member add} lack a name, and they get one before they may vote. */
  static boolean isUnusedAt(ClusterMember entry, List<String> peerUrls) {
    return entry.name().isEmpty()
        && entry.clientUrls().isEmpty()
        && entry.peerUrls().equals(peerUrls);
  }

  private static Optional<String> obstacle(Empty self, JoinReport report) {
    Optional<String> otherPlan =
        Optional.of("has another --initial-cluster, --initial-cluster-token or --restore-from");
    return switch (report) {
      case Empty peer -> peer.plan().equals(self.plan()) ? Optional.empty() : otherPlan;
      case Running peer when !peer.plan().isEmpty() ->
          peer.plan().equals(self.plan()) ? Optional.empty() : otherPlan;
      case Unknown(String reason) -> Optional.of("does not respond (" + reason + ")");
      default -> Optional.of("has data, but its cluster has no leader");
    };
  }

  private static String objections(Empty self, Map<String, JoinReport> peers) {
    List<String> found = new ArrayList<>();
    peers.forEach((name, report) -> {
      if (report instanceof Manual) {
        found.add(name + " runs without --auto-join");
      } else if (report instanceof Running peer) {
        String objection =
            peer.verdictOn(self.ticket())
                .map(Verdict::objection)
                .orElseGet(() -> whyUnseen(self, peer));
        if (!objection.isEmpty()) {
          found.add(name + " says: " + objection);
        }
      }
    });
    return found.isEmpty() ? "the leader has yet to change the members" : String.join("; ", found);
  }

  private static String whyUnseen(Empty self, Running peer) {
    return peer.members().stream().anyMatch(entry -> entry.peerUrls().equals(self.peerUrls()))
        ? "the earlier member has responded in the last seconds, or its peer URL does not lead to"
            + " this process"
        : "this peer URL is not in my --initial-cluster, or does not lead to this process";
  }

  static List<Running> running(Collection<JoinReport> reports) {
    return reports.stream().filter(Running.class::isInstance).map(Running.class::cast).toList();
  }
}
