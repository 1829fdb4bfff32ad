package io.conclave.etcd.v3;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.KeySpace;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Computes the hashes of a {@link StoreDigest}. The hash of a set is the sum of those of its
 * elements, so one pass over the history gives the hash at every revision, however far a member has
 * compacted. Members of different releases compare these hashes, so the functions must not change.
 */
final class StoreHashes {
  /** The distance between the selected revisions doubles after this many of them. */
  private static final int REVISIONS_PER_STEP = 512;

  private static final int REVISIONS_MAX = 8192;

  private StoreHashes() {}

  /** Returns the hashes of all keys at the selected revisions. */
  static NavigableMap<Long, Long> keys(KeySpace tree) {
    ChangeHistory history = tree.changes();
    long oldest = Math.max(history.compacted(), history.first() - 1);
    // Each entry first holds what the changes since the entry before it have added.
    NavigableMap<Long, Long> hashes = selectRevisions(oldest, tree.revision());
    for (List<RevisionChanges> some = history.load(hashes.firstKey() + 1);
        !some.isEmpty();
        some = history.load(some.getLast().revision() + 1)) {
      for (RevisionChanges changes : some) {
        long selected = hashes.ceilingKey(changes.revision());
        changes.forEach(KeyRange.ALL, change -> hashes.merge(selected, added(change), Long::sum));
      }
    }
    long hash = 0;
    for (KeyValue key : BaseKeys.live(tree, KeyRange.ALL)) {
      hash += of(key);
    }
    for (Map.Entry<Long, Long> entry : hashes.descendingMap().entrySet()) {
      hash -= entry.setValue(hash);
    }
    return hashes;
  }

  /** Older revisions are multiples of a power of two, so that other members select them too. */
  private static NavigableMap<Long, Long> selectRevisions(long oldest, long newest) {
    NavigableMap<Long, Long> selected = new TreeMap<>();
    long revision = newest;
    do {
      selected.put(revision, 0L);
      long step = 1L << (selected.size() / REVISIONS_PER_STEP);
      revision = (revision - 1) & -step;
    } while (revision > 0 && revision >= oldest && selected.size() < REVISIONS_MAX);
    return selected;
  }

  private static long added(KeyChange change) {
    return change.now().map(StoreHashes::of).orElse(0L)
        - change.previous().map(StoreHashes::of).orElse(0L);
  }

  /** The lease is left out, because an import detaches a key whose lease is missing. */
  private static long of(KeyValue key) {
    Revisions revisions = key.revisions();
    return mix(
        of(key.key()),
        of(key.content()),
        revisions.created(),
        revisions.modified(),
        revisions.version());
  }

  static long auth(AuthRecords auth) {
    long hash = 0;
    for (var user : auth.users.entrySet()) {
      hash += mix(of(user.getKey()), sum(user.getValue().roles()));
    }
    for (var role : auth.roles.entrySet()) {
      long permissions =
          role.getValue().permissions().stream()
              .mapToLong(one -> mix(one.type(), of(one.keys().key()), of(one.keys().end())))
              .sum();
      hash += mix(permissions, of(role.getKey()));
    }
    return hash;
  }

  /** The TTLs are left out, because each member applies its own minimum to them. */
  static long rest(KeySpace tree, AuthRecords auth) {
    long hash = auth.isEnabled ? 1 : 0;
    for (Lease lease : tree.allLeases()) {
      hash += mix(lease.id(), sum(lease.lazyKeys()));
    }
    return hash;
  }

  private static long sum(List<Bytes> names) {
    long hash = 0;
    for (Bytes name : names) {
      hash += of(name);
    }
    return hash;
  }

  private static long of(Value value) {
    return mix(value.length(), FileValue.checksumOf(value));
  }

  private static long mix(long... numbers) {
    long hash = 1;
    for (long number : numbers) {
      hash = (hash + number) * 0x9E3779B97F4A7C15L;
      hash ^= hash >>> 29;
    }
    return hash;
  }
}
