package io.conclave.member.loop;

import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.Fitness.Condition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One member's current knowledge of the fitness of all members.
 *
 * @param reports the current reports, including its own
 * @param stuck the members with which its leader makes no progress
 * @param isLeftBehind whether it is stuck itself, and gets no new writes
 */
public record FitnessTable(
    Map<MemberId, Fitness> reports, Set<MemberId> stuck, boolean isLeftBehind) {
  public static final FitnessTable EMPTY = new FitnessTable(Map.of(), Set.of(), false);

  public Optional<Fitness> of(MemberId member) {
    return Optional.ofNullable(reports.get(member));
  }

  /** Returns the condition of a member. One that reports none counts as usable. */
  public Condition conditionOf(MemberId member) {
    return of(member).map(Fitness::condition).orElse(Condition.USABLE);
  }

  /** Returns a member's view of its links, which is empty if it has not reported them. */
  public Map<MemberId, Fitness.Link> linksOf(MemberId member) {
    return of(member).map(Fitness::links).orElse(Map.of());
  }

  /** Returns why this member cannot advance although it has a leader. */
  public Optional<String> standstill(Membership membership) {
    if (isLeftBehind) {
      return Optional.of(
          "the leader makes no progress with this member: check its disk, the network and its MTU");
    }
    return lacksQuorum(membership)
        ? Optional.of(
            "no quorum stores the leader's entries: check the disks, the network and its MTU")
        : Optional.empty();
  }

  /** Full disks have their own alarm, and must not keep clients from reading. */
  boolean lacksQuorum(Membership membership) {
    return !stuck.isEmpty()
        && membership.voters().stream()
                .filter(voter -> !stuck.contains(voter) || conditionOf(voter) == Condition.FULL)
                .count()
            < membership.quorum();
  }
}
