package io.conclave.keyspace.state;

import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.RangeReader;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Handles the ranges of a v3 operation that read at older revisions. These reads never enter the
 * log, because reconstructing an old tree can take long and members may not have the same history.
 * Instead, the member that received the request reads them itself and inserts them into the result.
 */
public final class PastReads {
  private PastReads() {}

  /** Returns the older revisions that an operation reads, in either branch of a transaction. */
  public static NavigableSet<Long> revisions(KeyOperation operation) {
    NavigableSet<Long> revisions = new TreeSet<>();
    collect(operation, revisions);
    return revisions;
  }

  private static void collect(KeyOperation operation, NavigableSet<Long> revisions) {
    if (operation instanceof Range range && range.revision() > 0) {
      revisions.add(range.revision());
    } else if (operation instanceof Txn txn) {
      txn.success().forEach(each -> collect(each, revisions));
      txn.failure().forEach(each -> collect(each, revisions));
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

  /**
   * Reads the older revisions of both branches, which may take long.
   *
   * @param trees the tree for each of the {@link #revisions}
   * @return a function that inserts these reads into the result of the operation that {@link
   *     #without} returned
   */
  public static UnaryOperator<KeyResult> read(KeyOperation operation, Map<Long, KeySpace> trees) {
    if (operation instanceof Range range && range.revision() > 0) {
      Directory root = trees.get(range.revision()).root();
      KeyResult found = RangeReader.read(root, range, Transaction.COPIED_BYTES_MAX);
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
