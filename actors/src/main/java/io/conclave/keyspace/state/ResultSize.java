package io.conclave.keyspace.state;

import io.conclave.base.ShortLists;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.tree.BulkDelete;
import io.conclave.keyspace.tree.RangeReader;
import java.util.List;

/** Estimates the cost of a v3 operation before it runs, without visiting all of its keys. */
public final class ResultSize {
  private ResultSize() {}

  /**
   * Returns the size of the keys and values that a read has to visit, in either branch.
   *
   * @param bytesMax counting stops above this size
   */
  public static long scannedBytes(ReadView tree, KeyOperation operation, long bytesMax) {
    long bytes = 0;
    if (operation instanceof Range range) {
      bytes = RangeReader.scannedBytes(KeySpace.behind(tree).root(), range, bytesMax);
    } else if (operation instanceof Txn txn) {
      for (Compare compare : txn.compares()) {
        bytes += RangeReader.bytes(KeySpace.behind(tree).root(), compare.keys(), bytesMax - bytes);
      }
      for (List<KeyOperation> branch : List.of(txn.success(), txn.failure())) {
        for (KeyOperation each : branch) {
          bytes += scannedBytes(tree, each, bytesMax - bytes);
        }
      }
    }
    return bytes;
  }

  /** Returns the heap needed to sort the ranges of an operation, which happens one at a time. */
  public static long sortBytes(ReadView tree, KeyOperation operation) {
    return switch (operation) {
      case Range range -> RangeReader.sortBytes(KeySpace.behind(tree).root(), range);
      case Txn txn -> Math.max(sortBytes(tree, txn.success()), sortBytes(tree, txn.failure()));
      default -> 0;
    };
  }

  private static long sortBytes(ReadView tree, List<KeyOperation> branch) {
    return branch.stream().mapToLong(each -> sortBytes(tree, each)).max().orElse(0);
  }

  /**
   * Whether the deletes of an operation copy so many directories that these, the keys and the
   * history would together exceed {@code heapBytesMax}.
   */
  public static boolean deletesExceed(KeySpace tree, KeyOperation operation, long heapBytesMax) {
    long keyBytes = tree.treeHeapBytes();
    long room = Math.max(heapBytesMax / 8, heapBytesMax - keyBytes - tree.changes().heapBytes());
    return 2 * keyBytes > room && deleteCopiesBytes(tree, operation, room) > room;
  }

  /** Counting stops above {@code bytesMax}. */
  private static long deleteCopiesBytes(KeySpace tree, KeyOperation operation, long bytesMax) {
    long bytes = 0;
    if (operation instanceof DeleteRange delete && !delete.keys().isOneKey()) {
      bytes = BulkDelete.copiedBytes(tree.root(), delete.keys());
    } else if (operation instanceof Txn txn) {
      for (List<KeyOperation> branch : List.of(txn.success(), txn.failure())) {
        for (KeyOperation each : branch) {
          bytes += bytes > bytesMax ? 0 : deleteCopiesBytes(tree, each, bytesMax - bytes);
        }
      }
    }
    return bytes;
  }

  /** Whether the result of an operation can contain keys and values. */
  public static boolean returnsKeys(KeyOperation operation) {
    return switch (operation) {
      case Range range -> !range.countOnly();
      case Put put -> put.previous();
      case DeleteRange delete -> delete.previous();
      case Txn txn ->
          ShortLists.any(txn.success(), ResultSize::returnsKeys)
              || ShortLists.any(txn.failure(), ResultSize::returnsKeys);
    };
  }

  /** Returns an upper bound of {@link KeyResult#copiedBytes} for a write, in any tree. */
  public static long copiedBytesMax(KeyOperation operation) {
    return HistoryLimits.EVENT_BYTES
        + switch (operation) {
          case Txn txn -> Math.max(copiedBytesMax(txn.success()), copiedBytesMax(txn.failure()));
          case Range range when returnsKeys(range) -> copiedBytesMax(range.keys());
          case Put put when returnsKeys(put) -> copiedBytesMax(KeyRange.of(put.key()));
          case DeleteRange delete when returnsKeys(delete) -> copiedBytesMax(delete.keys());
          default -> 0;
        };
  }

  private static long copiedBytesMax(List<KeyOperation> branch) {
    return ShortLists.sum(branch, ResultSize::copiedBytesMax);
  }

  private static long copiedBytesMax(KeyRange keys) {
    return keys.isOneKey()
        ? KeyValue.copiedBytes(keys.key().length(), HeapBytes.SHARED_VALUE_BYTES_MIN - 1)
        : Transaction.COPIED_BYTES_MAX;
  }
}
