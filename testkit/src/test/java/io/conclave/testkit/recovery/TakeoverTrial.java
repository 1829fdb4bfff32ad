package io.conclave.testkit.recovery;

import static io.conclave.base.Require.require;
import static io.conclave.testkit.recovery.SplitHistory.STEP_SECONDS;
import static io.conclave.testkit.recovery.TakeoverPlan.FIRST_SITE;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.Request;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.Role;
import io.conclave.testkit.recovery.TakeoverPlan.Aftermath;
import io.conclave.testkit.recovery.TakeoverPlan.FirstSite;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Lets the sides of a {@link TakeoverPlan} meet, and judges them as clients and an operator would.
 * It writes nothing until the sides have decided, because a write changes the decision.
 */
final class TakeoverTrial {
  private final TakeoverPlan plan;
  private final TakeoverHistory history;
  private final Machines machines;

  private TakeoverTrial(TakeoverPlan plan) {
    this.plan = plan;
    this.history = TakeoverHistory.play(plan);
    this.machines = history.machines;
  }

  static Optional<String> violation(TakeoverPlan plan) {
    try {
      new TakeoverTrial(plan).run();
      return Optional.empty();
    } catch (IllegalStateException | IllegalArgumentException broken) {
      return Optional.of(broken.getMessage() + ": " + plan);
    }
  }

  private void run() {
    Map<Integer, Integer> apart = Map.copyOf(machines.networks);
    meet();
    if (plan.aftermath().isStaggered()) {
      startOneByOne();
    } else if (lacksQuorumForNow() && isUndecided()) {
      requireUndecided();
      plan.forced().forEach(history.cluster::start);
      history.run(2 * STEP_SECONDS);
    } else if (lacksQuorumForNow() && leaders().isEmpty() && mayLackLeader()) {
      plan.forced().forEach(history.cluster::start);
      history.run(2 * STEP_SECONDS);
    }
    List<MemberRun> leaders = leaders();
    require(leaders.size() == 1, "%d sides serve", leaders.size());
    require(
        machines.running.values().stream()
            .noneMatch(member -> member.loop.waits().contains(Wait.TAKEOVER_UNDECIDED)),
        "the conflict is still reported as undecided");
    int winner = history.sideOf(leaders.getFirst());
    require(allowedWinners().contains(winner), "side %d serves", winner);
    requireNoFutureRevision(winner, leaders.getFirst().tree());

    // A side that has lost must not return when a supervisor restarts it in the next partition.
    machines.networks.putAll(apart);
    places()
        .filter(place -> plan.sideOf(place) != winner && machines.exits.containsKey(place))
        .forEach(history.cluster::start);
    history.run(STEP_SECONDS);
    require(
        leaders().stream().allMatch(leader -> history.sideOf(leader) == winner),
        "a side that has yielded serves again");
    machines.networks.clear();
    reunite(winner);
  }

  private void meet() {
    machines.networks.clear();
    if (plan.firstSite() != FirstSite.IS_LOST) {
      for (int place : plan.placesOf(FIRST_SITE)) {
        if (!machines.running.containsKey(place)) {
          history.cluster.start(place);
          history.run(plan.firstSite() == FirstSite.RETURNS_LATER ? STEP_SECONDS : 0);
        }
      }
    }
    history.run(2 * STEP_SECONDS);
  }

  private void startOneByOne() {
    int forced = plan.forced().getFirst();
    List<Integer> order = new ArrayList<>(plan.placesOf(forced));
    order.remove(Integer.valueOf(forced));
    order.add(plan.aftermath() == Aftermath.STAGGERED_START ? 0 : order.size(), forced);
    for (int place : order) {
      history.cluster.start(place);
      history.run(2 * STEP_SECONDS);
      if (place == order.getFirst() && isUndecided()) {
        requireUndecided();
      }
    }
  }

  /** Whether neither side may stop while the forced one lacks its quorum. */
  private boolean isUndecided() {
    return plan.writers().size() == 2 && plan.firstSite() != FirstSite.REMOVES_FORCED;
  }

  /** Both sides report the conflict, also after a restart of all members that have met. */
  private void requireUndecided() {
    List<Integer> writers =
        machines.running.keySet().stream()
            .filter(place ->
                machines.volumes.get(place).holds(TakeoverHistory.keyOf(plan.sideOf(place))))
            .toList();
    require(writers.stream().map(plan::sideOf).distinct().count() == 2, "a side has stopped");
    requireConflictAt(writers);
    for (int place : writers) {
      history.cluster.start(place);
      history.run(STEP_SECONDS);
    }
    requireConflictAt(writers);
  }

  private void requireConflictAt(List<Integer> places) {
    require(leaders().size() == 1, "the first site does not serve during the conflict");
    for (int place : places) {
      MemberRun member = machines.running.get(place);
      require(
          member != null
              && member
                  .loop
                  .waits()
                  .containsAll(List.of(Wait.TAKEOVER_UNDECIDED, Wait.OVERRULED_PEER)),
          "no conflict is reported by %s",
          describe(place));
    }
  }

  /** Whether the forced side has lost one of its two voters. */
  private boolean lacksQuorumForNow() {
    return plan.aftermath() == Aftermath.LOSE_FORCED && plan.learners() == 2;
  }

