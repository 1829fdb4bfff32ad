package io.conclave.keyspace.state;

import io.conclave.base.ShortLists;
import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.command.KeyOperation.Target;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.Outcome.Rejected;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import io.conclave.keyspace.tree.RangeReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Executes one v3 {@link KeyOperation} atomically, in two phases. The first evaluates all
 * comparisons and rejects the operation if necessary; only the second changes keys. So a comparison
 * in a nested transaction does not see the puts of the outer one, as in etcd.
 *
 * <p>Each change takes its own index, because v2 reports changes one by one. For v3, all changes
 * have the first of these indexes as their revision. A delete of very many keys is a single change.
 */
final class Transaction {
  /** A range within a transaction is copied into the result up to this size. */
  static final long COPIED_BYTES_MAX = 4 << 10;

  /**
   * Limit on the size of the keys that one transaction deletes one by one, with an index and a v2
   * event each. Before command version 6 it also limits all keys and values that a write visits.
   */
  static final long BYTES_MAX = 32 << 20;

  /**
   * Comparisons block the apply loop, so they may visit at most this many keys for each key in the
   * store, plus {@link #VISITS_EXTRA}.
   */
  private static final long VISITS_PER_KEY = 4;

  private static final long VISITS_EXTRA = 1_000_000;

  private final KeyWrites writes;
  private final long revision;
  private final boolean limitsBytes;

  /** For each executed transaction, whether its comparisons held, in execution order. */
  private final Deque<Boolean> decisions = new ArrayDeque<>();

  private long scannedBytes;
  private long visitsLeft;
  private long deletedBytes;

  /**
   * @param limitsBytes whether to enforce the size limits that apply before command version 6
   */
  Transaction(KeyWrites writes, boolean limitsBytes) {
    this.writes = writes;
    this.revision = writes.index() + 1;
    this.limitsBytes = limitsBytes;
    this.visitsLeft = VISITS_EXTRA + VISITS_PER_KEY * writes.root().keys();
  }

  Outcome apply(KeyOperation operation) {
    long before = writes.revision();
    Optional<Rejected> problem = decide(operation);
    if (problem.isPresent()) {
      return problem.get();
    }
    Optional<PrefixQuota> exceeded =
        writes.checkQuotas(check -> check.add(operation, decisions.iterator()));
    if (exceeded.isPresent()) {
      return new Outcome.OverQuota(exceeded.get());
    }
    KeyResult result = perform(operation);
    return new Outcome.Operated(result, writes.index() < revision ? before : revision, before);
  }

  private Optional<Rejected> decide(KeyOperation operation) {
    switch (operation) {
      case Range range -> countScannedBytes(range.keys());
      case DeleteRange delete -> countScannedBytes(delete.keys());
      case Put put -> {
        Lease lease = put.lease() == 0 ? null : writes.leases().findOrNull(put.lease());
        if (put.lease() != 0 && lease == null) {
          return Optional.of(Rejected.LEASE_NOT_FOUND);
        }
        boolean mustExist = put.keepsValue() || put.keepsLease();
        if (mustExist && writes.root().keyOrNull(put.key()) == null) {
          return Optional.of(Rejected.KEY_NOT_FOUND);
        }
        if (limitsBytes && lease != null && lease.isLarge()) {
          return Optional.of(Rejected.LEASE_FULL);
        }
      }
      case Txn txn -> {
        boolean holds = ShortLists.all(txn.compares(), this::holds);
        decisions.add(holds);
        for (KeyOperation each : holds ? txn.success() : txn.failure()) {
          Optional<Rejected> problem = isTooLarge() ? Optional.empty() : decide(each);
          if (problem.isPresent()) {
            return problem;
          }
        }
      }
    }
    return isTooLarge() ? Optional.of(Rejected.TOO_LARGE) : Optional.empty();
  }

  private void countScannedBytes(KeyRange keys) {
    if (limitsBytes) {
      // Counting stops on reaching the limit, not above it: old entries must keep their outcome.
      scannedBytes += RangeReader.bytes(writes.root(), keys, BYTES_MAX - 1);
    }
  }

