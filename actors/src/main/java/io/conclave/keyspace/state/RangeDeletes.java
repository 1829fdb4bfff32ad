package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.tree.BulkDelete;
import io.conclave.keyspace.tree.FlatWalk;
import io.conclave.keyspace.tree.InheritedTtl;
import io.conclave.keyspace.tree.KeyCount;
import java.util.ArrayList;
import java.util.List;

/**
 * Chooses among the three ways to delete many keys:
 *
 * <ul>
 *   <li><b>One by one</b> is the usual way. Each key takes an index and gets a v2 event.
 *   <li><b>A cut</b> has the same effect, but changes the tree only once. It is for many keys,
 *       unless the history must have them one by one.
 *   <li><b>A bulk delete</b> takes one index and has no v2 events. It is for keys whose events
 *       would take too much memory. Clients see the difference, so its conditions must never
 *       change.
 * </ul>
 */
final class RangeDeletes {
  /** Fewer keys are taken out of the tree one by one. */
  private static final int MANY_KEYS = 1024;

  /** Finding the keys of a lease in the tree takes about a sixteenth of the time of a delete. */
  private static final int VISITS_PER_DELETE = 16;

  private RangeDeletes() {}

  /**
   * Deletes a range at revision {@code at}, and returns the number of its keys.
   *
   * @param isTooLarge whether the keys exceed what their transaction may still copy
   */
  static long ofRange(KeyWrites writes, KeyRange range, boolean isTooLarge, long at) {
    if (isTooLarge) {
      return writes.removeInBulk(range, at);
    }
    long count = range.isOneKey() ? 0 : KeyCount.of(writes.root(), range);
    if (count >= MANY_KEYS && tryCut(writes, BulkDelete.ofRange(writes.frozenRoot(), range), at)) {
      return count;
    }
    List<Bytes> keys = new ArrayList<>();
    for (FlatWalk walk = new FlatWalk(writes.root(), range); walk.next(); ) {
      keys.add(walk.key());
    }
    keys.forEach(key -> writes.remove(key, at));
    return keys.size();
  }

  /** Deletes the keys of a lease that ends. */
  static void ofLease(KeyWrites writes, Lease lease) {
    long at = writes.index() + 1;
    if (lease.isLarge() && writes.supports(CommandVersion.UNLIMITED)) {
      writes.removeInBulk(BulkDelete.ofLease(writes.root(), lease.id()), at);
      return;
    }
    boolean areMany =
        lease.lazyKeys().size() >= Math.max(MANY_KEYS, writes.root().keys() / VISITS_PER_DELETE);
    if (!areMany || !tryCut(writes, BulkDelete.ofLease(writes.frozenRoot(), lease.id()), at)) {
      lease.keys().forEach(key -> writes.remove(key, at));
    }
  }

  private static boolean tryCut(KeyWrites writes, BulkDelete.Split split, long at) {
    boolean mayCut =
        writes.supports(CommandVersion.LARGE_DELETE)
            && !InheritedTtl.appliesToAny(writes.root(), split.deleted());
    if (mayCut) {
      writes.cutOut(split, at);
    }
    return mayCut;
  }
}