  private boolean mayLackLeader() {
    return !plan.firstSiteHasQuorum()
        || plan.firstSite() == FirstSite.RETURNS_LATER
        || (!forcedWriters().isEmpty() && !plan.writers().contains(FIRST_SITE));
  }

  private List<Integer> forcedWriters() {
    return plan.writers().stream().filter(side -> side != FIRST_SITE).toList();
  }

  private List<Integer> allowedWinners() {
    boolean firstSiteWrote = plan.writers().contains(FIRST_SITE);
    List<Integer> allowed = new ArrayList<>(forcedWriters());
    boolean servesEarlyWrite = plan.writesEarly() && plan.firstSite() != FirstSite.RETURNS_LATER;
    if (allowed.isEmpty() && !firstSiteWrote && !servesEarlyWrite) {
      allowed.addAll(plan.forced());
    }
    boolean isMutual = plan.firstSite() == FirstSite.REMOVES_FORCED;
    boolean hasOwnWrites = firstSiteWrote || plan.writesEarly();
    // After a crash, a side cannot show its only write until its quorum has committed it again.
    if (forcedWriters().isEmpty()
        ? hasOwnWrites || isMutual || lacksQuorumForNow() || plan.aftermath().isStaggered()
        : isMutual && (hasOwnWrites || plan.aftermath() == Aftermath.CRASH_AND_STAGGERED_START)) {
      allowed.add(FIRST_SITE);
    }
    return allowed;
  }

  private void requireNoFutureRevision(int winner, KeySpace tree) {
    history.seenIndexes.forEach((side, seen) ->
        require(
            side == winner || tree.index() >= seen,
            "a client of side %d waits for the future revision %d",
            side,
            seen));
  }

  /** All members come back. The operator only starts them, and gives up overruled writes. */
  private void reunite(int winner) {
    places().filter(place -> !machines.running.containsKey(place)).forEach(history.cluster::start);
    history.run(2 * STEP_SECONDS);
    require(leaders().size() == 1, "%d sides serve after the restarts", leaders().size());
    MemberRun leader = leaders().getFirst();
    require(Volume.has(leader.tree(), Oracle.LAST_WRITE), "the last shared write is lost");
    Map<String, Integer> sides = new TreeMap<>();
    plan.writers().forEach(side -> sides.put(TakeoverHistory.keyOf(side), side));
    if (plan.writesEarly()) {
      sides.put(TakeoverHistory.EARLY_WRITE, FIRST_SITE);
    }
    List<String> missing =
        sides.keySet().stream().filter(key -> !Volume.has(leader.tree(), key)).toList();
    require(
        missing.equals(sides.keySet().stream().filter(key -> sides.get(key) != winner).toList()),
        "the cluster lacks %s",
        missing);
    boolean reports = leader.loop.waits().contains(Wait.OVERRULED_PEER);
    require(reports || missing.isEmpty(), "%s is neither served nor reported", missing);
    // The end of a received snapshot counts as a write (ADR 18, limits).
    boolean mayBeHarmless =
        plan.aftermath().isStaggered()
            && plan.placesOf(FIRST_SITE).stream()
                .map(machines.volumes::get)
                .anyMatch(volume -> volume.hasCaughtUpBySnapshot && volume.pins.hasYielded());
    require(
        !reports || !missing.isEmpty() || mayBeHarmless, "a conflict is reported without a loss");
    leader.soon(loop -> loop.take(new Request.GiveUp(any -> true, settled -> {})));

    require(
        history.await(() -> expected().allMatch(place -> hasRole(place, winner))),
        "the places %s do not get their roles",
        expected().filter(place -> !hasRole(place, winner)).map(this::describe).toList());
    require(history.cluster.foundings == 0, "a cluster was founded beside data");
    require(
        machines.write("/probe").isPresent()
            && expected()
                .allMatch(place -> Volume.has(machines.running.get(place).tree(), "/probe")),
        "the members do not have one store");
    for (String key : missing) {
      require(
          Stream.concat(machines.volumes.stream(), history.cluster.setAside.stream())
              .anyMatch(volume -> volume.holds(key)),
          "the write %s was destroyed",
          key);
    }
  }

  /** A member that an operator has removed need not return. */
  private Stream<Integer> expected() {
    return places()
        .filter(place ->
            plan.firstSite() != FirstSite.REMOVES_FORCED || !plan.forced().contains(place));
  }

  private boolean hasRole(int place, int winner) {
    MemberRun member = machines.running.get(place);
    if (member == null || member.loop.core().leader().isNone() || !member.loop.isReady()) {
      return false;
    }
    boolean wasLearner = place >= plan.voters();
    boolean isStandby = winner < plan.voters() ? wasLearner : !wasLearner && plan.learners() > 1;
    return isStandby
        ? member.tree().membership().isStandby(member.volume.member)
        : member.tree().membership().isVoter(member.volume.member);
  }

  private String describe(int place) {
    MemberRun member = machines.running.get(place);
    return member == null
        ? "%d, which has stopped (%s)".formatted(place, machines.exits.get(place))
        : "%d, with %s and %s".formatted(place, member.loop.waits(), member.tree().membership());
  }

  /** Returns the leaders. One that has lost its quorum has stepped down by now. */
  private List<MemberRun> leaders() {
    return machines.running.values().stream()
        .filter(member -> member.loop.core().role() == Role.LEADER)
        .toList();
  }

  private Stream<Integer> places() {
    return IntStream.range(0, plan.size()).boxed();
  }
}
