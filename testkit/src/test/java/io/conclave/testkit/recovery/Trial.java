package io.conclave.testkit.recovery;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.recovery.Combination.Fault;
import io.conclave.testkit.recovery.Combination.Kind;
import io.conclave.testkit.recovery.Combination.Pace;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** Carries out one {@link Combination}, and tells the {@link Oracle} what the clients saw. */
final class Trial {
  private static final int STEP_SECONDS = 8;

  /** Covers the time for which a check awaits the hash of a member that is down. */
  private static final int CHECK_SECONDS = 18;

  private static final Map<String, Past> PASTS = new ConcurrentHashMap<>();

  private final Combination plan;
  private final Machines machines;
  private final Oracle oracle;
  private int writes;

  /** A cluster that was stopped and copied, and then acknowledged {@link Oracle#LAST_WRITE}. */
  record Past(List<Volume> copies, List<Volume> current, long bootstrapHash, long nanos) {
    static Past of(int size, boolean wasRestored) {
      return PASTS.computeIfAbsent(size + " " + wasRestored, _ -> run(size, wasRestored));
    }

    private static Past run(int size, boolean wasRestored) {
      var random = new SplittableRandom(-1);
      var machines =
          new Machines(
              IntStream.range(0, size)
                  .mapToObj(place -> Volume.founder(place, size, wasRestored, random))
                  .toList(),
              0,
              -2);
      List<Volume> copies = List.of();
      for (String key : List.of("/first", Oracle.LAST_WRITE)) {
        copies = machines.volumes.stream().map(Volume::copy).toList();
        IntStream.range(0, size).forEach(machines::start);
        machines.run(STEP_SECONDS);
        assertTrue(machines.write(key).isPresent());
        machines.run(1);
      }
      return new Past(
          copies,
          machines.volumes,
          machines.running.get(0).loop.core().bootstrapHash(),
          machines.nanos);
    }
  }

  private Trial(Combination plan) {
    this.plan = plan;
    Past past = Past.of(plan.size(), plan.wasRestored());
    this.machines = new Machines(List.of(), past.nanos, plan.toString().hashCode());
    for (int place = 0; place < plan.size(); place++) {
      machines.volumes.add(
          switch (plan.directories().get(place)) {
            case CURRENT -> past.current.get(place).copy();
            case EMPTY -> Volume.founder(place, plan.size(), false, machines.random);
            case OLD_COPY -> past.copies.get(place).copy();
            case RESTORED -> Volume.founder(place, plan.size(), true, machines.random);
            case DIFFERING ->
                past.current.get(place).falsified(Oracle.LAST_WRITE, past.bootstrapHash);
          });
    }
    this.oracle = new Oracle(plan, machines);
  }

  /** Returns what went wrong, if anything did. */
  static Optional<String> violation(Combination plan) {
    try {
      return new Trial(plan).run().map(text -> text + ": " + plan);
    } catch (IllegalStateException | IllegalArgumentException broken) {
      return Optional.of("a member fails: " + broken + ": " + plan);
    }
  }

  private Optional<String> run() {
    int last = plan.size() - 1;
    for (int place = 0; place < last; place++) {
      start(place);
      pause();
    }
    switch (plan.fault()) {
      case EARLY_CRASH -> start(plan.victim());
      case POWER_CUT -> IntStream.range(0, last).forEach(this::start);
      case OUTAGE, VISIT -> machines.kill(plan.victim());
      default -> {}
    }
    start(last);
    machines.run(machines.random.nextInt(1, 4));
    switch (plan.fault()) {
      case LATE_CRASH -> start(plan.victim());
      case LOSS -> lose(plan.victim());
      case OUTAGE -> {
        pause();
        start(plan.victim());
      }
      case VISIT -> {
        lose(last);
        start(plan.victim());
      }
      default -> {}
    }
    machines.run(
        plan.directories().contains(Kind.DIFFERING) ? 3 * CHECK_SECONDS : 2 * STEP_SECONDS);
    return oracle.violation();
  }

  private void start(int place) {
    if (plan.fault() == Fault.ABSENCE && place == plan.victim()) {
      lose(place);
    } else {
      machines.start(place);
    }
  }

  private void lose(int place) {
    machines.kill(place);
    oracle.lost(place);
  }

  private void pause() {
    if (plan.pace() == Pace.TOGETHER) {
      return;
    }
    machines.run(plan.directories().contains(Kind.DIFFERING) ? CHECK_SECONDS : STEP_SECONDS);
    int count =
        plan.pace() == Pace.MANY_WRITES
            ? MemberRun.SNAPSHOT_ENTRIES + 5
            : plan.pace() == Pace.ONE_WRITE ? 1 : 0;
    String key = "/later" + writes++;
    for (int i = 0; i < count; i++) {
      machines.write(key).ifPresent(store -> oracle.acknowledged(key, store));
    }
  }
}
