package io.conclave.etcd;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyEvent.Action;
import io.conclave.keyspace.state.StoreStats.Counter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * A model of etcd's v2 store, on which etcd's log is replayed: one tree, with one index, for keys,
 * members, users and roles.
 *
 * <p>Conclave's key space cannot be used for this, because it would assign different indexes. Here
 * times are in nanoseconds, all due nodes expire at once, and a change in any part of the tree
 * takes an index.
 *
 * @see "etcd 2.3.8 store/store.go"
 */
final class EtcdStore {
  /** The expiration of a node without a TTL. */
  static final long NEVER = Long.MAX_VALUE;

  /** Number of indexes that the event history covers. */
  static final int HISTORY = 1000;

  /**
   * The year 2000, in nanoseconds. A node that is created with an earlier expiration never expires.
   */
  private static final long EXPIRES_MIN = 946_684_800_000_000_000L;

  private static final Bytes SLASH = Bytes.utf8("/");
  private static final Bytes DOT = Bytes.utf8(".");
  private static final Bytes DOTS = Bytes.utf8("..");

  final long[] counts = new long[Counter.values().length];

  /** The event history, by index. */
  final TreeMap<Long, Event> events = new TreeMap<>();

  long index;

  /** The latest time recorded in the log, in nanoseconds since 1970; 0 if there is none. */
  long now;

  /** Index up to which the events have their TTLs filled in. */
  private long ttlsKnownUpTo;

  private final List<List<Bytes>> readOnly = new ArrayList<>();
  private final PriorityQueue<Expiry> expiries =
      new PriorityQueue<>(Comparator.comparingLong(Expiry::time));
  private Rules rules = new Rules(false, false, false);
  private Node root = new Node(null, Bytes.EMPTY, 0, true);

  /**
   * The behaviour that differs between versions of etcd.
   *
   * @param padsNames whether the names of in-order keys have 20 digits (since 2.2)
   * @param logsTimeOnlyWithTtls whether the leader logs the time only while there are TTLs (since
   *     3.1)
   * @param keepsTtlOfDirectories whether an update cannot change a directory's TTL (since 3.5)
   */
  record Rules(boolean padsNames, boolean logsTimeOnlyWithTtls, boolean keepsTtlOfDirectories) {}

  /** A key or a directory. */
  static final class Node {
    final Bytes name;
    final TreeMap<Bytes, Node> childrenOrNull;
    final long created;
    long modified;
    long expires = NEVER;
    Bytes value = Bytes.EMPTY;
    private Node parentOrNull;

    Node(Node parentOrNull, Bytes name, long created, boolean directory) {
      this.parentOrNull = parentOrNull;
      this.name = name;
      this.created = created;
      this.modified = created;
      this.childrenOrNull = directory ? new TreeMap<>() : null;
    }

    boolean isDirectory() {
      return childrenOrNull != null;
    }

    /** Returns the child with this name, or null. */
    Node child(Bytes childName) {
      return childrenOrNull == null ? null : childrenOrNull.get(childName);
    }

    private void removeFromParent() {
      parentOrNull.childrenOrNull.remove(name);
      parentOrNull = null;
    }

    private List<Bytes> path() {
      List<Bytes> path = new ArrayList<>();
      for (Node node = this; node.parentOrNull != null; node = node.parentOrNull) {
        path.add(node.name);
      }
      return path.reversed();
    }
  }

  /**
   * An entry of the expiry queue. It stays queued, but is ignored, if its node is removed or gets a
   * new TTL.
   */
  private record Expiry(long time, Node node) {
    private boolean isCurrent(Node root) {
      Node top = node;
      while (top.parentOrNull != null) {
        top = top.parentOrNull;
      }
      return top == root && node.expires == time;
    }
  }

  /**
   * A node as it appears in an event.
   *
   * @param valueOrNull the value; null for a directory or a deleted key
   * @param ttl the TTL in seconds at the time of the event; {@link #TTL_UNKNOWN} until the log
   *     records a time
   */
  record View(
      Bytes key,
      boolean directory,
      Bytes valueOrNull,
      long expires,
      long ttl,
      long modified,
      long created) {
    static final long TTL_UNKNOWN = Long.MIN_VALUE;

    /** Returns the view without the directory flag, as in {@code expire} events until etcd 3.1. */
    View withoutDirectory() {
      return new View(key, false, valueOrNull, expires, ttl, modified, created);
    }

    private View at(long time) {
      long left = Math.ceilDiv(expires - time, 1_000_000_000L);
      return ttl != TTL_UNKNOWN || expires == NEVER
          ? this
          : new View(key, directory, valueOrNull, expires, left, modified, created);
    }
  }

  /**
   * One change of the store.
   *
   * @param refresh whether the change only refreshed a TTL, so that watchers are not notified
   */
  record Event(Action action, View node, View beforeOrNull, boolean refresh) {
    Event at(long time) {
      return new Event(
          action, node.at(time), beforeOrNull == null ? null : beforeOrNull.at(time), refresh);
    }
  }

