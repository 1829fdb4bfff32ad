package io.conclave.ctl.history;

import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.process.Console;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.ResponseOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.TxnResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Carries out a plan, beginning with the writes that free space.
 *
 * <p>Each write compares the key's mod revision with that in the plan. This also makes it safe to
 * repeat a transaction whose response was lost. A comparison cannot see that a key was created and
 * deleted again, so the run reads the history before its first write, and again whenever another
 * client has written something.
 *
 * <p>If a key has changed before the first write, the run writes nothing. After the first write it
 * leaves such keys alone and finishes the others, since a compaction may prevent a second attempt.
 */
public final class UndoRun {
  /** The reason for a stop before the first write. */
  public static final String OUTDATED =
      "the plan is out of date; run the command again for a new plan, or add --skip-changed to"
          + " restore the other keys";

  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);

  private final Store store;
  private final Plan plan;
  private final List<Step> steps;
  private final boolean skipsChanged;

  /** The number of keys that have been written. */
  long written;

  /** The revision before the first write. */
  long revisionBefore;

  /** The revision at which the result of a failed transaction was last read. */
  long settledAt;

  /** The keys of a transaction that was sent, and of which it is not known whether it applied. */
  List<Step> unsettled = List.of();

  public boolean hasLostResponse;

  /** Whether a compaction removed changes before the run had read them. */
  boolean hasHistoryGap;

  /** The lease for keys that were to expire, or 0. */
  long newLease;

  private long shownNanos;
  private TxnLimits limits;
  private int next;
  private boolean isOutdated;
  private boolean sawOtherWrite;

  /** The history has been read up to this revision. */
  private long checked;

  private boolean mustCheck = true;

  /** The revision that the next transaction gets if no other client writes. */
  private long expectedRevision;

  /**
   * @param skipsChanged whether to begin even if keys have changed since the plan was made
   */
  public UndoRun(Store store, Plan plan, boolean skipsChanged) {
    this.store = store;
    this.plan = plan;
    this.steps = plan.inOrderOfWrites();
    this.skipsChanged = skipsChanged;
    this.limits = plan.limits;
    this.checked = plan.revision;
  }

  /**
   * Runs, and prints the progress and the result. On Ctrl-C or SIGTERM, the process ends only after
   * the current transaction and the report.
   *
   * @return the reason if the run stopped before its end
   */
  public Optional<String> runAndReport(Duration patience, Console console, PlanReport report) {
    AtomicBoolean interrupted = new AtomicBoolean();
    Semaphore reported = new Semaphore(0);
    Thread hook =
        new Thread(() -> {
          interrupted.set(true);
          reported.acquireUninterruptibly();
        });
    Runtime.getRuntime().addShutdownHook(hook);
    try {
      console.out().flush();
      shownNanos = System.nanoTime();
      Optional<String> stop = run(patience, interrupted::get, done -> showProgress(done, console));
      report.printResult(steps, this);
      console.out().flush();
      return stop;
    } finally {
      reported.release();
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException shuttingDown) {
        // The hook is running, and the JVM exits with the status of the signal.
      }
    }
  }

  private void showProgress(long done, Console console) {
    if (System.nanoTime() - shownNanos >= PROGRESS_INTERVAL.toNanos()) {
      shownNanos = System.nanoTime();
      console.err().printf("%d of %d keys are written%n", done, steps.size());
    }
  }

  /**
   * @param patience the time for which temporary failures are retried
   * @param progress receives the number of written keys after each transaction
   * @return the reason if the run stopped before its end
   */
  Optional<String> run(Duration patience, BooleanSupplier isInterrupted, LongConsumer progress) {
    long lastProgress = System.nanoTime();
    while (true) {
      try {
        checkHistory();
        settle();
        if (written == 0 && !skipsChanged && (isOutdated || !plan.stillHolds())) {
          return Optional.of(OUTDATED);
        }
        List<Step> batch = nextBatch();
        if (batch.isEmpty()) {
          return Optional.empty();
        }
        if (isInterrupted.getAsBoolean()) {
          return Optional.of("interrupted");
        }
        send(batch);
        progress.accept(written);
        lastProgress = System.nanoTime();
      } catch (StoreFailure failure) {
        if (!failure.isTemporary()
            || isInterrupted.getAsBoolean()
            || System.nanoTime() - lastProgress >= patience.toNanos()) {
          return Optional.of(failure.getMessage());
        }
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      } catch (IOException failure) {
        return Optional.of("cannot read the temporary file: " + failure.getMessage());
      }
    }
  }

  /** Whether other clients may have written in the scope since {@link #revisionBefore}. */
  boolean mayHaveOtherWrites() {
    return sawOtherWrite || mustCheck || hasHistoryGap || hasLostResponse;
  }

  private void checkHistory() throws StoreFailure, IOException {
    if (mustCheck && !plan.readsHistory(revisionBefore != 0)) {
      sawOtherWrite |= revisionBefore != 0;
      mustCheck = false;
    }
    long from = checked + 1;
    while (mustCheck) {
      ChangeListRequest request = Store.changesOf(plan.scope().keys()).minRevision(from);
      try {
        checked = store.live().changes(request, this::notice).current();
        mustCheck = false;
      } catch (StoreFailure failure) {
        if (!failure.isCompacted()) {
          throw failure;
        }
        hasHistoryGap = true;
        from = store.live().extent(plan.scope().keys()).first();
      }
    }
  }

  private boolean notice(Change change) {
    Step step = plan.steps.get(change.key());
    boolean isOwn = step != null && step.writtenAt == change.revision();
    sawOtherWrite |= revisionBefore != 0 && !isOwn && plan.scope().contains(change.key());
    if (step != null && step.isPending()) {
      leaveOut(step, State.CHANGED);
    } else if (step != null && change.revision() < step.writtenAt) {
      step.state = State.RACED;
    }
    return true;
  }

  private void leaveOut(Step step, State reason) {
    step.state = reason;
    isOutdated = true;
  }

  /** Finds out from the keys themselves what became of a transaction that did not succeed. */
  private void settle() throws StoreFailure, IOException {
    if (unsettled.isEmpty()) {
      return;
    }
    List<RequestOp> reads = new ArrayList<>();
    for (Step step : unsettled) {
      RangeRequest read = Store.rangeOf(KeyRange.of(step.key)).keysOnly(true);
      reads.add(Store.range(read));
    }
    TxnResponse response = store.txn(new TxnRequest().success(reads));
    settledAt = response.headerOrEmpty().revision();
    List<ResponseOp> found = response.responses();
    for (int i = 0; i < found.size(); i++) {
      Step step = unsettled.get(i);
      List<KeyValue> kvs = found.get(i).responseRange().orElseThrow().kvs();
      long modRevision = kvs.isEmpty() ? 0 : kvs.getFirst().modRevision();
      if (modRevision != step.modRevision && step.state != State.DONE) {
        if (hasLostResponse && isRestored(step)) {
          step.state = State.DONE;
          written++;
        } else {
          leaveOut(step, State.CHANGED);
        }
      }
    }
    unsettled = List.of();
  }

  private boolean isRestored(Step step) throws StoreFailure, IOException {
    List<KeyValue> kvs = store.get(step.key);
    return kvs.isEmpty()
        ? step.isDelete()
        : plan.hasPlannedValue(step, kvs.getFirst()) && kvs.getFirst().lease() == leaseOf(step);
  }

  private List<Step> nextBatch() {
    while (next < steps.size() && !steps.get(next).isPending()) {
      next++;
    }
    List<Step> batch = new ArrayList<>();
    long bytes = 0;
    for (int i = next; i < steps.size() && batch.size() < limits.operations(); i++) {
      Step step = steps.get(i);
      if (step.isPending()) {
        bytes += step.requestBytes();
        if (bytes > limits.bytes() && !batch.isEmpty()) {
          break;
        }
        batch.add(step);
      }
    }
    return batch;
  }

  private void send(List<Step> batch) throws StoreFailure, IOException {
    if (newLease == 0
        && plan.expiring instanceof Expiring.Leased(long seconds)
        && batch.stream().anyMatch(step -> step.expiring)) {
      newLease = store.grantLease(seconds);
    }
    if (revisionBefore == 0) {
      revisionBefore = checked;
      expectedRevision = store.isEtcd() ? checked + 1 : 0;
    }
    TxnResponse response;
    try {
      response = store.txn(transaction(batch));
    } catch (StoreFailure failure) {
      recover(batch, failure);
      return;
    }
    if (!response.succeeded()) {
      unsettled = batch;
      mustCheck = true;
      return;
    }
    long revision = response.headerOrEmpty().revision();
    for (Step step : batch) {
      step.state = State.DONE;
      step.writtenAt = revision;
    }
    written += batch.size();
    mustCheck = revision != expectedRevision;
    checked = mustCheck ? checked : revision;
    // In Conclave, each write of a transaction takes one index.
    expectedRevision = revision + (store.isEtcd() ? 1 : batch.size());
  }

  private void recover(List<Step> batch, StoreFailure failure) throws StoreFailure {
    mustCheck = true;
    if (failure.isTemporary()) {
      unsettled = batch;
      hasLostResponse = true;
      throw failure;
    }
    if (failure.isUnknownLease()) {
      Set<Long> alive = store.leases();
      steps.stream()
          .filter(step -> step.isPending() && leaseOf(step) != 0 && !alive.contains(leaseOf(step)))
          .forEach(step -> leaveOut(step, State.LEASE_ENDED));
      if (!batch.stream().allMatch(Step::isPending)) {
        return;
      }
    }
    if (failure.isTooLarge() || failure.hasTooManyOperations()) {
      // The limits may be assumed, or those of another member before a failover.
      if (!plan.isAtomic && batch.size() > 1) {
        limits = new TxnLimits(batch.size() / 2, limits.bytes());
        return;
      }
    }
    throw failure;
  }

  private TxnRequest transaction(List<Step> batch) throws IOException {
    List<Compare> compares = new ArrayList<>();
    List<RequestOp> writes = new ArrayList<>();
    for (Step step : batch) {
      compares.add(step.isAsPlanned());
      writes.add(step.isDelete() ? Store.delete(KeyRange.of(step.key)) : put(step));
    }
    if (plan.isAtomic && written == 0) {
      compares.addAll(plan.guard());
    }
    return new TxnRequest().compare(compares).success(writes);
  }

  private RequestOp put(Step step) throws IOException {
    PutRequest put =
        new PutRequest()
            .key(step.key)
            .value(plan.values.read(step.valueOrNull))
            .lease(leaseOf(step));
    return new RequestOp().requestPut(put);
  }

  private long leaseOf(Step step) {
    return step.expiring ? newLease : step.lease;
  }
}
