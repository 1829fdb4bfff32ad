package io.conclave.testkit.recovery;

import static io.conclave.base.Require.require;
import static io.conclave.testkit.recovery.SplitHistory.STEP_SECONDS;

import io.conclave.testkit.recovery.Split.Skew;
import io.conclave.testkit.recovery.Split.Story;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Lets the sides of a {@link Split} meet, and judges them as clients and an operator would. It
 * knows what the operator decided and which writes were acknowledged, but nothing about refusals.
 */
final class SplitTrial {
  private static final int SUPERVISED_STEPS_MAX = 12;

  private final Split plan;
  private final Machines machines;
  private final Optional<JoiningMachines> autoJoin;

  /** The places that have acknowledged a write during the partition. */
  private final Set<Integer> wrote = new TreeSet<>();

  private int probes;

  /** Who must serve after the sides have met. */
  private enum Outcome {
    FIRST,
    MAJORITY,
    ALL,
    ONE_SIDE,
    /** Nobody serves, and the first member waits for the operator. */
    FIRST_WAITS,
    /** Both sides have writes, whose order the clocks do not show. */
    AT_MOST_ONE_SIDE
  }

  private SplitTrial(Split plan) {
    this.plan = plan;
    this.machines = SplitHistory.play(plan);
    this.autoJoin =
        plan.joinsAutomatically() ? Optional.of(new JoiningMachines(machines)) : Optional.empty();
  }

  static Optional<String> violation(Split plan) {
    try {
      new SplitTrial(plan).run();
      return Optional.empty();
    } catch (IllegalStateException | IllegalArgumentException broken) {
      return Optional.of(broken.getMessage() + ": " + plan);
    }
  }

  private void run() {
    runApart();
    machines.cutOff.clear();
    machines.misdirected.clear();
    startStopped();
    judge(serving());

    // The side that has lost must not return when a supervisor restarts it in the next partition.
    List<Integer> stopped = List.copyOf(machines.exits.keySet());
    machines.cutOff.add(0);
    startStopped();
    require(Collections.disjoint(stopped, serving()), "a stopped side serves again");
    machines.cutOff.clear();

    autoJoin.ifPresent(this::reunite);
    List<Volume> files = new ArrayList<>(machines.volumes);
    autoJoin.ifPresent(cluster -> files.addAll(cluster.setAside));
    Stream.concat(Stream.of(Oracle.LAST_WRITE), wrote.stream().map(SplitTrial::keyOf))
        .forEach(
            key ->
                require(
                    files.stream().anyMatch(volume -> volume.holds(key)),
                    "the write %s was destroyed",
                    key));
  }

  private void runApart() {
    if (plan.isMisdirected()) {
      machines.misdirected.put(0, 1);
    }
    startStopped();
    for (int place : List.of(0, 1)) {
      MemberRun member = machines.running.get(place);
      if (plan.writers().has(place) && member != null && member.writes(keyOf(place))) {
        wrote.add(place);
      }
    }
    places().filter(plan.restarted()::has).forEach(machines::kill);
    startStopped();
  }

  /** An operator's decision stands. A repeated command line or an old volume is no decision. */
  private Outcome expected() {
    boolean majorityWrote = wrote.contains(1);
    boolean majorityRestarted = plan.restarted().has(1);
    return switch (plan.story()) {
      case LOST_MAJORITY, FORCED_AGAIN -> Outcome.FIRST;
      case RESTORED_WITH_NEW_TOKEN, RESTORED_BY_COMMAND, FORCED_VOLUME_RETURNS, BOTH_FLAGS_STAY ->
          Outcome.MAJORITY;
      case FORCE_FLAG_STAYS -> Outcome.ALL;
      case REPLACED_VOLUMES_RETURN, VOLUME_SNAPSHOTS -> Outcome.FIRST_WAITS;
      case FORCED_IN_PARTITION -> {
        if (!majorityWrote || wrote.contains(0)) {
          yield Outcome.FIRST;
        }
        yield majorityRestarted ? Outcome.ONE_SIDE : Outcome.MAJORITY;
      }
      case OLD_COPIES,
          RESTORE_FLAG_STAYS,
          RESTORE_FLAG_STAYS_AFTER_REPLACEMENTS,
          RESTORE_FLAG_STAYS_WITH_NEWER_FILE -> {
        if (!majorityWrote) {
          yield Outcome.FIRST_WAITS;
        }
        boolean clocksMislead =
            plan.skew() == Skew.MAJORITY_BEHIND || plan.skew() == Skew.EARLIER_AHEAD;
        yield majorityRestarted && clocksMislead ? Outcome.AT_MOST_ONE_SIDE : Outcome.MAJORITY;
      }
    };
  }

  private void judge(List<Integer> serving) {
    boolean isRight =
        switch (expected()) {
          case FIRST -> serving.equals(List.of(0));
          case MAJORITY -> serving.equals(places().skip(1).toList());
          case ALL -> serving.size() == plan.size();
          case ONE_SIDE -> !serving.isEmpty();
          case FIRST_WAITS -> serving.isEmpty() && machines.running.containsKey(0);
          case AT_MOST_ONE_SIDE -> true; // serving() has checked that
        };
    require(isRight, "%s serve instead of %s", serving, expected());
    if (plan.story() == Story.VOLUME_SNAPSHOTS && plan.skew() == Skew.NONE) {
      require(
          machines.exits.size() == plan.size() - 1
              && machines.exits.values().stream()
                  .allMatch(text -> text.contains("start member m0 ")),
          "the messages do not name the newest member");
    }
  }

  /** At most one step of the operator brings all members back. */
  private void reunite(JoiningMachines cluster) {
    machines.run(STEP_SECONDS);
    if (serving().isEmpty()) {
      machines.forceFlags.add(0);
      cluster.start(0);
    }
    for (int step = 0; step < SUPERVISED_STEPS_MAX && !places().allMatch(this::votes); step++) {
      cluster.supervise();
      machines.run(STEP_SECONDS);
    }
    require(serving().size() == plan.size(), "a member does not join again");
    require(cluster.foundings == 0, "a cluster was founded beside data");
    if (expected() == Outcome.FIRST || expected() == Outcome.FIRST_WAITS) {
      require(
          !cluster.setAside.isEmpty()
              && machines.running.values().stream()
                  .allMatch(member -> Volume.has(member.tree(), Oracle.LAST_WRITE)),
          "the cluster has returned without the last write");
    }
  }

  private boolean votes(int place) {
    MemberRun member = machines.running.get(place);
    return member != null
        && !member.loop.core().leader().isNone()
        && member.tree().membership().isVoter(member.volume.member);
  }

  /** Returns the places that accept a write, and requires that they have one store. */
  private List<Integer> serving() {
    List<Integer> serving = new ArrayList<>();
    List<String> keys = new ArrayList<>();
    for (MemberRun member : List.copyOf(machines.running.values())) {
      String key = "/probe" + probes++;
      if (member.writes(key)) {
        require(
            keys.stream().allMatch(earlier -> Volume.has(member.tree(), earlier)),
            "two sides serve");
        keys.add(key);
        serving.add(member.place);
      }
    }
    return serving;
  }

  private void startStopped() {
    for (int place : places().filter(each -> !machines.running.containsKey(each)).toList()) {
      autoJoin.ifPresentOrElse(cluster -> cluster.start(place), () -> machines.start(place));
    }
    machines.run(STEP_SECONDS);
  }

  private static String keyOf(int place) {
    return "/apart" + place;
  }

  private Stream<Integer> places() {
    return IntStream.range(0, plan.size()).boxed();
  }
}
