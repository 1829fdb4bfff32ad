package io.conclave.member.recovery;

import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.raft.core.MemberId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Decides what a process with {@code --auto-join} does with a directory that its cluster may have
 * refused or removed. ADR 18 explains the rules.
 */
public final class RejoinRules {
  private RejoinRules() {}

  /**
   * The member whose files a data directory holds.
   *
   * @param objectors the peers whose refusals it has stored
   * @param hasServed whether it has served clients in this process
   * @param writes supplies its writes, if it has any. That takes long, because it reads the journal
   * @param isStandby supplies its role, which is in the journal too
   */
  public record Stored(
      long clusterId,
      MemberId id,
      List<String> peerUrls,
      Set<MemberId> objectors,
      boolean hasServed,
      Supplier<Optional<Conflict>> writes,
      BooleanSupplier isStandby) {
    /** Describes a voter. */
    public Stored(
        long clusterId,
        MemberId id,
        List<String> peerUrls,
        Set<MemberId> objectors,
        boolean hasServed,
        Supplier<Optional<Conflict>> writes) {
      this(clusterId, id, peerUrls, objectors, hasServed, writes, () -> false);
    }
  }

  /** The next step of a process whose member does not run. */
  public enum Step {
    /** It starts the member, because the peers may accept it. */
    RUN,
    AWAIT_LEADER,
    /** It waits until the leader has all its writes, or the operator has given them up. */
    AWAIT_SETTLEMENT,
    /** It sets the files aside, and joins like an empty member. */
    JOIN,
    /** The cluster does not expect this member. */
    LEAVE;

    /** Whether a working quorum refuses the member but expects it, so that a start is useless. */
    public boolean replacesStart() {
      return this == AWAIT_SETTLEMENT || this == JOIN;
    }
  }

  public static Step next(Stored self, Collection<JoinReport> reports) {
    if (self.hasServed() && self.objectors().isEmpty()) {
      return Step.LEAVE; // it has applied its own removal
    }
    List<Running> peers = JoinRules.running(reports);
    List<Running> leaders = peers.stream().filter(Running::leads).toList();
    if (leaders.isEmpty()) {
      if (reports.isEmpty() || reports.stream().anyMatch(JoinReport.Manual.class::isInstance)) {
        return Step.LEAVE; // no leader would admit it
      }
      return peers.stream().anyMatch(peer -> mayAccept(peer, self)) ? Step.RUN : Step.AWAIT_LEADER;
    }
    if (!leaders.stream().allMatch(leader -> refuses(leader, self))) {
      return Step.RUN;
    }
    if (!leaders.stream().allMatch(leader -> isExpected(self, leader, peers))) {
      return Step.LEAVE;
    }
    Optional<Conflict> writes = self.writes().get();
    return writes.isEmpty()
            || leaders.stream()
                .allMatch(
                    leader ->
                        hasSettled(leader, peers, writes.get())
                            || needsVote(leader, self, writes.get()))
        ? Step.JOIN
        : Step.AWAIT_SETTLEMENT;
  }

  /** An objector that has restarted may have another directory now, and need this vote. */
  private static boolean mayAccept(Running peer, Stored member) {
    return peer.has(member.id())
        && !peer.isBlocked()
        && peer.conflicts().stream()
            .noneMatch(known -> !known.isSettled() && known.member().equals(member.id()));
  }

  private static boolean refuses(Running leader, Stored member) {
    return hasRemoved(leader, member) || member.objectors().stream().anyMatch(leader::has);
  }

  private static boolean hasRemoved(Running peer, Stored member) {
    return peer.clusterId() == member.clusterId() && peer.removed().contains(member.id());
  }

  /** An operator who removes a serving member and adds its URL expects that process to be gone. */
  private static boolean isExpected(Stored member, Running leader, List<Running> peers) {
    boolean isSuperseded =
        member.hasServed()
            && hasRemoved(leader, member)
            && leader.members().stream()
                .anyMatch(entry -> JoinRules.isUnusedAt(entry, member.peerUrls()));
    return !isSuperseded
        && peers.stream()
            .filter(peer -> leader.has(peer.self()))
            .allMatch(peer -> peer.declares(member.peerUrls()));
  }

  /**
   * After the loss of a site, a standby often has a few more entries than the forced one. It joins
   * as soon as its writes are reported, because that site needs its voters. Its files are kept.
   */
  private static boolean needsVote(Running leader, Stored member, Conflict writes) {
    return hasRemoved(leader, member)
        && leader.members().stream().anyMatch(entry -> entry.peerUrls().equals(member.peerUrls()))
        && leader.conflicts().stream().anyMatch(known -> known.covers(writes))
        && member.isStandby().getAsBoolean();
  }

  /** Followers count too, because a leader of release 1.3.0 compares no writes. */
  private static boolean hasSettled(Running leader, List<Running> peers, Conflict writes) {
    return peers.stream()
        .filter(
            peer ->
                peer.equals(leader)
                    || (leader.conflicts().isEmpty()
                        && leader.has(peer.self())
                        && !peer.isBlocked()))
        .flatMap(peer -> peer.conflicts().stream())
        .anyMatch(known -> known.isSettled() && known.covers(writes));
  }
}
