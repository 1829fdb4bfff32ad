package io.conclave.keyspace.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyBrowser.Entry;
import io.conclave.keyspace.command.KeyBrowser.Lock;
import io.conclave.keyspace.command.KeyBrowser.Locks;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.lease.Lease;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Recognizes locks and elections by the names of their keys. It visits only the keys of leases and
 * the keys with a TTL, through their indexes.
 *
 * <ul>
 *   <li>A v3 queue has a key {@code NAME/LEASE} for each client, with the id of its lease in hex.
 *   <li>A v2 queue has in-order keys with a TTL.
 *   <li>A single key is named like a lock, or is in a directory {@code locks}.
 * </ul>
 */
final class LockSearch {
  private static final Bytes SLASH = Bytes.utf8("/");
  private static final Pattern IN_ORDER = Pattern.compile("[0-9]+");
  private static final Pattern LOCK_NAME = Pattern.compile("(?i)_?(leader|lock|master|owner)");
  private static final Pattern LOCKS_DIRECTORY = Pattern.compile("(?i)_?locks");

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
    queues.forEach(
        (name, queue) -> {
          queue.sort(Comparator.comparingLong(e -> e.file().orElseThrow().revisions().created()));
          locks.add(new Lock(name, queue));
        });
    return new Locks(locks, hasAllLeases && hasAllTtls);
  }

  private boolean searchLeases(Leases leases) {
    for (Lease lease : leases) {
      String id = Long.toString(lease.id(), 16);
      for (Bytes key : lease.lazyKeys()) {
        if (!mayExamine(key)) {
          return false;
        }
        String name = name(key);
        examine(key, name, name.equals(id) && key.length() > id.length());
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
        String name = name(key);
        examine(key, name, IN_ORDER.matcher(name).matches());
      }
    }
    return true;
  }

  private boolean mayExamine(Bytes key) {
    examinedBytes += key.length();
    return examinedBytes <= EXAMINED_BYTES_MAX && foundBytes <= FOUND_BYTES_MAX;
  }

  private void examine(Bytes key, String name, boolean isInQueue) {
    int parentLength = key.length() - name.length();
    if (isInQueue) {
      add(key.slice(0, parentLength), key);
    } else if (LOCK_NAME.matcher(name).matches()
        || parentLength > 0
            && LOCKS_DIRECTORY.matcher(name(key.slice(0, parentLength - 1))).matches()) {
      add(key, key);
    }
  }

  private void add(Bytes lock, Bytes key) {
    Entry entry = tree.find(key).orElseThrow();
    int valueBytes = entry.file().orElseThrow().content().length();
    foundBytes +=
        ENTRY_BYTES + key.length() + Math.min(valueBytes, HeapBytes.SHARED_VALUE_BYTES_MIN);
    queues.computeIfAbsent(lock, name -> new ArrayList<>()).add(entry);
  }

  private static String name(Bytes key) {
    return new String(FlatKey.name(key), ISO_8859_1);
  }
}