  /**
   * Creates an empty store.
   *
   * @param parts the names of top-level directories that always exist and cannot be changed
   *     themselves
   */
  EtcdStore(String... parts) {
    readOnly.add(List.of());
    for (String part : parts) {
      readOnly.add(List.of(Bytes.utf8(part)));
    }
    restore(root);
  }

  /** Removes the keys, users, roles and events. The members and the cluster version remain. */
  void dropClientData() {
    root.childrenOrNull.keySet().retainAll(List.of(Bytes.utf8("0")));
    events.clear();
    expiries.clear();
    restore(root);
  }

  void setRules(Rules ofVersion) {
    rules = ofVersion;
  }

  /** Installs the tree of a snapshot. The snapshot's events must already be in {@link #events}. */
  void restore(Node stored) {
    root = stored;
    for (List<Bytes> part : readOnly) {
      if (find(part) == null) {
        attach(new Node(root, part.getFirst(), 0, true));
      }
    }
    for (Event event : events.values()) {
      // Snapshots of 0.4 and of the first 2.0 have lost the modifiedIndex of keys.
      Node node = find(clean(event.node.key));
      if (node != null && !node.isDirectory() && node.created == event.node.created) {
        node.modified = Math.max(node.modified, event.node.modified);
      }
    }
  }

  /** Adds a node to its parent, replacing any child of the same name, and schedules its expiry. */
  void attach(Node node) {
    Node replaced = node.parentOrNull.childrenOrNull.put(node.name, node);
    if (replaced != null) {
      replaced.parentOrNull = null;
    }
    if (node.expires != NEVER) {
      expiries.add(new Expiry(node.expires, node));
    }
  }

  /** Returns the node at the path, or null. */
  Node find(List<Bytes> path) {
    Node node = root;
    for (int i = 0; i < path.size() && node != null; i++) {
      node = node.child(path.get(i));
    }
    return node;
  }

  /** Splits the path with {@link #clean}, and returns the node there, or null. */
  Node find(String path) {
    return find(clean(Bytes.utf8(path)));
  }

  /** Splits an absolute path into its segments, normalized as by Go's {@code path.Clean}. */
  static List<Bytes> clean(Bytes path) {
    List<Bytes> parts = new ArrayList<>();
    int from = 0;
    for (int at = 0; at <= path.length(); at++) {
      if (at == path.length() || path.at(at) == '/') {
        Bytes part = path.slice(from, at);
        from = at + 1;
        if (part.equals(DOTS)) {
          if (!parts.isEmpty()) {
            parts.removeLast();
          }
        } else if (!part.isEmpty() && !part.equals(DOT)) {
          parts.add(part);
        }
      }
    }
    return parts;
  }

  void set(Bytes path, boolean directory, Bytes value, long expires, boolean refresh) {
    List<Bytes> key = clean(path);
    Node before = find(key);
    if (refresh && before == null) {
      count(Counter.SETS_FAIL);
      return;
    }
    Bytes kept = refresh ? before.value : value;
    boolean fits = !readOnly.contains(key) && parentExistsOrCanBeMade(key);
    if (!fits || before != null && before.isDirectory()) {
      count(Counter.SETS_FAIL);
      return;
    }
    count(Counter.SETS_SUCCESS);
    put(Action.SET, key, directory, kept, expires, refresh);
  }

  void create(Bytes path, boolean directory, Bytes value, long expires, boolean inOrder) {
    List<Bytes> key = clean(path);
    if (inOrder) {
      key.add(Bytes.utf8((rules.padsNames ? "%020d" : "%d").formatted(index + 1)));
    }
    boolean fits = parentExistsOrCanBeMade(key);
    if (!fits || readOnly.contains(key) || find(key) != null) {
      count(Counter.CREATE_FAIL);
      if (!fits) {
        count(Counter.SETS_FAIL);
      }
      return;
    }
    count(Counter.CREATE_SUCCESS);
    put(Action.CREATE, key, directory, value, expires, false);
  }

  private boolean parentExistsOrCanBeMade(List<Bytes> key) {
    Node node = root;
    for (int i = 0; i < key.size() - 1 && node != null; i++) {
      node = node.child(key.get(i));
      if (node != null && !node.isDirectory()) {
        return false;
      }
    }
    return true;
  }

  private void put(
      Action action,
      List<Bytes> key,
      boolean directory,
      Bytes value,
      long expires,
      boolean silent) {
    index++;
    Node parent = root;
    for (Bytes name : key.subList(0, key.size() - 1)) {
      Node next = parent.child(name);
      if (next == null) {
        next = new Node(parent, name, index, true);
        attach(next);
      }
      parent = next;
    }
    Node before = parent.child(key.getLast());
    View old = before == null ? null : view(before);
    Node node = new Node(parent, key.getLast(), index, directory);
    node.value = directory ? Bytes.EMPTY : value;
    node.expires = expires < EXPIRES_MIN ? NEVER : expires;
    attach(node);
    addEvent(new Event(action, view(node), old, silent));
  }

