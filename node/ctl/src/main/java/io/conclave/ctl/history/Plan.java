package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step.State;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Writes of keys that {@link UndoRun} carries out, each only if its key is still as it was read.
 */
public abstract class Plan {
  /** The heap of a step and its entry in the map, without the key. */
  private static final int STEP_BYTES = 246;

  /** Keys that the user may not write are found by bisection, with at most this many requests. */
  private static final int PERMISSION_PROBES_MAX = 2000;

  public final Store store;
  public final ValueSpool values;
  final Expiring expiring;

  /** The keys that differ from their wanted state. */
  public final SortedMap<Bytes, Step> steps = new TreeMap<>();

  /** The revision that the plan is based on. */
  public long revision;

  TxnLimits limits = TxnLimits.BATCH;
  public boolean isAtomic = true;

  private long heapBytesLeft = Runtime.getRuntime().maxMemory() / 2;
  private int probesLeft = PERMISSION_PROBES_MAX;

  protected Plan(Store store, ValueSpool values, Expiring expiring) {
    this.store = store;
    this.values = values;
    this.expiring = expiring;
  }

  /** Returns keys that include those of all steps. */
  public abstract Scope scope();

  /** Whether the run reads the cluster's history to find the writes of other clients. */
  protected boolean readsHistory(boolean hasWritten) throws StoreFailure {
    return true;
  }

  /** Returns further comparisons for the one transaction of an atomic plan. */
  protected List<Compare> guard() {
    return List.of();
  }

  /** Checks before the first write what the plan assumes, apart from the keys of its steps. */
  protected boolean stillHolds() throws StoreFailure, IOException {
    return true;
  }

  /**
   * Adds the step of a key that has none.
   *
   * @param remedy how the user can make the plan smaller
   */
  protected final Step add(Bytes key, String remedy) throws StoreFailure {
    heapBytesLeft -= STEP_BYTES + key.length();
    if (heapBytesLeft < 0) {
      throw new StoreFailure(
          "the plan has more than %d keys, which do not fit into the memory; %s, or raise the heap, as with JAVA_OPTS=-Xmx4g"
              .formatted(steps.size(), remedy));
    }
    Step step = new Step(key);
    steps.put(key, step);
    return step;
  }

  final void remove(Step step) {
    steps.remove(step.key);
    heapBytesLeft += STEP_BYTES + step.key.length();
  }

  /**
   * Returns the pending steps. Those that free space come first, so that a full store takes the
   * others.
   */
  final List<Step> inOrderOfWrites() {
    return matching(Step::isPending).stream()
        .sorted(Comparator.comparing((Step step) -> !step.isDelete()).thenComparing(Step::grows))
        .toList();
  }

  public final List<Step> matching(Predicate<Step> wanted) {
    return steps.values().stream().filter(wanted).toList();
  }

  public final boolean hasPlannedValue(Step step, KeyValue kv) throws IOException {
    Bytes value = kv.value();
    return !step.isDelete()
        && step.valueBytes() == value.length()
        && values.read(step.valueOrNull).equals(value);
  }

  protected final void leaveOutDenied(List<Step> sorted) throws StoreFailure {
    if (!findDenied(sorted)) {
      throw deniedInManyParts();
    }
  }

  protected static StoreFailure deniedInManyParts() {
    return new StoreFailure(
        "permission denied: your write permissions cover the changed keys only in many small"
            + " parts, or not at all; name a prefix that you may write, or use another user");
  }

  /** Marks the denied steps in their order, and returns false if the probes did not suffice. */
  protected final boolean findDenied(List<Step> sorted) throws StoreFailure {
    if (sorted.isEmpty() || store.mayWrite(span(sorted))) {
      return true;
    }
    if (sorted.size() == 1) {
      sorted.getFirst().state = State.DENIED;
      return true;
    }
    probesLeft -= 2;
    return probesLeft >= 0
        && findDenied(sorted.subList(0, sorted.size() / 2))
        && findDenied(sorted.subList(sorted.size() / 2, sorted.size()));
  }

  private KeyRange span(List<Step> sorted) {
    Bytes first = sorted.getFirst().key;
    if (sorted.size() == 1) {
      return KeyRange.of(first);
    }
    Bytes last = sorted.getLast().key;
    return sorted.size() == steps.size()
        ? scope().keys()
        : Scope.span(KeyRange.of(first), KeyRange.of(last));
  }

  /**
   * Decides whether one transaction holds the plan, and leaves out the steps that none holds.
   *
   * @param reported the limits of the member, if it reports them
   * @param guard the largest size of {@link #guard}
   */
  protected final void fitIntoTransactions(Optional<TxnLimits> reported, TxnLimits guard)
      throws StoreFailure {
    TxnLimits pending = sizeOf(matching(Step::isPending));
    limits = reported.orElse(TxnLimits.BATCH);
    if (reported.isEmpty() && pending.operations() > 0) {
      limits = EtcdLimits.probe(store, pending.plus(guard));
    }
    matching(step -> step.isPending() && step.requestBytes() > limits.bytes())
        .forEach(step -> step.state = State.TOO_LARGE);
    TxnLimits rest = sizeOf(matching(Step::isPending));
    isAtomic = rest.min(limits).equals(rest);
    limits = isAtomic ? limits : limits.min(TxnLimits.BATCH);
  }

  /** Whether one transaction holds the pending steps and a guard. */
  public final boolean hasRoomFor(TxnLimits guard) {
    TxnLimits all = sizeOf(matching(Step::isPending)).plus(guard);
    return all.min(limits).equals(all);
  }

  private static TxnLimits sizeOf(List<Step> steps) {
    long bytes = steps.stream().mapToLong(Step::requestBytes).sum();
    return new TxnLimits(steps.size(), (int) Math.min(bytes, Integer.MAX_VALUE));
  }
}
