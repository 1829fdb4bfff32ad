package io.conclave.keyspace.tree;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.collection.LazyList;
import io.conclave.collection.OrderedMap;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * A persistent collection of all leases, indexed by id and by the time of their next expiry check.
 * It complements the tree: there each key stores its lease id, and here each lease stores its keys.
 */
public final class Leases implements Iterable<Lease> {
  private static final OrderedMap.Naming<Lease> BY_ID =
      new OrderedMap.Naming<>() {
        @Override
        public byte[] name(Lease lease) {
          return Leases.name(lease.id());
        }

        @Override
        public int compare(byte[] name, Lease lease) {
          return Long.compareUnsigned(id(name), lease.id());
        }
      };

  public static final Leases NONE =
      new Leases(OrderedMap.empty(BY_ID), ExpiryIndex.EMPTY, LeaseClock.ZERO, 0, 0);

  private final OrderedMap<Lease> byId;
  private final ExpiryIndex expiry;
  private final LeaseClock clock;
  private final long heapBytes;
  private final int size;

  private Leases(
      OrderedMap<Lease> byId, ExpiryIndex expiry, LeaseClock clock, long heapBytes, int size) {
    this.byId = byId;
    this.expiry = expiry;
    this.clock = clock;
    this.heapBytes = heapBytes;
    this.size = size;
  }

  private static byte[] name(long id) {
    return ByteBuffer.allocate(Long.BYTES).putLong(id).array();
  }

  private static long id(byte[] name) {
    return ByteBuffer.wrap(name).getLong();
  }

  public Lease findOrNull(long id) {
    return byId.findOrNull(name(id));
  }

  /** Iterates over the leases in order of their ids. */
  @Override
  public Iterator<Lease> iterator() {
    return byId.iterator();
  }

  /** Returns the leases whose ids, as unsigned numbers, are at least {@code id}, in that order. */
  public Iterable<Lease> from(long id) {
    return () -> byId.iteratorFrom(name(id));
  }

  public int size() {
    return size;
  }

  public long heapBytes() {
    return heapBytes;
  }

  public LeaseClock clock() {
    return clock;
  }

  public Leases with(LeaseClock changed) {
    return new Leases(byId, expiry, changed, heapBytes, size);
  }

  /** The earliest {@link Lease#checkAt}, or {@link Deadline#NEVER}. */
  public long earliestCheck() {
    return expiry.earliest();
  }

  public Lease firstDueOrNull(long clusterTime) {
    return expiry.earliest() <= clusterTime ? findOrNull(id(expiry.firstName())) : null;
  }

  /** Adds {@code lease}, or replaces the lease with the same id. */
  public Leases with(Lease lease, Object owner) {
    byte[] name = name(lease.id());
    Lease before = byId.findOrNull(name);
    return changed(byId.with(name, lease, owner), name, before, lease, owner);
  }

  public Leases without(Lease lease, Object owner) {
    byte[] name = name(lease.id());
    return changed(byId.without(name, owner), name, lease, null, owner);
  }

  private Leases changed(
      OrderedMap<Lease> changed, byte[] name, Lease beforeOrNull, Lease afterOrNull, Object owner) {
    long before = beforeOrNull == null ? Deadline.NEVER : beforeOrNull.checkAt();
    long after = afterOrNull == null ? Deadline.NEVER : afterOrNull.checkAt();
    return new Leases(
        changed,
        before == after ? expiry : expiry.moved(name, before, after, owner),
        clock,
        heapBytes
            + (afterOrNull == null ? 0 : afterOrNull.heapBytes())
            - (beforeOrNull == null ? 0 : beforeOrNull.heapBytes()),
        size + (afterOrNull == null ? 0 : 1) - (beforeOrNull == null ? 0 : 1));
  }

  /** Attaches {@code key}, which must not be attached yet, to an existing lease. */
  public Leases withKey(Bytes key, long lease, Object owner) {
    Lease before = findOrNull(lease);
    require(before != null, "a key refers to an unknown lease");
    return with(before.with(key, owner), owner);
  }

  /** Detaches all keys at or below {@code node}, whose path in the tree is {@code key}. */
  public Leases withoutKeys(Bytes key, Node node, Object owner) {
    List<byte[]> names = new ArrayList<>();
    FlatKey.names(key).forEachRemaining(names::add);
    return withoutKeys(node, names, owner);
  }

  private Leases withoutKeys(Node node, List<byte[]> names, Object owner) {
    Leases[] left = {this};
    forEachKey(
        node,
        names,
        (gone, lease) ->
            left[0] = left[0].with(left[0].findOrNull(lease).without(gone, owner), owner));
    return left[0];
  }

  /** Detaches all keys of {@code root}, a tree of deleted keys. */
  public Leases withoutKeys(Directory root, Object owner) {
    return withoutKeys(root, new ArrayList<>(), owner);
  }

  /** Attaches all keys of {@code root} to their leases. None of them may be attached yet. */
  public Leases withKeys(Directory root) {
    Object owner = new Object();
    Leases[] all = {this};
    forEachKey(root, new ArrayList<>(), (key, lease) -> all[0] = all[0].withKey(key, lease, owner));
    return all[0];
  }

  /** True if both hold the same leases and clock. Keys are compared as part of the tree. */
  @Override
  public boolean equals(Object other) {
    return other instanceof Leases that
        && heapBytes == that.heapBytes
        && clock.equals(that.clock)
        && LazyList.areEqual(iterator(), that.iterator());
  }

  @Override
  public int hashCode() {
    return Long.hashCode(heapBytes);
  }

  /**
   * Passes each leased key at or below {@code node} to {@code action}, with its lease id.
   *
   * @param names the names on the path from the root to {@code node}
   */
  private static void forEachKey(Node node, List<byte[]> names, BiConsumer<Bytes, Long> action) {
    if (!node.hasLease()) {
      return;
    }
    FileNode file = node.fileOrNull();
    if (file != null && file.lease() != 0) {
      action.accept(FlatKey.of(names), file.lease());
    }
    if (node instanceof Directory directory) {
      for (Iterator<Node> children = directory.children(); children.hasNext(); ) {
        Node child = children.next();
        names.add(child.name());
        forEachKey(child, names, action);
        names.removeLast();
      }
    }
  }
}
