package io.conclave.testkit.recovery;

import static io.conclave.base.Require.require;
import static io.conclave.testkit.recovery.SplitHistory.STEP_SECONDS;

import io.conclave.member.loop.Request;
import io.conclave.member.recovery.Wait;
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
  private static final int REJOIN_STEPS_MAX = 12;

  private final Split plan;
  private final SplitHistory history;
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
    /** Nobody serves, and the first member waits for the operator. */
    FIRST_WAITS,
    /** A corrected clock may make old copies seem newer. The loss must then be reported. */
    FIRST_WAITS_OR_IS_OVERRULED,
    /** Both sides have writes, whose order the clocks do not show. */
    AT_MOST_ONE_SIDE
  }

  private SplitTrial(Split plan) {
    this.plan = plan;
    this.history = SplitHistory.play(plan);
    this.machines = history.machines;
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
    List<Integer> serving = serving();
    judge(serving);
    requireServedOrReported(serving);

    // The side that has lost must not return when a supervisor restarts it in the next partition.
    List<Integer> stopped = List.copyOf(machines.exits.keySet());
    machines.cutOff.add(0);
    startStopped();
    require(Collections.disjoint(stopped, serving()), "a stopped side serves again");
    machines.cutOff.clear();

    if (autoJoin.isPresent()) {
      reunite(autoJoin.get());
    } else {
      requireLastingReport(serving);
    }
    List<Volume> files = new ArrayList<>(machines.volumes);
    autoJoin.ifPresent(cluster -> files.addAll(cluster.setAside));
    acknowledged()
        .forEach(key ->
            require(
                files.stream().anyMatch(volume -> volume.holds(key)),
                "the write %s was destroyed",
                key));
  }

  private Stream<String> acknowledged() {
    return Stream.concat(Stream.of(Oracle.LAST_WRITE), wrote.stream().map(SplitTrial::keyOf));
  }

  /** Each serving member reports a conflict if it lacks an acknowledged write, and only then. */
  private void requireServedOrReported(List<Integer> serving) {
    machines.run(STEP_SECONDS);
    for (int place : serving) {
      MemberRun member = machines.running.get(place);
      List<String> missing = acknowledged().filter(key -> !Volume.has(member.tree(), key)).toList();
      require(missing.isEmpty() || reports(member), "%s is neither served nor reported", missing);
      require(!missing.isEmpty() || !reports(member), "a conflict is reported without a loss");
      autoJoin.ifPresent(cluster ->
          require(
              cluster.setAside.stream()
                  .noneMatch(volume -> missing.stream().anyMatch(volume::holds)),
              "a member with %s has joined by itself",
              missing));
    }
  }

  private static boolean reports(MemberRun member) {
    return member.loop.waits().contains(Wait.OVERRULED_PEER);
  }

  /** The report outlasts the other side and a restart of all members, and one command ends it. */
  private void requireLastingReport(List<Integer> serving) {
    places().forEach(machines::kill);
    serving.forEach(machines::start);
    requireServedOrReported(serving);
    serving.stream().findFirst().ifPresent(this::giveUp);
    serving.forEach(machines::start);
    requireNoReport();
  }

  private void giveUp(int place) {
    machines
        .running
        .get(place)
        .soon(loop -> loop.take(new Request.GiveUp(any -> true, settled -> {})));
    machines.run(1);
  }

  private void requireNoReport() {
    require(
        machines.running.values().stream().noneMatch(SplitTrial::reports),
        "the report outlasts the operator's choice");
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

  /**
   * An operator's decision stands, unless it would stop the only side with new writes. A repeated
   * command line or an old volume is no decision.
   */
  private Outcome expected() {
    boolean majorityWrote = wrote.contains(1);
    boolean majorityRestarted = plan.restarted().has(1);
    return switch (plan.story()) {
      case LOST_MAJORITY, FORCED_AGAIN, FORCED_IN_PARTITION ->
          majorityWrote && !wrote.contains(0) ? Outcome.MAJORITY : Outcome.FIRST;
      case FORCED_VOLUME_RETURNS ->
          wrote.contains(0) && !majorityWrote ? Outcome.FIRST : Outcome.MAJORITY;
      case RESTORED_WITH_NEW_TOKEN, RESTORED_BY_COMMAND, BOTH_FLAGS_STAY -> Outcome.MAJORITY;
      case FORCE_FLAG_STAYS -> Outcome.ALL;
      case REPLACED_VOLUMES_RETURN, VOLUME_SNAPSHOTS -> Outcome.FIRST_WAITS;
      case OLD_COPIES,
          RESTORE_FLAG_STAYS,
          RESTORE_FLAG_STAYS_AFTER_REPLACEMENTS,
          RESTORE_FLAG_STAYS_WITH_NEWER_FILE -> {
        if (!majorityWrote) {
          boolean copiesSeemNewer =
              plan.story() == Story.OLD_COPIES
                  && plan.skew() == Skew.EARLIER_AHEAD
                  && plan.restarted().has(0)
                  && history.firstLed();
          yield copiesSeemNewer ? Outcome.FIRST_WAITS_OR_IS_OVERRULED : Outcome.FIRST_WAITS;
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
          case FIRST_WAITS -> serving.isEmpty() && machines.running.containsKey(0);
          case FIRST_WAITS_OR_IS_OVERRULED -> serving.isEmpty() == machines.running.containsKey(0);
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

  /** All members come back. The operator only restores the quorum, and chooses in a conflict. */
  private void reunite(JoiningMachines cluster) {
    machines.run(STEP_SECONDS);
    if (serving().isEmpty()) {
      machines.forceFlags.add(0);
      cluster.start(0);
    }
    cluster.holdRefused();
    machines.run(STEP_SECONDS);
    cluster.holdRefused();
    List<Integer> serving = serving();
    requireServedOrReported(serving);
    giveUp(serving.getFirst());
    for (int step = 0; step < REJOIN_STEPS_MAX && !places().allMatch(this::votes); step++) {
      cluster.holdRefused();
      machines.run(STEP_SECONDS);
    }
    require(serving().size() == plan.size(), "a member does not join again");
    requireNoReport();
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
