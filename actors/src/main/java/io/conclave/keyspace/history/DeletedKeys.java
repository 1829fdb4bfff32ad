package io.conclave.keyspace.history;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.function.Consumer;

/**
 * The keys that were deleted one by one in a {@link Page}, sorted, each with its create revision.
 * Neither the tree nor a later change leads to such a key, so this part of a page is in the heap.
 *
 * <p>All of it is one array, which snapshots store as it is. It begins with a table that has, for
 * each key, the offset of its bytes (4 bytes) and its create revision (8 bytes). The keys follow.
 */
final class DeletedKeys {
  private static final int ROW_BYTES = Integer.BYTES + Long.BYTES;
  private static final DeletedKeys NONE = new DeletedKeys(Bytes.EMPTY);

  private final byte[] array;

  private DeletedKeys(Bytes bytes) {
    this.array = bytes.unsafeArray();
  }

  static DeletedKeys of(SortedMap<Bytes, Long> createdByKey) {
    int tableBytes = ROW_BYTES * createdByKey.size();
    int keyBytes = createdByKey.keySet().stream().mapToInt(Bytes::length).sum();
    ByteBuffer table = ByteBuffer.allocate(tableBytes + keyBytes);
    ByteBuffer keys = table.duplicate().position(tableBytes);
    createdByKey.forEach((key, created) -> {
      table.putInt(keys.position()).putLong(created);
      key.writeTo(keys);
    });
    return restored(Bytes.adopt(table.array()));
  }

  /** The inverse of {@link #bytes}. */
  static DeletedKeys restored(Bytes bytes) {
    if (bytes.isEmpty()) {
      return NONE;
    }
    DeletedKeys keys = new DeletedKeys(bytes);
    require(
        bytes.length() > ROW_BYTES && keys.start(0) >= ROW_BYTES && keys.start(0) < bytes.length(),
        "the table of deleted keys has an invalid length");
    for (int row = 0; row < keys.count(); row++) {
      require(keys.start(row) < keys.end(row), "the table of deleted keys is out of order");
    }
    return keys;
  }

  Bytes bytes() {
    return Bytes.adopt(array);
  }

  /** Passes on the keys in {@code range} whose create revision is at most {@code revision}. */
  void forEachCreatedUpTo(long revision, KeyRange range, Consumer<Bytes> action) {
    for (int row = firstRowFrom(range.key().unsafeArray()); row < count(); row++) {
      Bytes key = Bytes.adopt(Arrays.copyOfRange(array, start(row), end(row)));
      if (!range.contains(key)) {
        return;
      }
      if (ByteBuffer.wrap(array).getLong(row * ROW_BYTES + Integer.BYTES) <= revision) {
        action.accept(key);
      }
    }
  }

  private int firstRowFrom(byte[] key) {
    int low = 0;
    int high = count();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(array, start(middle), end(middle), key, 0, key.length) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private int count() {
    return array.length == 0 ? 0 : start(0) / ROW_BYTES;
  }

  private int start(int row) {
    return ByteBuffer.wrap(array).getInt(row * ROW_BYTES);
  }

  private int end(int row) {
    return row + 1 < count() ? start(row + 1) : array.length;
  }
}
