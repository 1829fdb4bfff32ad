package io.conclave.keyspace.lease;

import io.conclave.base.Bytes;
import io.conclave.collection.LazyList;
import io.conclave.collection.OrderedMap;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * An immutable v3 lease: a TTL and the keys attached to it, which are deleted together when the
 * lease expires or is revoked.
 */
public final class Lease {
  /**
   * A lease whose key names take more heap than this, some 40,000 keys, is large: its keys are
   * deleted in bulk. Before command version 6 a large lease takes no further keys.
   */
  static final long KEY_BYTES_MAX = 2 << 20;

  /** Each key weighs one, so the map can count the keys of a range without visiting them. */
  private static final OrderedMap<byte[]> NO_KEYS =
      OrderedMap.empty(
          new OrderedMap.Weighing<>() {
            @Override
            public byte[] name(byte[] key) {
              return key;
            }

            @Override
            public int compare(byte[] name, byte[] key) {
              return Arrays.compareUnsigned(name, key);
            }

            @Override
            public int weight(byte[] key) {
              return 1;
            }
          });

  private final long id;
  private final long seconds;
  private final long renewedAt;
  private final long pausedBefore;
  private final long checkAt;
  private final OrderedMap<byte[]> keys;
  private final long keyBytes;
  private final boolean wasKeptAlive;

  private Lease(
      long id,
      long seconds,
      long renewedAt,
      long pausedBefore,
      long checkAt,
      OrderedMap<byte[]> keys,
      long keyBytes,
      boolean wasKeptAlive) {
    this.wasKeptAlive = wasKeptAlive;
    this.id = id;
    this.seconds = seconds;
    this.renewedAt = renewedAt;
    this.pausedBefore = pausedBefore;
    this.checkAt = checkAt;
    this.keys = keys;
    this.keyBytes = keyBytes;
  }

  /** Returns a lease without keys. Its TTL starts when it is {@link #renewed}. */
  public static Lease of(long id, long seconds) {
    return of(id, seconds, 0);
  }

  /**
   * Returns a lease without keys that expires at {@code deadline} and was not paused or extended.
   */
  public static Lease of(long id, long seconds, long deadline) {
    return new Lease(id, seconds, deadline - seconds * 1000, 0, deadline, NO_KEYS, 0, false);
  }

  /** Returns the id, which is never 0, because 0 means "no lease". */
  public long id() {
    return id;
  }

  /** Returns the granted TTL in seconds. Each renewal restarts it. */
  public long seconds() {
    return seconds;
  }

  /** The TTL in milliseconds. */
  public long millis() {
    return seconds * 1000;
  }

  /** The cluster time of the grant or the latest renewal. {@link LeaseClock} gives the deadline. */
  public long renewedAt() {
    return renewedAt;
  }

  /** The part of {@link LeaseClock#pausedMillis} that came before {@link #renewedAt}. */
  public long pausedBefore() {
    return pausedBefore;
  }

  /**
   * The cluster time at which the lease is next checked for expiry. This is its deadline, unless it
   * has been paused or extended since it was scheduled.
   */
  public long checkAt() {
    return checkAt;
  }

  /** Returns the attached keys in byte order. */
  public List<Bytes> keys() {
    List<Bytes> all = new ArrayList<>();
    keys.forEach(key -> all.add(Bytes.adopt(key)));
    return all;
  }

  /** Returns the same keys without copying them into a list. */
  public LazyList<Bytes> lazyKeys() {
    return new LazyList<>(span().map(this::count).orElse(0), () -> keysFrom(Bytes.EMPTY));
  }

  /** Counts the attached keys in a part of the {@link #span}, without visiting them. */
  public int count(KeyRange part) {
    return keys.weightBelow(part.end().unsafeArray()) - keys.weightBelow(part.key().unsafeArray());
  }

  /** Iterates in byte order over the attached keys that are not below {@code from}. */
  public Iterator<Bytes> keysFrom(Bytes from) {
    return LazyList.map(keys.iteratorFrom(from.unsafeArray()), Bytes::adopt);
  }

  /** Returns the lowest attached key that is not below {@code from}. */
  public Optional<Bytes> firstKeyFrom(Bytes from) {
    Iterator<Bytes> rest = keysFrom(from);
    return rest.hasNext() ? Optional.of(rest.next()) : Optional.empty();
  }

  /** Returns the smallest range that holds all keys, without visiting them; empty for no keys. */
  public Optional<KeyRange> span() {
    return keys.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new KeyRange(
                Bytes.adopt(keys.iterator().next()),
                Bytes.adopt(keys.last()).concat(Bytes.adopt(new byte[1]))));
  }

  /** True if both have the same id, TTL and timing. Keys are compared as part of the tree. */
  @Override
  public boolean equals(Object other) {
    return other instanceof Lease that
        && id == that.id
        && seconds == that.seconds
        && renewedAt == that.renewedAt
        && pausedBefore == that.pausedBefore
        && checkAt == that.checkAt;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(id);
  }

  /** See {@link #KEY_BYTES_MAX}. */
  public boolean isLarge() {
    return keyBytes > KEY_BYTES_MAX;
  }

  public long heapBytes() {
    return HeapBytes.LEASE_BYTES + keyBytes;
  }

  public Lease renewed(long clusterTime, LeaseClock clock) {
    long deadline = clusterTime + millis();
    return new Lease(
        id, seconds, clusterTime, clock.pausedMillis(), deadline, keys, keyBytes, wasKeptAlive);
  }

  /** Whether a client has ever renewed the lease. No command depends on this. */
  public boolean wasKeptAlive() {
    return wasKeptAlive;
  }

  public Lease keptAlive() {
    return wasKeptAlive
        ? this
        : new Lease(id, seconds, renewedAt, pausedBefore, checkAt, keys, keyBytes, true);
  }

  public Lease scheduled(long paused, long nextCheck) {
    return new Lease(id, seconds, renewedAt, paused, nextCheck, keys, keyBytes, wasKeptAlive);
  }

  /** Returns this lease with {@code key}, which must not be attached yet. */
  public Lease with(Bytes key, Object owner) {
    byte[] name = key.unsafeArray();
    long bytes = keyBytes + HeapBytes.ofLeasedKey(name.length);
    return new Lease(
        id,
        seconds,
        renewedAt,
        pausedBefore,
        checkAt,
        keys.with(name, name, null, owner),
        bytes,
        wasKeptAlive);
  }

  /** Returns this lease without {@code key}, which must be attached. */
  public Lease without(Bytes key, Object owner) {
    byte[] name = key.unsafeArray();
    long bytes = keyBytes - HeapBytes.ofLeasedKey(name.length);
    return new Lease(
        id,
        seconds,
        renewedAt,
        pausedBefore,
        checkAt,
        keys.without(name, owner),
        bytes,
        wasKeptAlive);
  }
}
