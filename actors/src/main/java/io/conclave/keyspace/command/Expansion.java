package io.conclave.keyspace.command;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyPath;
import java.util.Arrays;

/**
 * Estimates, without reading the tree, the heap that a write takes beyond its length:
 *
 * <ul>
 *   <li>A component of a key may have two bytes, but the write creates or copies a directory of
 *       over a hundred bytes for it.
 *   <li>A put that keeps its value copies that value into the tree and the history.
 *   <li>The keys and the small values of a transaction are copied into the tree, the events and the
 *       history, whereas a large value is shared.
 * </ul>
 *
 * <p>A usual path and a usual length are left out, because the other limits on writes allow for
 * them. So the estimate is 0 for almost every write.
 */
public final class Expansion {
  private static final long DIRECTORY_BYTES = HeapBytes.ofDirectory(1);
  private static final long USUAL_BYTES = 12 * DIRECTORY_BYTES;

  private static final long USUAL_COPIED_BYTES = 256 << 10;
  private static final long COPIES = 3;

  /** The value is unknown, so this is the most that its copies can take. */
  private static final long KEPT_VALUE_BYTES = COPIES * HeapBytes.SHARED_VALUE_BYTES_MIN;

  /** Each directory above a v2 key with a TTL also has an index of deadlines. */
  private static final long V2_DIRECTORY_BYTES =
      DIRECTORY_BYTES + HeapBytes.EXPIRY_INDEX_BYTES + HeapBytes.ofDeadline(1);

  /** The last key that was counted. The next one shares the directories of their common prefix. */
  private Bytes previous = Bytes.EMPTY;

  private long bytes;

  /** The length of the keys and small values. */
  private long copiedBytes;

  private Expansion() {}

  /** Returns the estimate for a command, in bytes. */
  public static long bytesOf(Command command) {
    return switch (command) {
      case Command.WithCaller withCaller -> bytesOf(withCaller.command());
      case Command.Operate(KeyOperation operation) -> bytesOf(operation);
      case Command.Set set -> bytesOf(set.key());
      case Command.Create create -> bytesOf(create.key());
      case Command.CreateInOrder create -> bytesOf(create.parent());
      case Command.Update update -> bytesOf(update.key());
      case Command.CompareAndSwap swap -> bytesOf(swap.key());
      case Command.Delete delete -> bytesOf(delete.key());
      case Command.CompareAndDelete delete -> bytesOf(delete.key());
      default -> 0;
    };
  }

  /** Returns the estimate for an operation, in bytes. It counts both branches of a transaction. */
  public static long bytesOf(KeyOperation operation) {
    var count = new Expansion();
    count.add(operation);
    return beyondUsual(count.bytes) + COPIES * Math.max(0, count.copiedBytes - USUAL_COPIED_BYTES);
  }

  /** Returns the estimate for the directories that a key does not share with another, in bytes. */
  public static long bytesOf(Bytes key, Bytes other) {
    return beyondUsual(directoryBytes(key, other));
  }

  private static long bytesOf(KeyPath key) {
    return beyondUsual(key.depth() * V2_DIRECTORY_BYTES);
  }

  private static long beyondUsual(long bytes) {
    return Math.max(0, bytes - USUAL_BYTES);
  }

  private void add(KeyOperation operation) {
    switch (operation) {
      case KeyOperation.Put put -> {
        add(put.key());
        int length = put.value().length();
        copiedBytes += length < HeapBytes.SHARED_VALUE_BYTES_MIN ? length : 0;
        bytes += put.keepsValue() ? KEPT_VALUE_BYTES : 0;
      }
      case KeyOperation.Range range -> keepTree();
      case KeyOperation.DeleteRange delete -> {
        if (delete.previous() || !delete.keys().isOneKey()) {
          keepTree();
        }
        add(delete.keys().key());
      }
      case KeyOperation.Txn txn -> {
        txn.success().forEach(this::add);
        txn.failure().forEach(this::add);
      }
    }
  }

  private void add(Bytes key) {
    bytes += directoryBytes(key, previous);
    copiedBytes += key.length();
    previous = key;
  }

  /**
   * The result of a read or a delete may keep the tree, so the next write copies its path again.
   */
  private void keepTree() {
    previous = Bytes.EMPTY;
  }

  private static long directoryBytes(Bytes key, Bytes other) {
    byte[] whole = key.unsafeArray();
    int common = Arrays.mismatch(whole, other.unsafeArray());
    int count = 0;
    for (int at = common < 0 ? whole.length : common; at < whole.length; at++) {
      count += whole[at] == '/' ? 1 : 0;
    }
    return count * DIRECTORY_BYTES;
  }
}