  private boolean isTooLarge() {
    return scannedBytes > BYTES_MAX || visitsLeft < 0;
  }

  private boolean holds(Compare compare) {
    countScannedBytes(compare.keys());
    if (isTooLarge()) {
      return false;
    }
    FlatWalk walk = new FlatWalk(writes.root(), compare.keys());
    boolean any = false;
    while (walk.next()) {
      any = true;
      visitsLeft--;
      if (!holds(compare, walk.file())) {
        return false;
      }
    }
    return any || holds(compare, null);
  }

  private boolean holds(Compare compare, FileNode fileOrNull) {
    if (compare.target() == Target.VALUE) {
      return fileOrNull != null
          && holds(compare.relation(), writes.compared().order(fileOrNull.content(), compare));
    }
    Revisions revisions = fileOrNull == null ? null : fileOrNull.revisions();
    long number =
        revisions == null
            ? 0
            : switch (compare.target()) {
              case VERSION -> revisions.version();
              case CREATE -> revisions.created();
              case MOD -> revisions.modified();
              case LEASE -> fileOrNull.lease();
              case VALUE -> 0;
            };
    return holds(compare.relation(), Long.compare(number, compare.number()));
  }

  private static boolean holds(Relation relation, int order) {
    return switch (relation) {
      case EQUAL -> order == 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case NOT_EQUAL -> order != 0;
    };
  }

  private KeyResult perform(KeyOperation operation) {
    return switch (operation) {
      case Range range -> read(range, found -> found);
      case Put put -> put(put);
      case DeleteRange delete -> delete(delete);
      case Txn txn -> {
        boolean holds = decisions.remove();
        List<KeyResult> results = new ArrayList<>();
        for (KeyOperation each : holds ? txn.success() : txn.failure()) {
          results.add(perform(each));
        }
        yield new KeyResult.Decided(holds, results);
      }
    };
  }

  private KeyResult put(Put put) {
    FileNode before = writes.root().keyOrNull(put.key());
    Value value = put.keepsValue() && before != null ? before.content() : put.value();
    long lease = put.keepsLease() && before != null ? before.lease() : put.lease();
    writes.put(put.key(), value, lease, revision);
    return new KeyResult.Written(
        put.previous() && before != null
            ? Optional.of(before.toKeyValue(put.key()))
            : Optional.empty());
  }

  /** Reads a small range at once. Defers a large one, and a sort that may read values from disk. */
  private KeyResult read(Range range, Function<KeyResult.Found, KeyResult> result) {
    if (range.keys().isOneKey()
        || !ComparedValues.sortsLargeValues(writes.root(), range)
            && RangeReader.copiedBytes(writes.root(), range.keys(), COPIED_BYTES_MAX)
                <= COPIED_BYTES_MAX) {
      return result.apply(RangeReader.read(writes.root(), range, COPIED_BYTES_MAX));
    }
    Directory root = writes.frozenRoot();
    return new KeyResult.Deferred(
        () -> result.apply(RangeReader.read(root, range, COPIED_BYTES_MAX)));
  }

  private KeyResult delete(DeleteRange delete) {
    if (!delete.previous()) {
      return new KeyResult.Deleted(delete(delete.keys()), List.of());
    }
    KeyResult result =
        read(Range.of(delete.keys()), found -> new KeyResult.Deleted(found.count(), found.keys()));
    delete(delete.keys());
    return result;
  }

  /** Returns the number of deleted keys. */
  private long delete(KeyRange range) {
    long bytesMax = Math.max(COPIED_BYTES_MAX, BYTES_MAX - deletedBytes);
    long bytes =
        limitsBytes || range.isOneKey()
            ? 0
            : RangeReader.copiedBytes(writes.root(), range, bytesMax);
    boolean isTooLarge = bytes > bytesMax;
    deletedBytes += isTooLarge ? 0 : bytes;
    return RangeDeletes.ofRange(writes, range, isTooLarge, revision);
  }
}
