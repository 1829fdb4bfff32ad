package io.conclave.member.recovery;

import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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
   * @param hasYielded whether one of these refusals is a removal, after which it never votes again
   * @param hasServed whether it has served clients in this process
   * @param writes supplies its writes, if it has any. That takes long, because it reads the journal
   * @param log supplies the other facts of the journal
   */
  public record Stored(
      long clusterId,
      MemberId id,
      List<String> peerUrls,
      Set<MemberId> objectors,
      boolean hasYielded,
      boolean hasServed,
      Supplier<Optional<Conflict>> writes,
      Supplier<Log> log) {}

  /**
   * What a member's log says about it.
   *
   * @param last the last configuration
   * @param isListed whether the log has reached the entry that added the member
   * @param writeMillis the time of the newest write
   */
  public record Log(Membership last, boolean isListed, boolean isStandby, long writeMillis) {
    public static final Log OF_VOTER = new Log(Membership.EMPTY, true, false, 0);

    public static Log of(Membership last, MemberId self, long writeMillis) {
      return new Log(last, last.member(self).isPresent(), last.isStandby(self), writeMillis);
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
    if (!leaders.stream().allMatch(leader -> refuses(leader, self) && !mayRevoke(leader, self))) {
      return Step.RUN;
    }
    if (!leaders.stream().allMatch(leader -> isExpected(self, leader, peers))) {
      return Step.LEAVE;
    }
    Optional<Conflict> writes = self.writes().get();
    return writes.isEmpty()
            || leaders.stream()
                .allMatch(leader ->
                    hasSettled(leader, writes.get()) || needsVote(leader, self, writes.get()))
        ? Step.JOIN
        : Step.AWAIT_SETTLEMENT;
  }

  /**
   * Returns the leader whose removal a waiting member must store, so that it never votes again. The
   * waiting voters of a lost site could otherwise restart as a quorum, and serve their old data
   * while the side that has continued is out of reach or lacks its own quorum.
   */
  public static Optional<MemberId> removerToStore(Stored self, Collection<JoinReport> reports) {
    if (self.hasYielded() || next(self, reports) != Step.AWAIT_SETTLEMENT) {
      return Optional.empty();
    }
    return JoinRules.running(reports).stream()
        .filter(peer -> peer.leads() && hasRemoved(peer, self) && hasTakenOver(peer, self))
        .map(Running::self)
        .findFirst();
  }

  /**
   * Only a forced start removes a quorum. It is not final if it is unwritten, or if the member's
   * side has removed the other one too.
   */
  private static boolean hasTakenOver(Running leader, Stored member) {
    Membership own = member.log().get().last();
    return own.voters().stream().filter(leader.removed()::contains).count() >= own.quorum()
        && leader.unwrittenSinceMillis() == 0
        && leader.members().stream().noneMatch(entry -> own.isRemoved(entry.id()));
  }

  /** An objector that has restarted may have another directory now, and need this vote. */
  private static boolean mayAccept(Running peer, Stored member) {
    return peer.has(member.id())
        && !peer.isBlocked()
        && peer.conflicts().stream()
            .noneMatch(known -> !known.isSettled() && known.member().equals(member.id()));
  }

  /** A voter that has written since a takeover without writes may still find its quorum. */
  private static boolean mayRevoke(Running leader, Stored member) {
    return member.objectors().isEmpty()
        && leader.unwrittenSinceMillis() > 0
        && !member.log().get().isStandby()
        && TakeoverRules.isAfterTakeover(
            member.log().get().writeMillis(), leader.unwrittenSinceMillis());
  }

  private static boolean refuses(Running leader, Stored member) {
    return hasRemoved(leader, member)
        || member.objectors().stream().anyMatch(leader::has)
        || (leader.clusterId() == member.clusterId() && waitsForGoneSide(leader, member));
  }

  /**
   * A side that has yielded leaves members behind that cannot continue: those that it has refused,
   * its own, and those that it has just admitted.
   */
  private static boolean waitsForGoneSide(Running leader, Stored member) {
    return member.hasYielded() || (!leader.has(member.id()) && !member.log().get().isListed());
  }

  /**
   * Whether the side that has admitted a joining member has yielded, so that its log never arrives.
   */
  public static boolean isAbandoned(
      long clusterId, MemberId joiner, Collection<JoinReport> reports) {
    List<Running> leaders = JoinRules.running(reports).stream().filter(Running::leads).toList();
    return !leaders.isEmpty()
        && leaders.stream()
            .allMatch(leader -> leader.clusterId() == clusterId && !leader.has(joiner));
  }

  private static boolean hasRemoved(Running peer, Stored member) {
    return peer.hasRemoved(member.clusterId(), member.id());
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
        && member.log().get().isStandby();
  }

  private static boolean hasSettled(Running leader, Conflict writes) {
    return leader.conflicts().stream().anyMatch(known -> known.isSettled() && known.covers(writes));
  }
}
