package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyBrowser.Entry;
import io.conclave.keyspace.command.KeyBrowser.Lock;
import io.conclave.keyspace.command.KeyBrowser.Locks;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.LockNames;
import io.conclave.keyspace.lease.Lease;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the locks and elections that {@link LockNames} recognizes. It visits only the keys of
 * leases and the keys with a TTL, through their indexes.
 */
final class LockSearch {
  private static final Bytes SLASH = Bytes.utf8("/");

  /** The search among leases, and that among TTLs, each end after this many bytes of keys. */
  private static final long EXAMINED_BYTES_MAX = 64 << 20;

  /** The search ends when the keys that it has found take this much memory. */
  private static final long FOUND_BYTES_MAX = 16 << 20;

  private static final int ENTRY_BYTES = 200;

  private record Level(Bytes prefix, Directory directory, Iterator<byte[]> names) {
    Level(Bytes prefix, Directory directory) {
      this(prefix, directory, directory.namesWithDeadlines());
    }
  }

  private final TreeBrowser tree;
  private final Map<Bytes, List<Entry>> queues = new TreeMap<>();
  private long examinedBytes;
  private long foundBytes;

  LockSearch(TreeBrowser tree) {
    this.tree = tree;
  }

  Locks run(Directory root, Leases leases) {
    boolean hasAllLeases = searchLeases(leases);
    examinedBytes = 0;
    boolean hasAllTtls = searchTtls(root);
    List<Lock> locks = new ArrayList<>();
    queues.forEach((name, queue) -> {
      queue.sort(Comparator.comparingLong(e -> e.file().orElseThrow().revisions().created()));
      locks.add(new Lock(name, queue));
    });
    return new Locks(locks, hasAllLeases && hasAllTtls);
  }

  private boolean searchLeases(Leases leases) {
    for (Lease lease : leases) {
      for (Bytes key : lease.lazyKeys()) {
        if (!mayExamine(key)) {
          return false;
        }
        examine(key, lease.id());
      }
    }
    return true;
  }

  private boolean searchTtls(Directory root) {
    Deque<Level> open = new ArrayDeque<>(List.of(new Level(SLASH, root)));
    while (!open.isEmpty()) {
      Level level = open.element();
      if (!level.names().hasNext()) {
        open.pop();
        continue;
      }
      Node child = level.directory().childOrNull(level.names().next());
      Bytes key = level.prefix().concat(Bytes.adopt(child.name()));
      if (!mayExamine(key)) {
        return false;
      }
      if (child instanceof Directory below) {
        open.push(new Level(TreeBrowser.isBare(below) ? Bytes.EMPTY : key.concat(SLASH), below));
      } else if (!child.hasLease()) {
        examine(key, 0);
      }
    }
    return true;
  }

  private boolean mayExamine(Bytes key) {
    examinedBytes += key.length();
    return examinedBytes <= EXAMINED_BYTES_MAX && foundBytes <= FOUND_BYTES_MAX;
  }

  private void examine(Bytes key, long lease) {
    LockNames.lockOf(key, lease).ifPresent(lock -> add(lock, key));
  }

  private void add(Bytes lock, Bytes key) {
    Entry entry = tree.find(key).orElseThrow();
    int valueBytes = entry.file().orElseThrow().content().length();
    foundBytes +=
        ENTRY_BYTES + key.length() + Math.min(valueBytes, HeapBytes.SHARED_VALUE_BYTES_MIN);
    queues.computeIfAbsent(lock, name -> new ArrayList<>()).add(entry);
  }
}
