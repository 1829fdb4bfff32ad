package io.conclave.keyspace.key;

import io.conclave.raft.core.Stamp;

/**
 * Converts between TTLs and deadlines. A deadline is the moment at which a node expires, in
 * milliseconds of cluster time (spec v2-keys §8).
 */
public final class Deadline {
  /** The deadline of a node without a TTL. */
  public static final long NEVER = Long.MAX_VALUE;

  /**
   * Start of the year 2000 in Unix nanoseconds. For a new node, an earlier expiration means none.
   */
  private static final long YEAR_2000_NANOS = 946_684_800_000_000_000L;

  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long NANOS_PER_SECOND = 1_000_000_000;
  private static final long SECONDS_MAX = Long.MAX_VALUE / NANOS_PER_SECOND;

  private Deadline() {}

  /**
   * Returns the deadline of a node that is created or replaced. A TTL so large that etcd's 64-bit
   * arithmetic wraps to a time before the year 2000 makes the node permanent.
   */
  public static long ofNewNode(Ttl ttl, Stamp stamp) {
    boolean wraps =
        ttl instanceof Ttl.Seconds(long seconds)
            && !fits(seconds, stamp)
            && wrappedNanos(seconds, stamp) < YEAR_2000_NANOS;
    return wraps ? NEVER : ofUpdatedNode(ttl, stamp);
  }

  /**
   * Returns the deadline of a node that is updated in place. Here a TTL that wraps into the past
   * expires the node at once.
   */
  public static long ofUpdatedNode(Ttl ttl, Stamp stamp) {
    return switch (ttl) {
      case Ttl.Permanent() -> NEVER;
      case Ttl.Seconds(long seconds) when fits(seconds, stamp) -> plain(seconds, stamp);
      case Ttl.Seconds(long seconds) -> ofWallNanos(wrappedNanos(seconds, stamp), stamp);
    };
  }

  /**
   * Returns the remaining whole seconds, rounded up while positive and towards zero when overdue.
   * The result is clamped to the range of a 64-bit number of nanoseconds.
   */
  public static long secondsLeft(long deadline, long clusterTime) {
    long millis = deadline - clusterTime;
    return Math.clamp(millis / 1000 + (millis % 1000 > 0 ? 1 : 0), -SECONDS_MAX, SECONDS_MAX);
  }

  /** Whether both the TTL and the resulting wall-clock time fit into 64 bits of nanoseconds. */
  private static boolean fits(long seconds, Stamp stamp) {
    return seconds >= 0
        && seconds <= SECONDS_MAX - Math.max(0, Math.ceilDiv(stamp.wallTime(), 1000L));
  }

  private static long plain(long seconds, Stamp stamp) {
    return stamp.clusterTime() + seconds * 1000;
  }

  /** The wall-clock time that etcd would have stored: two products and a sum, each modulo 2^64. */
  private static long wrappedNanos(long seconds, Stamp stamp) {
    return stamp.wallTime() * NANOS_PER_MILLI + seconds * NANOS_PER_SECOND;
  }

  private static long ofWallNanos(long wallNanos, Stamp stamp) {
    return stamp.clusterTime() + Math.floorDiv(wallNanos, NANOS_PER_MILLI) - stamp.wallTime();
  }
}
