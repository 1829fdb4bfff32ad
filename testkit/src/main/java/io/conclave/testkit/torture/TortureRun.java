package io.conclave.testkit.torture;

import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * One torture run: starts a cluster, runs the {@link Workload}s while injecting one fault after
 * another, and collects the violations.
 */
final class TortureRun {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);

  /**
   * Time limit for recovery. It allows for slow starts on a busy machine; a stuck cluster never
   * recovers.
   */
  private static final Duration RECOVERY_LIMIT = Duration.ofSeconds(120);

  private static final Duration AGREEMENT_LIMIT = Duration.ofSeconds(60);
  private static final int CLIENTS = Registers.CLIENTS + InOrderSets.CLIENTS + Watches.WRITERS;
  private static final int SECOND_FAULT_PERCENT = 30;

  /** Probability that the next fault does not wait until the members have recovered. */
  private static final int UNRECOVERED_PERCENT = 50;

  private static final int UNRECOVERED_WHILE_STARTING_PERCENT = 90;

  /**
   * Probability that such an early fault may be of any kind, including one that restarts members.
   */
  private static final int START_AGAIN_PERCENT = 15;

  private final TorturePlan plan;
  private final Path home;
  private final Consumer<String> progress;
  private final Random random;
  private final FaultDeck faults;

  /**
   * The faults that end no process, for use beside another fault and while members start. The
   * others do not suit: a stop waits for the member to exit, and members that are killed constantly
   * never recover. A member that is down or cut off has no syncs to delay.
   */
  private final FaultDeck gentle;

  private final List<String> timeline = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private long begunNanos;

  /**
   * The result of a run.
   *
   * @param faults number of injected faults
   * @param acknowledged number of operations whose outcome the clients know
   * @param violations the violated guarantees; empty if the run passed
   * @param summary report lines to print
   */
  record Outcome(int faults, long acknowledged, List<String> violations, List<String> summary) {}

  /**
   * @param home an empty directory for all files of the run
   */
  TortureRun(TorturePlan plan, Path home, Consumer<String> progress) {
    this.plan = plan;
    this.home = home;
    this.progress = progress;
    this.random = new Random(plan.seed());
    this.faults = new FaultDeck(plan.faults(), random);
    this.gentle =
        new FaultDeck(
            plan.faults().stream()
                .filter(fault ->
                    !fault.endsProcesses() && !fault.delaysSyncs() && !fault.impairsLinks())
                .toList(),
            random);
  }

  /** Runs the test. Violations are returned, not thrown; if there are any, histories are saved. */
  Outcome run() throws IOException, InterruptedException {
    return run(UnaryOperator.identity());
  }

  /** Runs the test with clients that reach each member at the URL that {@code route} gives. */
  Outcome run(UnaryOperator<URI> route) throws IOException, InterruptedException {
    try (TortureCluster cluster = TortureCluster.prepare(Server.CONCLAVE, plan, home)) {
      cluster.form();
      begunNanos = System.nanoTime();
      return torture(cluster, route);
    } catch (TimeoutException e) {
      return new Outcome(0, 0, List.of("the cluster did not form: " + e.getMessage()), List.of());
    }
  }

  private Outcome torture(TortureCluster cluster, UnaryOperator<URI> route)
      throws IOException, InterruptedException {
    Pace pace = new Pace((double) plan.rate() / CLIENTS);
    var urls = cluster.clientUrls().stream().map(route).toList();
    V3Ledger ledger = new V3Ledger();
    List<Workload> workloads =
        List.of(
            Registers.v2(urls, RESPONSE_TIMEOUT, pace, plan.seed()),
            new InOrderSets(urls, RESPONSE_TIMEOUT, pace, plan.seed()),
            new Watches(urls, RESPONSE_TIMEOUT, pace, plan.seed()),
            Registers.v3(urls, RESPONSE_TIMEOUT, pace, plan.seed(), ledger),
            new Leases(
                urls, RESPONSE_TIMEOUT, pace, plan.seed(), ledger, () -> elapsed().toMillis()),
            new Locks(urls, RESPONSE_TIMEOUT, pace, plan.seed(), () -> elapsed().toMillis()),
            new V3Watches(
                urls, RESPONSE_TIMEOUT, pace, plan.seed(), ledger, cluster::snapshotsInstalled));
    FaultInjector injector = new FaultInjector(cluster, plan.seed());
    Recovery recovery = new Recovery(cluster, RECOVERY_LIMIT);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> clients = new ArrayList<>();
      workloads.forEach(w -> w.clients().forEach(client -> clients.add(threads.submit(client))));
      boolean settled = false;
      try {
        boolean recovered = disturb(cluster, injector, recovery);
        pace.end();
        settled = recovered && settle(workloads);
      } finally {
        if (!settled) {
          threads.shutdownNow();
        }
      }
      await(clients);
      if (settled) {
        new TreeAgreement(urls, AGREEMENT_LIMIT).check(home).ifPresent(violations::add);
      }
    } catch (WrongResponse e) {
      violations.add(e.getMessage());
    }
    for (Workload workload : workloads) {
      workload.violations().stream().distinct().forEach(violations::add);
    }
    violations.addAll(cluster.repairs());
    expect(injector.count(), plan.faultsMin(), "faults");
    expect(acknowledged(workloads), plan.acknowledgedMin(), "acknowledged operations");
    if (!violations.isEmpty()) {
      saveHistories(workloads);
    }
    return outcome(injector, recovery, workloads);
  }

  /** Returns false if a workload could not end its clients. */
  private boolean settle(List<Workload> workloads) throws InterruptedException {
    try {
      for (Workload workload : workloads) {
        workload.settle().ifPresent(violations::add);
      }
      return true;
    } catch (IOException e) {
      violations.add("the last requests failed: " + e);
      return false;
    }
  }

  /** Injects faults until the time is over. Returns false if the cluster did not recover. */
  private boolean disturb(TortureCluster cluster, FaultInjector injector, Recovery recovery)
      throws IOException, InterruptedException {
    try {
      boolean recovered = true;
      boolean starting = false;
      while (elapsed().compareTo(plan.length()) < 0 || injector.count() < plan.faultsMin()) {
        rest(200, 800);
        boolean any = recovered || random.nextInt(100) < START_AGAIN_PERCENT;
        Optional<Fault> fault = any ? faults.next() : gentle.next();
        if (!recovered && fault.filter(Fault::delaysSyncs).isPresent()) {
          recovery.await(); // The delay is meant for the syncs of writes, not for those of a start.
        }
        starting |= inject(fault, "", injector);
        if (random.nextInt(100) < SECOND_FAULT_PERCENT) {
          inject(gentle.next(), "with ", injector);
        }
        cluster.heal();
        int percent = starting ? UNRECOVERED_WHILE_STARTING_PERCENT : UNRECOVERED_PERCENT;
        recovered = random.nextInt(100) >= percent;
        if (recovered) {
          report("serves " + recovery.await().toMillis() + " ms after healing");
          starting = false;
        } else {
          report("healed");
        }
      }
      recovery.await();
      return true;
    } catch (TimeoutException | IllegalStateException e) {
      report("wedged or ended");
      violations.add(e.getMessage() + cluster.logTails());
      ThreadDumps.save(cluster, home);
      return false;
    }
  }

  /** Injects the fault, if any, and lets it last a while. Returns whether a member must restart. */
  private boolean inject(Optional<Fault> fault, String before, FaultInjector injector)
      throws IOException, InterruptedException, TimeoutException {
    if (fault.isEmpty()) {
      return false;
    }
    report(before + injector.inject(fault.get()));
    if (fault.get().impairsLinks()) {
      rest(10_000, 20_000);
    } else if (fault.get().delaysSyncs() && !fault.get().endsProcesses()) {
      rest(1_000, 15_000); // A leader needs about ten seconds to give up on a slow disk.
    } else {
      rest(200, 2_000);
    }
    return fault.get().endsProcesses();
  }

  private void await(List<Future<?>> clients) throws InterruptedException {
    for (Future<?> client : clients) {
      try {
        client.get();
      } catch (ExecutionException e) {
        violations.add("a client failed: " + e.getCause());
      }
    }
  }

  private Outcome outcome(FaultInjector injector, Recovery recovery, List<Workload> workloads) {
    List<String> summary = new ArrayList<>();
    summary.add("faults: " + injector.count() + " (" + injector.summary() + ")");
    summary.add("until all serve again: " + recovery.summary());
    for (Workload workload : workloads) {
      summary.add(
          workload.name()
              + ": "
              + workload.acknowledged()
              + " acknowledged"
              + workload.details().map(details -> ", " + details).orElse(""));
    }
    long acknowledged = acknowledged(workloads);
    summary.add("acknowledged operations: " + acknowledged);
    return new Outcome(injector.count(), acknowledged, List.copyOf(violations), summary);
  }

  private static long acknowledged(List<Workload> workloads) {
    return workloads.stream().mapToLong(Workload::acknowledged).sum();
  }

  /** Records a violation if a count is below its minimum, since such a run proves nothing. */
  private void expect(long count, long countMin, String what) {
    if (count < countMin) {
      violations.add("only %d %s, wanted at least %d".formatted(count, what, countMin));
    }
  }

  private void saveHistories(List<Workload> workloads) throws IOException {
    Files.write(home.resolve("timeline.txt"), timeline);
    Files.write(home.resolve("violations.txt"), violations);
    for (Workload workload : workloads) {
      workload.saveHistory(home);
    }
  }

  private void rest(int millisMin, int millisMax) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(random.nextInt(millisMin, millisMax));
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - begunNanos);
  }

  private void report(String what) {
    String line = "%7.1f s  %s".formatted(elapsed().toMillis() / 1e3, what);
    timeline.add(line);
    progress.accept(line);
  }
}
