package io.conclave.keyspace.state;

import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.tree.RangeReader;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Handles the ranges of a v3 operation that read at older revisions. These reads never enter the
 * log, because reconstructing old keys can take long and may read the disk. Instead, the member
 * that received the request reads them itself and inserts them into the result.
 */
public final class PastReads {
  /**
   * A result up to this size is copied if its old tree is larger, so that the response does not
   * keep that tree alive.
   */
  private static final long COPIED_BYTES_MAX = 1 << 20;

  private PastReads() {}

  /** Returns the ranges that an operation reads at each older revision, in either branch. */
  public static NavigableMap<Long, List<KeyRange>> ranges(KeyOperation operation) {
    NavigableMap<Long, List<KeyRange>> ranges = new TreeMap<>();
    collect(operation, ranges);
    return ranges;
  }

  private static void collect(KeyOperation operation, Map<Long, List<KeyRange>> ranges) {
    if (operation instanceof Range range && range.revision() > 0) {
      ranges.computeIfAbsent(range.revision(), revision -> new ArrayList<>()).add(range.keys());
    } else if (operation instanceof Txn txn) {
      txn.success().forEach(each -> collect(each, ranges));
      txn.failure().forEach(each -> collect(each, ranges));
    }
  }

  /** Returns the operation with each read at an older revision replaced by a cheap placeholder. */
  public static KeyOperation without(KeyOperation operation) {
    return switch (operation) {
      case Range range when range.revision() > 0 -> Range.of(KeyRange.of(range.keys().key()));
      case Txn txn -> new Txn(txn.compares(), without(txn.success()), without(txn.failure()));
      default -> operation;
    };
  }

  private static List<KeyOperation> without(List<KeyOperation> operations) {
    return operations.stream().map(PastReads::without).toList();
  }

  /** Like {@link ResultSize#sortBytes}, for an operation that also reads older revisions. */
  public static long sortBytes(ReadView tree, KeyOperation operation, Map<Long, OldKeys> trees) {
    return trees.values().stream()
        .mapToLong(old -> ResultSize.sortBytes(KeySpace.behind(tree).withKeys(old), operation))
        .reduce(ResultSize.sortBytes(tree, without(operation)), Math::max);
  }

  /**
   * Reads the older revisions of both branches, which may take long.
   *
   * @param trees the keys for each revision of {@link #ranges}
   * @return a function that inserts these reads into the result of the operation that {@link
   *     #without} returned
   */
  public static UnaryOperator<KeyResult> read(KeyOperation operation, Map<Long, OldKeys> trees) {
    if (operation instanceof Range range && range.revision() > 0) {
      OldKeys old = trees.get(range.revision());
      long copiedBytesMax =
          Math.clamp(old.heapBytes(), Transaction.COPIED_BYTES_MAX, COPIED_BYTES_MAX);
      KeyResult found = RangeReader.read(old.root(), range, copiedBytesMax);
      return placeholder -> found;
    }
    if (!(operation instanceof Txn txn)) {
      return result -> result;
    }
    var success = txn.success().stream().map(each -> read(each, trees)).toList();
    var failure = txn.failure().stream().map(each -> read(each, trees)).toList();
    return result -> {
      KeyResult.Decided decided = (KeyResult.Decided) result;
      Iterator<KeyResult> parts = decided.results().iterator();
      List<KeyResult> results = new ArrayList<>();
      (decided.succeeded() ? success : failure)
          .forEach(complete -> results.add(complete.apply(parts.next())));
      return new KeyResult.Decided(decided.succeeded(), results);
    };
  }
}
