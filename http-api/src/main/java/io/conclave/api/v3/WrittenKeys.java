package io.conclave.api.v3;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.key.KeyRange;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Detects conflicting writes in one branch of a transaction: no key may be put twice, or both put
 * and deleted, whichever branches of nested transactions are taken. The checks run in the order of
 * etcd 3.4, which also ignores open-ended delete ranges.
 */
final class WrittenKeys {
  private static final Bytes NUL = Bytes.adopt(new byte[1]);

  private final Set<Bytes> puts = new HashSet<>();

  /** The deleted ranges, from first key to exclusive end. They do not overlap. */
  private final NavigableMap<Bytes, Bytes> deleted = new TreeMap<>();

  private boolean overlaps;

  static boolean overlap(List<KeyOperation> branch) {
    return new WrittenKeys(branch).overlaps;
  }

  private WrittenKeys(List<KeyOperation> branch) {
    for (KeyOperation each : branch) {
      if (each instanceof DeleteRange(KeyRange keys, boolean previous)) {
        delete(keys.key(), keys.isOneKey() ? keys.key().concat(NUL) : keys.end());
      }
    }
    for (KeyOperation each : branch) {
      if (each instanceof Txn txn) {
        add(new WrittenKeys(txn.success()), new WrittenKeys(txn.failure()));
      }
    }
    for (KeyOperation each : branch) {
      if (each instanceof Put put) {
        overlaps |= !puts.add(put.key()) || isDeleted(put.key());
      }
    }
  }

  /**
   * Adds the branches of a nested transaction. Only one of them runs, so they may write the same
   * keys.
   */
  private void add(WrittenKeys success, WrittenKeys failure) {
    overlaps |= success.overlaps || failure.overlaps;
    Set<Bytes> either = new HashSet<>(success.puts);
    either.addAll(failure.puts);
    for (Bytes key : either) {
      overlaps |= !puts.add(key) || isDeleted(key);
    }
    success.deleted.forEach(this::delete);
    failure.deleted.forEach(this::delete);
  }

  private boolean isDeleted(Bytes key) {
    Map.Entry<Bytes, Bytes> before = deleted.floorEntry(key);
    return before != null && key.compareTo(before.getValue()) < 0;
  }

  private void delete(Bytes first, Bytes end) {
    if (first.compareTo(end) >= 0) {
      return;
    }
    Bytes from = first;
    Bytes to = end;
    for (var near = deleted.floorEntry(to); near != null; near = deleted.floorEntry(to)) {
      if (near.getValue().compareTo(from) < 0) {
        break;
      }
      deleted.remove(near.getKey());
      from = near.getKey().compareTo(from) < 0 ? near.getKey() : from;
      to = near.getValue().compareTo(to) > 0 ? near.getValue() : to;
    }
    deleted.put(from, to);
  }
}
