package io.conclave.testkit.sim;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Advances a {@link ProgressRun} and checks its promises: each healthy member accepts writes, every
 * member catches up, and no volume overflows. Durations are counted in election timeouts.
 */
final class ProgressChecker {
  /** Allows for noticing a stalled leader, a handover that fails, and a few split votes. */
  static final int PAUSE_ELECTIONS_MAX = 15;

  private static final int RECOVERY_ELECTIONS_MAX = 100;

  private final SimCluster cluster;
  private final SteadyLoad load;
  private long events;

  ProgressChecker(SimCluster cluster, SteadyLoad load) {
    this.cluster = cluster;
    this.load = load;
  }

  long events() {
    return events;
  }

  /** Returns a condition that holds once this many election timeouts have passed. */
  BooleanSupplier after(int elections) {
    long end = cluster.clock.nowMicros() + elections * cluster.plan.electionMicros();
    return () -> cluster.clock.nowMicros() >= end;
  }

  /** Runs without load until the goal is reached. */
  void await(String goal, BooleanSupplier reached) {
    repeatUntil(goal, reached, () -> {});
  }

  /** Repeats an action at the rate of the load until the goal is reached, which must be soon. */
  void repeatUntil(String goal, BooleanSupplier reached, Runnable action) {
    BooleanSupplier isLate = after(RECOVERY_ELECTIONS_MAX);
    while (!reached.getAsBoolean()) {
      expect(!isLate.getAsBoolean(), "expected in vain that " + goal);
      action.run();
      events += cluster.clock.runUntil(cluster.clock.nowMicros() + SteadyLoad.INTERVAL_MICROS);
      for (SimHost host : cluster.memberHosts()) {
        expect(host.volume.orElseThrow().freeBytes() >= 0, "a volume overflows");
      }
    }
  }

  /** Repeats a request until it reports its success to the given callback. */
  void expectSuccess(String goal, Consumer<Runnable> request) {
    AtomicBoolean succeeded = new AtomicBoolean();
    repeatUntil(goal, succeeded::get, () -> request.accept(() -> succeeded.set(true)));
  }

  /** Writes at all members but the faulty ones in turn, and checks that none pauses for long. */
  void writeUntil(String goal, BooleanSupplier reached, List<SimHost> faulty) {
    List<SimHost> healthy = new ArrayList<>(cluster.memberHosts());
    healthy.removeAll(faulty);
    Map<SimHost, BooleanSupplier> overdue = new HashMap<>();
    Consumer<SimHost> renew = host -> overdue.put(host, after(PAUSE_ELECTIONS_MAX));
    healthy.forEach(renew);
    repeatUntil(
        goal,
        reached,
        () -> {
          Collections.rotate(healthy, 1);
          SimHost host = healthy.getFirst();
          expect(
              host.isUp() && !requireNonNull(overdue.get(host)).getAsBoolean(),
              "writes fail at " + host + " although a majority is healthy");
          load.overwrite(host, () -> renew.accept(host));
        });
  }

  void writeFor(int elections, List<SimHost> faulty) {
    writeUntil("time passes", after(elections), faulty);
  }

  /**
   * Checks that the writes at a member take less than half the interval of the load. A tenth may be
   * slower at a leader, because it may hand over.
   */
  void expectQuickWrites(SimHost host, int elections) {
    int tenths = host.leads() ? 9 : 10;
    var sent = new AtomicInteger();
    var quick = new AtomicInteger();
    repeatUntil(
        "time passes",
        after(elections),
        () -> {
          long due = cluster.clock.nowMicros() + SteadyLoad.INTERVAL_MICROS / 2;
          sent.incrementAndGet();
          load.overwrite(host, () -> quick.addAndGet(cluster.clock.nowMicros() < due ? 1 : 0));
        });
    expect(
        10 * quick.get() >= tenths * sent.get(),
        "only %s of %s writes are quick at %s".formatted(quick, sent, host));
  }

  /** Checks that these members reach the others while the writes go on. */
  void expectCatchUp(List<SimHost> lagging) {
    writeUntil(
        lagging + " catch up under steady writes",
        () -> lagging.stream().allMatch(host -> lag(host) <= 2),
        lagging);
  }

  /** Checks that every member accepts a write, and then applies the whole log. */
  void expectAllServe() {
    awaitApplied();
    for (SimHost host : cluster.memberHosts()) {
      await(host + " runs", host::isUp);
      expectSuccess(host + " accepts a write", done -> load.overwrite(host, done));
    }
    awaitApplied();
  }

  void awaitApplied() {
    await(
        "all members apply the log",
        () -> cluster.memberHosts().stream().allMatch(host -> lag(host) == 0));
  }

  private long lag(SimHost host) {
    return cluster.checker.lastApplied()
        - (host.isUp() ? host.member().keySpace().position().index() : 0);
  }

  /** Fails the run with the state of all members, unless the condition holds. */
  void expect(boolean holds, String violation) {
    if (!holds) {
      StringBuilder text = new StringBuilder(violation);
      for (SimHost host : cluster.memberHosts()) {
        Object role = host.isUp() ? host.member().core().role() : "down";
        text.append(
            "%n  %s: %s, %d entries behind, %s"
                .formatted(host, role, lag(host), host.volume.orElseThrow()));
      }
      throw new SafetyViolation(text.toString());
    }
  }
}
