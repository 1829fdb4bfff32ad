package io.conclave.raft.member;

import io.conclave.raft.core.Input;
import io.conclave.raft.core.Stamp;
import java.util.Optional;

/**
 * Turns timer messages into ticks of the core: a late one is one tick, and those that follow on its
 * heels are none, so that a pause never ends in a burst. No millisecond gets lost.
 */
final class MemberClock {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Clocks clocks;
  private final long tickNanos;
  private long lastTick;
  private long toldNanos;

  MemberClock(Clocks clocks, long tickNanos) {
    this.clocks = clocks;
    this.tickNanos = tickNanos;
    this.lastTick = nanos();
    this.toldNanos = clocks.clusterNanos().getAsLong();
  }

  /** On the scale of deadlines. */
  long nanos() {
    return clocks.nanos().getAsLong();
  }

  /** What passed since this was asked last; empty if that is less than a millisecond. */
  Optional<Input.TimePassed> passed() {
    long millis = (clocks.clusterNanos().getAsLong() - toldNanos) / NANOS_PER_MILLI;
    if (millis == 0) {
      return Optional.empty();
    }
    toldNanos += millis * NANOS_PER_MILLI;
    return Optional.of(new Input.TimePassed(millis, clocks.wallMillis().getAsLong()));
  }

  /** The timer fired; false if it did so within half a tick. */
  boolean takeTick() {
    return takeTickAfter(tickNanos / 2);
  }

  /** Whether a tick is over though the timer has not been heard yet. */
  boolean takeLateTick() {
    return takeTickAfter(tickNanos + tickNanos / 2);
  }

  private boolean takeTickAfter(long nanos) {
    long now = nanos();
    if (now - lastTick < nanos) {
      return false;
    }
    lastTick = now;
    return true;
  }

  /**
   * Cluster time as the core knows it since it was told the time.
   *
   * @param led it goes on
   */
  ClusterNow now(Stamp known, boolean led) {
    return new ClusterNow(known, toldNanos, led && clocks.isClusterTimeReal());
  }
}
