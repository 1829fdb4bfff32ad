package io.conclave.testkit.recovery;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.testkit.recovery.Combination.Kind;
import io.conclave.testkit.recovery.Combination.Pace;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Judges the end of a trial as clients and an operator would. It knows which writes were
 * acknowledged and what was done to the machines, but nothing about refusals, votes or hashes.
 */
final class Oracle {
  /** The last write before the machines stopped. Only the current directories have it. */
  static final String LAST_WRITE = "/last";

  private final Combination plan;
  private final Machines machines;
  private final Set<Integer> lost = new TreeSet<>();
  private final Set<String> laterWrites = new TreeSet<>();
  private final Set<Integer> laterWriters = new TreeSet<>();

  /** Whether a store that lacks the last write took another before any current directory ran. */
  private boolean hasForked;

  Oracle(Combination plan, Machines machines) {
    this.plan = plan;
    this.machines = machines;
  }

  void lost(int place) {
    lost.add(place);
  }

  void acknowledged(String key, KeySpace store) {
    laterWrites.add(key);
    hasForked |=
        !Volume.has(store, LAST_WRITE)
            && machines.running.keySet().stream()
                .noneMatch(place -> is(place, Kind.CURRENT) || is(place, Kind.DIFFERING))
            && machines.exits.keySet().stream().noneMatch(place -> is(place, Kind.CURRENT));
    machines.running.values().stream()
        .filter(member -> Volume.has(member.tree(), key))
        .forEach(member -> laterWriters.add(member.place));
  }

  Optional<String> violation() {
    List<MemberRun> serving =
        List.copyOf(machines.running.values()).stream()
            .filter(member -> member.writes("/probe"))
            .toList();
    return keepsData(serving).or(() -> keepsServing(serving)).or(() -> tellsOperator(serving));
  }

  private Optional<String> keepsData(List<MemberRun> serving) {
    if ((plan.directories().contains(Kind.CURRENT) && !isOnSomeDisk(LAST_WRITE))
        || !laterWrites.stream().allMatch(this::isOnSomeDisk)) {
      return Optional.of("an acknowledged write was destroyed");
    }
    boolean isGivenUp =
        hasForked
            || (isRestoredOnPurpose()
                && Collections.frequency(plan.directories(), Kind.RESTORED) > plan.size() / 2);
    List<Integer> holders =
        isGivenUp ? List.of() : present().filter(place -> is(place, Kind.CURRENT)).toList();
    if (holders.stream().anyMatch(machines.exits::containsKey)) {
      return Optional.of("a member with all writes was stopped");
    }
    for (MemberRun member : serving) {
      if (!laterWrites.stream().allMatch(key -> Volume.has(member.tree(), key))) {
        return Optional.of("a member serves without a new write");
      }
      if (!holders.isEmpty() && !Volume.has(member.tree(), LAST_WRITE) && !member.hasAlarm()) {
        return Optional.of("a member serves without the last write, and without an alarm");
      }
    }
    return Optional.empty();
  }

  private Optional<String> keepsServing(List<MemberRun> serving) {
    boolean isCurrent = isMajority(place -> is(place, Kind.CURRENT));
    boolean mustServe =
        isCurrent
            || (isRestoredOnPurpose() && isMajority(place -> is(place, Kind.RESTORED)))
            || isMajority(laterWriters::contains);
    if (mustServe && serving.isEmpty()) {
      return Optional.of("a majority with data does not serve");
    }
    // A member that has missed many entries gets a snapshot instead of a vote.
    boolean allCanCompare =
        isCurrent
            && (plan.size() == 3 ? plan.pace() != Pace.MANY_WRITES : plan.pace() == Pace.TOGETHER);
    return allCanCompare && machines.running.values().stream().anyMatch(MemberRun::hasAlarm)
        ? Optional.of("a member is not repaired")
        : Optional.empty();
  }

  private Optional<String> tellsOperator(List<MemberRun> serving) {
    for (MemberRun member : machines.running.values()) {
      if (!serving.contains(member) && !member.hasAlarm() && !serving.isEmpty()) {
        return Optional.of("a member neither joins the majority nor stops");
      }
    }
    boolean isExplained =
        machines.running.values().stream()
            .anyMatch(member -> member.hasAlarm() || !member.loop.waits().isEmpty());
    if (!isExplained && serving.isEmpty() && isMajority(machines.running::containsKey)) {
      return Optional.of("a majority runs without serving, and no member says why");
    }
    boolean wasExpelled =
        machines.exits.keySet().stream().anyMatch(place -> is(place, Kind.CURRENT));
    return wasExpelled && !serving.isEmpty() && !isExplained
        ? Optional.of("the majority does not report the member that it stopped")
        : Optional.empty();
  }

  /**
   * The flags of the cluster's own restore are no decision, because a supervisor repeats them. They
   * count only if no directory has later writes.
   */
  private boolean isRestoredOnPurpose() {
    return !plan.wasRestored()
        || plan.directories().stream()
            .allMatch(kind -> kind == Kind.RESTORED || kind == Kind.EMPTY);
  }

  private boolean isOnSomeDisk(String key) {
    return machines.volumes.stream().anyMatch(volume -> volume.holds(key));
  }

  private boolean is(int place, Kind kind) {
    return plan.directories().get(place) == kind;
  }

  private Stream<Integer> present() {
    return IntStream.range(0, plan.size()).boxed().filter(place -> !lost.contains(place));
  }

  private boolean isMajority(Predicate<Integer> counts) {
    return present().filter(counts).count() > plan.size() / 2;
  }
}