  void update(Bytes path, Bytes value, long expires, boolean refresh) {
    List<Bytes> key = clean(path);
    if (readOnly.contains(key)) {
      count(Counter.UPDATE_SUCCESS);
      return;
    }
    Node node = find(key);
    if (node == null) {
      count(Counter.UPDATE_FAIL);
      return;
    }
    count(Counter.UPDATE_SUCCESS); // etcd also counts the rejection below as a success.
    if (!node.isDirectory() || value.isEmpty() && !rules.keepsTtlOfDirectories) {
      change(Action.UPDATE, node, refresh ? node.value : value, expires, refresh);
    }
  }

  void compareAndSwap(
      Bytes path, Comparison comparison, Bytes value, long expires, boolean refresh) {
    List<Bytes> key = clean(path);
    Node node = find(key);
    if (readOnly.contains(key)) {
      count(Counter.COMPARE_AND_SWAP_SUCCESS);
    } else if (node == null || node.isDirectory() || !comparison.matches(node)) {
      count(Counter.COMPARE_AND_SWAP_FAIL);
    } else {
      count(Counter.COMPARE_AND_SWAP_SUCCESS);
      change(Action.COMPARE_AND_SWAP, node, refresh ? node.value : value, expires, refresh);
    }
  }

  /**
   * The condition of a compare-and-swap or compare-and-delete.
   *
   * @param value the expected value; empty matches any
   * @param modified the expected modified index; 0 matches any
   */
  record Comparison(Bytes value, long modified) {
    boolean isGiven() {
      return !value.isEmpty() || modified != 0;
    }

    private boolean matches(Node node) {
      return (modified == 0 || modified == node.modified)
          && (value.isEmpty() || value.equals(node.value));
    }
  }

  private void change(Action action, Node node, Bytes value, long expires, boolean refresh) {
    View before = view(node);
    index++;
    if (!node.isDirectory()) { // a directory keeps its modifiedIndex
      node.value = value;
      node.modified = index;
    }
    node.expires = expires;
    if (expires != NEVER) {
      expiries.add(new Expiry(expires, node));
    }
    View after = view(node);
    View shown =
        new View(
            after.key, after.directory, after.valueOrNull, expires, after.ttl, index, node.created);
    addEvent(new Event(action, shown, before, refresh));
  }

  void delete(Bytes path, boolean directory, boolean recursive) {
    List<Bytes> key = clean(path);
    Node node = find(key);
    if (readOnly.contains(key)) {
      count(Counter.DELETE_SUCCESS);
    } else if (node == null
        || node.isDirectory() && !recursive && !(directory && node.childrenOrNull.isEmpty())) {
      count(Counter.DELETE_FAIL);
    } else {
      count(Counter.DELETE_SUCCESS);
      remove(Action.DELETE, node);
    }
  }

  void compareAndDelete(Bytes path, Comparison comparison) {
    Node node = find(clean(path));
    count(node == null ? Counter.COMPARE_AND_DELETE_FAIL : Counter.COMPARE_AND_DELETE_SUCCESS);
    if (node != null && !node.isDirectory() && comparison.matches(node)) {
      remove(Action.COMPARE_AND_DELETE, node);
    }
  }

  /**
   * Returns the time at which the log ends, in milliseconds since 1970.
   *
   * @param lastWrite the modification time of the log files, used if the log records no current
   *     time
   */
  long end(long lastWrite) {
    boolean hasLoggedTime =
        now != 0
            && (!rules.logsTimeOnlyWithTtls
                || expiries.stream().anyMatch(expiry -> expiry.isCurrent(root)));
    return hasLoggedTime ? Math.ceilDiv(now, 1_000_000L) : lastWrite;
  }

  /** Removes all nodes that are due at {@code time}, earliest first, each at its own index. */
  void expire(long time) {
    now = Math.max(now, time);
    events.tailMap(ttlsKnownUpTo, false).replaceAll((at, event) -> event.at(time));
    ttlsKnownUpTo = index;
    while (!expiries.isEmpty() && expiries.element().time <= time) {
      Expiry due = expiries.remove();
      if (due.isCurrent(root)) {
        count(Counter.EXPIRE_COUNT);
        remove(Action.EXPIRE, due.node);
      }
    }
  }

  private void remove(Action action, Node node) {
    View before = view(node);
    index++;
    node.removeFromParent();
    boolean shownAsDirectory = node.isDirectory() && action != Action.EXPIRE;
    View gone = new View(before.key, shownAsDirectory, null, NEVER, 0, index, node.created);
    addEvent(new Event(action, gone, before, false));
  }

  private void count(Counter counter) {
    counts[counter.ordinal()]++;
  }

  private void addEvent(Event event) {
    events.put(index, event);
    events.headMap(index - HISTORY, true).clear();
  }

  private View view(Node node) {
    List<Bytes> parts = new ArrayList<>();
    for (Bytes name : node.path()) {
      parts.add(SLASH);
      parts.add(name);
    }
    return new View(
        Bytes.join(parts),
        node.isDirectory(),
        node.isDirectory() ? null : node.value,
        node.expires,
        node.expires == NEVER ? 0 : View.TTL_UNKNOWN,
        node.modified,
        node.created);
  }
}
