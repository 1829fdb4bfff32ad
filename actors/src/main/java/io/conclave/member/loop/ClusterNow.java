package io.conclave.member.loop;

import io.conclave.raft.core.Stamp;

/**
 * Cluster time as this member knew it at one moment, published so that readers can compute the
 * remaining time to live without a message (spec v2-keys §8).
 *
 * <p>While the cluster has a leader, it is extrapolated with the member's monotonic clock. A
 * follower resets it with each entry that arrives, so that it never shows less time left than the
 * leader does.
 *
 * @param known the newest cluster time and wall offset
 * @param atNanos the moment at which {@code known} was current, on {@link System#nanoTime}'s scale
 * @param advancing whether cluster time is passing, because there is a leader
 */
public record ClusterNow(Stamp known, long atNanos, boolean advancing) {
  private static final long NANOS_PER_MILLI = 1_000_000;

  /** The value for a member that has not started. */
  public static final ClusterNow UNKNOWN = new ClusterNow(Stamp.ZERO, 0, false);

  /**
   * The stamp that a command would get now.
   *
   * @param nanoTime {@link System#nanoTime} of the caller
   */
  public Stamp at(long nanoTime) {
    long passed = advancing ? Math.max(0, nanoTime - atNanos) / NANOS_PER_MILLI : 0;
    return passed == 0 ? known : new Stamp(known.clusterTime() + passed, known.wallOffset());
  }
}
