package io.conclave.testkit.torture;

import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Carries out a sequence of {@link OperatorAction}s under writes. After each, every member must
 * serve, and hold the expected keys. It is separate from {@link TortureRun}, because a restore
 * undoes writes, so the clients' histories are not linearizable.
 */
final class OperatorRun {
  private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(2);

  /** Written after each action, so that no two backups are equal. */
  private static final int WRITES_BETWEEN = 20;

  private static final int READ_ATTEMPTS = 3;

  private final TorturePlan plan;
  private final Supplier<OperatorAction> actions;
  private final Path home;
  private final Consumer<String> progress;
  private final List<String> done = new ArrayList<>();
  private final List<String> violations = Collections.synchronizedList(new ArrayList<>());

  /**
   * @param plan the run lasts its length, and has at least {@code faultsMin} actions
   * @param home an empty directory for all files of the run
   */
  OperatorRun(
      TorturePlan plan, Supplier<OperatorAction> actions, Path home, Consumer<String> progress) {
    this.plan = plan;
    this.actions = actions;
    this.home = home;
    this.progress = progress;
  }

  /** Runs until the time is over, or until the first violation. */
  TortureRun.Outcome run() throws IOException, InterruptedException {
    try (TortureCluster cluster = TortureCluster.prepare(Server.CONCLAVE, plan, home)) {
      NumberedWrites writes = new NumberedWrites(cluster.clientUrls());
      Pace pace = new Pace(plan.rate());
      Thread writer =
          Thread.ofVirtual()
              .uncaughtExceptionHandler((thread, e) -> violations.add("the writer failed: " + e))
              .start(() -> write(writes, pace));
      try {
        cluster.form();
        operate(cluster, writes);
      } catch (TimeoutException | IllegalStateException e) {
        violations.add(e.getMessage());
        ThreadDumps.save(cluster, home);
      } finally {
        pace.end();
        writer.join();
      }
      violations.addAll(cluster.repairs());
      long acknowledged = writes.acknowledgedEver();
      if (acknowledged < plan.acknowledgedMin()) {
        violations.add("only " + acknowledged + " writes were acknowledged");
      }
      List<String> summary =
          List.of(
              "actions: " + String.join(", ", done), "acknowledged operations: " + acknowledged);
      return new TortureRun.Outcome(done.size(), acknowledged, List.copyOf(violations), summary);
    }
  }

  private void write(NumberedWrites writes, Pace pace) {
    Random random = new Random(plan.seed());
    while (pace.next(random)) {
      writes.write();
    }
  }

  private void operate(TortureCluster cluster, NumberedWrites writes)
      throws IOException, InterruptedException, TimeoutException {
    Random random = new Random(~plan.seed());
    Runbook runbook = new Runbook(cluster, writes, home);
    Recovery recovery = new Recovery(cluster, RECOVERY_LIMIT);
    long end = System.nanoTime() + plan.length().toNanos();
    while (violations.isEmpty()
        && (System.nanoTime() - end < 0 || done.size() < plan.faultsMin())) {
      for (int i = 0; i < WRITES_BETWEEN; i++) {
        writes.write();
      }
      OperatorAction action = runbook.orItsBackup(actions.get());
      done.add(action.word());
      progress.accept(action.word());
      runbook.carryOut(action, random.nextInt(cluster.size()));
      recovery.await();
      for (int member = 0; member < cluster.size(); member++) {
        String name = ProcessCluster.name(member);
        check(writes, cluster, member).ifPresent(problem -> violations.add(name + " " + problem));
      }
    }
  }

  /** Repeats a failed read, because a busy machine can cause an election at any time. */
  private static Optional<String> check(NumberedWrites writes, TortureCluster cluster, int member)
      throws InterruptedException, TimeoutException {
    for (int attempt = 1; ; attempt++) {
      try {
        return writes.check(cluster.clientUrls().get(member));
      } catch (IOException failed) {
        WrongResponse.checkUnavailable(failed);
        if (attempt == READ_ATTEMPTS) {
          return Optional.of("does not list its keys: " + failed);
        }
        new Recovery(cluster, RECOVERY_LIMIT).await();
      }
    }
  }
}
