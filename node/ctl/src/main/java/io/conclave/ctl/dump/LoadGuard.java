package io.conclave.ctl.dump;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step;
import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TxnLimits;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Notices other clients' changes of what a load does not write, or has written: the keys that have
 * their values, and new keys in a pruned prefix. Comparisons in the load's transaction do that if
 * they fit. Otherwise the keys are read again.
 */
final class LoadGuard {
  /** Keys with a lease may change all the time, and then fail the comparison of their prefix. */
  private static final int ATTEMPTS_MAX = 3;

  private static final int COMPARE_BYTES = 32;

  /** The keys that were found to differ from the file. */
  final SortedSet<Bytes> changed = new TreeSet<>();

  private final LoadPlan plan;
  private final Store store;
  private final List<KeyRange> pruned;
  private final ValuePages pages;

  /** The revision before the keys were last read. */
  private long revision;

  private int attempts;
  private boolean wasComplete;

  LoadGuard(LoadPlan plan, List<Bytes> pruned, ValuePages pages) {
    this.plan = plan;
    this.store = plan.store;
    this.pruned = pruned.stream().map(KeyRange::withPrefix).toList();
    this.pages = pages;
  }

  /** Returns what all comparisons would add to a transaction. */
  TxnLimits size() {
    return sizeWith(plan.unchanged);
  }

  private TxnLimits sizeWith(List<Step> keys) {
    long bytes =
        pruned.stream().mapToLong(range -> COMPARE_BYTES + 2L * range.key().length()).sum()
            + keys.stream().mapToLong(step -> COMPARE_BYTES + (long) step.key.length()).sum();
    return new TxnLimits(pruned.size() + keys.size(), (int) Math.min(bytes, Integer.MAX_VALUE));
  }

  /** Returns the comparisons for the next attempt at an atomic plan. */
  List<Compare> compares() {
    boolean isTried = ++attempts <= ATTEMPTS_MAX;
    wasComplete = isTried && plan.hasRoomFor(size());
    List<Compare> all = new ArrayList<>();
    if (isTried && plan.hasRoomFor(sizeWith(List.of()))) {
      for (KeyRange range : pruned) {
        all.add(
            new Compare()
                .key(range.key())
                .rangeEnd(range.end())
                .target(Compare.CompareTarget.MOD)
                .result(Compare.CompareResult.LESS)
                .modRevision(Math.max(revision, plan.revision) + 1));
      }
    }
    if (wasComplete) {
      plan.unchanged.forEach(step -> all.add(step.isAsPlanned()));
    }
    return all;
  }

  /** Whether the last transaction had all comparisons, so that its success needs no check. */
  boolean wasComplete() {
    return wasComplete;
  }

  /**
   * Reads the keys again, and returns whether none has {@linkplain #changed changed}. The prefixes
   * come first: a key that is still the same after their listing was the same during it.
   */
  boolean holds() throws StoreFailure, IOException {
    long now = plan.currentRevision();
    if (now != Math.max(revision, plan.revision)) {
      for (KeyRange range : pruned) {
        findNewKeys(range);
      }
      findChangedValues();
      revision = now;
    }
    return changed.isEmpty();
  }

  private void findNewKeys(KeyRange range) throws StoreFailure, IOException {
    List<Bytes> unknown = new ArrayList<>();
    var listing = new KeyPages(store, range, 0);
    for (List<KeyValue> page = listing.next(); !page.isEmpty(); page = listing.next()) {
      page.stream().filter(this::isUnknown).map(KeyValue::key).forEach(unknown::add);
    }
    if (!unknown.isEmpty()) {
      TtlKeys expiring = TtlKeys.find(store, List.of(range));
      pages.read( // etcd 3.7 lists keys without their leases.
          unknown,
          ValuePages::each,
          found -> {
            if (found.lease() == 0 && !expiring.contains(found.key())) {
              changed.add(found.key());
            }
          });
    }
  }

  private boolean isUnknown(KeyValue listed) {
    Step step = plan.steps.get(listed.key());
    if (step != null) {
      return step.isDelete() && !step.isPending() && listed.modRevision() != step.modRevision;
    }
    return listed.lease() == 0
        && plan.unchangedOrNull(listed.key()) == null
        && !plan.leasedInFile.contains(listed.key());
  }

  private void findChangedValues() throws StoreFailure, IOException {
    List<Step> written = plan.matching(step -> step.state == State.DONE && !step.isDelete());
    written.forEach(step -> step.modRevision = step.writtenAt);
    List<Bytes> keys =
        Stream.concat(plan.unchanged.stream(), written.stream()).map(step -> step.key).toList();
    Set<Bytes> doubtful = new HashSet<>(keys);
    pages.read(
        keys,
        ValuePages::eachName,
        found -> {
          if (found.modRevision() == stepOf(found).modRevision) {
            doubtful.remove(found.key());
          }
        });
    pages.read(
        List.copyOf(doubtful),
        ValuePages::each,
        found -> {
          if (plan.hasPlannedValue(stepOf(found), found)) {
            stepOf(found).modRevision = found.modRevision();
            doubtful.remove(found.key());
          }
        });
    changed.addAll(doubtful);
  }

  private Step stepOf(KeyValue found) {
    Step unchanged = plan.unchangedOrNull(found.key());
    return unchanged != null ? unchanged : Objects.requireNonNull(plan.steps.get(found.key()));
  }
}
