package io.conclave.keyspace.state;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.KeyCount;
import io.conclave.keyspace.tree.Leases;
import java.util.List;

/** Predicts whether applying a command takes too long for a thread that has other work. */
final class LongCommands {
  /** Deleting or comparing this many keys takes some milliseconds. */
  private static final int KEYS_MAX = 5_000;

  /** The size of leases that have about as many keys. */
  private static final int LEASE_BYTES_MAX = 256 << 10;

  private LongCommands() {}

  static boolean mayTakeLong(Directory root, Leases leases, Command command) {
    return switch (command) {
      case Command.WithCaller withCaller -> mayTakeLong(root, leases, withCaller.command());
      case Command.Operate(KeyOperation operation) -> visitedKeys(root, operation) > KEYS_MAX;
      case Command.Delete delete ->
          delete.recursive()
              && root.descendantOrNull(delete.key().names()) instanceof Directory directory
              && directory.keys() > KEYS_MAX;
      case Command.Revoke(long id) -> {
        Lease lease = leases.findOrNull(id);
        yield lease != null && lease.heapBytes() > LEASE_BYTES_MAX;
      }
      case Command.ExpireLeases(LeaseClock clock) ->
          leases.earliestCheck() <= clock.confirmedAt() && leases.heapBytes() > LEASE_BYTES_MAX;
      case Command.SkipIndexes jump -> leases.heapBytes() > LEASE_BYTES_MAX;
      default -> false;
    };
  }

  private static long visitedKeys(Directory root, KeyOperation operation) {
    return switch (operation) {
      case KeyOperation.DeleteRange delete -> count(root, delete.keys());
      case KeyOperation.Txn txn -> {
        long compared = 0;
        for (KeyOperation.Compare compare : txn.compares()) {
          compared += count(root, compare.keys());
        }
        yield compared + visitedKeys(root, txn.success()) + visitedKeys(root, txn.failure());
      }
      default -> 0;
    };
  }

  private static long visitedKeys(Directory root, List<KeyOperation> branch) {
    long keys = 0;
    for (KeyOperation each : branch) {
      keys += visitedKeys(root, each);
    }
    return keys;
  }

  private static int count(Directory root, KeyRange keys) {
    return keys.isOneKey() ? 0 : KeyCount.of(root, keys);
  }
}
