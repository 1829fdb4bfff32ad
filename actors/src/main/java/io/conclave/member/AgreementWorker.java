package io.conclave.member;

import io.conclave.keyspace.Published;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.DifferenceRecord.Mark;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.agreement.AgreementPort;
import io.conclave.member.agreement.CheckSchedule;
import io.conclave.member.agreement.StateHash;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.Repair;
import io.conclave.metrics.RepairTrace;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes trees and writes the {@link DifferenceRecord} in the background, one task after the other.
 * It also publishes and logs the results of the checks.
 */
final class AgreementWorker implements AgreementPort {
  private static final Logger LOG = LoggerFactory.getLogger(AgreementWorker.class);

  private final CheckSchedule schedule;
  private final Published<Agreement> published;
  private final Optional<DifferenceRecord> record;
  private final Metrics metrics;
  private final Executor loop;
  private final Runnable endWatches;
  private CompletableFuture<Void> lastTask = CompletableFuture.completedFuture(null);

  private interface RecordTask {
    void run(DifferenceRecord record) throws IOException;
  }

  /**
   * @param loop runs a callback on the member's thread
   * @param endWatches ends the v1 and v2 watches
   */
  AgreementWorker(MemberSetup setup, Metrics metrics, Executor loop, Runnable endWatches) {
    this.schedule = setup.raft().checks();
    this.published = setup.published().agreement();
    this.record = setup.difference();
    this.metrics = metrics;
    this.loop = loop;
    this.endWatches = endWatches;
    if (published.get().equals(Agreement.UNCHECKED) && (has(Mark.DIFFERS) || has(Mark.DISPUTED))) {
      publish(
          new Agreement(
              has(Mark.DIFFERS) ? Agreement.Verdict.DIFFERS : Agreement.Verdict.NO_MAJORITY, 0));
    }
  }

  private boolean has(Mark mark) {
    return record.filter(files -> files.has(mark)).isPresent();
  }

  @Override
  public boolean isCopy() {
    return has(Mark.COPIED);
  }

  @Override
  public void recordCopy(boolean isCopy, Consumer<Boolean> done) {
    onRecord(
        "could not record whether the data is a copy",
        files -> files.set(Mark.COPIED, isCopy),
        done);
  }

  @Override
  public CheckSchedule schedule() {
    return schedule;
  }

  @Override
  public Agreement initial() {
    return published.get();
  }

  @Override
  public void hash(KeySpace tree, Consumer<OptionalLong> done) {
    enqueue(() -> {
      OptionalLong hash = timedHash(tree);
      loop.execute(() -> done.accept(hash));
    });
  }

  private OptionalLong timedHash(KeySpace tree) {
    long begunNanos = System.nanoTime();
    try {
      long hash = StateHash.of(tree);
      metrics.stateHashes.observe((System.nanoTime() - begunNanos) / 1e9);
      return OptionalLong.of(hash);
    } catch (RuntimeException failure) {
      LOG.atError()
          .setCause(failure)
          .log("could not hash the data to compare it with the other members");
      return OptionalLong.empty();
    }
  }

  @Override
  public void keepFiles(Consumer<Boolean> done) {
    onRecord(
        "could not keep the differing data for inspection",
        files ->
            LOG.warn(
                "kept the differing data in {}: delete it after inspection", files.keepFiles()),
        done);
  }

  @Override
  public void publish(Agreement result) {
    Agreement before = published.get();
    published.set(result);
    if (result.verdict() == before.verdict()) {
      return;
    }
    if (result.problem().isPresent()) {
      metrics.stateMismatches.increment();
      RepairTrace.write(Repair.REPLACED_STATE, result.problem().get());
      LOG.atError()
          .addKeyValue("index", result.index())
          .log("alarm CORRUPT: " + result.problem().get());
    } else if (before.problem().isPresent()) {
      LOG.atInfo()
          .addKeyValue("index", result.index())
          .log("the data of this member agrees with the majority's again");
    } else if (result.verdict() == Agreement.Verdict.AGREES) {
      LOG.atInfo()
          .addKeyValue("index", result.index())
          .log("the data of this member agrees with the majority's");
    }
    if (result.differs()) {
      endWatches.run();
    }
    onRecord(
        "could not record the result of the comparison",
        files -> {
          files.set(Mark.DIFFERS, result.differs());
          files.set(Mark.DISPUTED, result.lacksMajority());
        },
        _ -> {});
  }

  @Override
  public void replaced() {
    metrics.repairs.add(Repair.REPLACED_STATE, "installed the leader's snapshot");
  }

  private void onRecord(String failureMessage, RecordTask task, Consumer<Boolean> done) {
    enqueue(() -> {
      try {
        if (record.isPresent()) {
          task.run(record.get());
        }
        loop.execute(() -> done.accept(true));
      } catch (IOException failed) {
        LOG.atWarn().addKeyValue("reason", failed.toString()).log(failureMessage);
        loop.execute(() -> done.accept(false));
      }
    });
  }

  private void enqueue(Runnable task) {
    Executor thread = Thread.ofPlatform().name("conclave-state-check").daemon()::start;
    lastTask = lastTask.exceptionally(failure -> null).thenRunAsync(task, thread);
  }
}
