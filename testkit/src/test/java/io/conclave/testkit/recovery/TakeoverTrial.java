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
    if (leaders().isEmpty() && lacksQuorumForNow()) {
      plan.forced().forEach(history.cluster::start);
      history.run(2 * STEP_SECONDS);
    }
    List<MemberRun> leaders = leaders();
    require(leaders.size() == 1, "%d sides serve", leaders.size());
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

  /** Whether the side that must continue has lost one of its two voters. */
  private boolean lacksQuorumForNow() {
    return plan.aftermath() == Aftermath.LOSE_FORCED
        && plan.learners() == 2
        && (!plan.firstSiteHasQuorum()
            || plan.firstSite() == FirstSite.RETURNS_LATER
            || (!forcedWriters().isEmpty() && !plan.writers().contains(FIRST_SITE)));
  }

  private List<Integer> forcedWriters() {
    return plan.writers().stream().filter(side -> side != FIRST_SITE).toList();
  }

  private List<Integer> allowedWinners() {
    boolean firstSiteWrote = plan.writers().contains(FIRST_SITE);
    List<Integer> allowed = new ArrayList<>(forcedWriters());
    if (allowed.isEmpty() && !firstSiteWrote) {
      allowed.addAll(plan.forced());
    }
    boolean isForcedSideUnfit =
        plan.firstSite() == FirstSite.REMOVES_FORCED
            || (plan.aftermath() == Aftermath.LOSE_FORCED && plan.learners() == 2);
    if (forcedWriters().isEmpty()
        ? firstSiteWrote || isForcedSideUnfit
        : firstSiteWrote && isForcedSideUnfit) {
      allowed.add(FIRST_SITE);
    }
    return allowed;
  }

  private void requireNoFutureRevision(int winner, KeySpace tree) {
    history.seenIndexes.forEach(
        (side, seen) ->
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
    List<String> missing =
        plan.writers().stream()
            .map(TakeoverHistory::keyOf)
            .filter(key -> !Volume.has(leader.tree(), key))
            .toList();
    require(
        missing.size() == plan.writers().size() - (plan.writers().contains(winner) ? 1 : 0),
        "the cluster lacks %s",
        missing);
    boolean reports = leader.loop.waits().contains(Wait.OVERRULED_PEER);
    require(reports || missing.isEmpty(), "%s is neither served nor reported", missing);
    require(!reports || !missing.isEmpty(), "a conflict is reported without a loss");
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
        .filter(
            place ->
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
