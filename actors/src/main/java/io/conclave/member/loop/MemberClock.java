package io.conclave.member.loop;

import io.conclave.raft.core.Input;
import io.conclave.raft.core.Stamp;
import java.util.Optional;

/**
 * Turns timer messages into ticks of the core, and measures the time that passes. A late timer
 * message is one tick, and those that follow right after it are ignored, so that a pause never ends
 * in a burst of ticks. Fractions of a millisecond are carried over, so no time is lost.
 */
final class MemberClock {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Clocks clocks;
  private final long tickNanos;
  private long lastTick;
  private long missedTicks;
  private long reportedNanos;

  MemberClock(Clocks clocks, long tickNanos) {
    this.clocks = clocks;
    this.tickNanos = tickNanos;
    this.lastTick = nanos();
    this.reportedNanos = clocks.clusterNanos().getAsLong();
  }

  /** The current monotonic time, on the scale of deadlines. */
  long nanos() {
    return clocks.nanos().getAsLong();
  }

  /** The current Unix time. */
  long wallMillis() {
    return clocks.wallMillis().getAsLong();
  }

  /**
   * Returns the time that passed since it was last reported; empty if that is less than a
   * millisecond.
   */
  Optional<Input.TimePassed> passed() {
    long millis = (clocks.clusterNanos().getAsLong() - reportedNanos) / NANOS_PER_MILLI;
    if (millis == 0) {
      return Optional.empty();
    }
    reportedNanos += millis * NANOS_PER_MILLI;
    return Optional.of(new Input.TimePassed(millis, wallMillis()));
  }

  /**
   * Counts a timer message as a tick. Returns false if it came within half a tick of the last one.
   */
  boolean takeTick() {
    return takeTickAfter(tickNanos / 2);
  }

  /**
   * Counts a tick if the timer message is at least half a tick overdue, and returns whether it did.
   */
  boolean takeLateTick() {
    return takeTickAfter(tickNanos + tickNanos / 2);
  }

  private boolean takeTickAfter(long nanos) {
    long now = nanos();
    if (now - lastTick < nanos) {
      return false;
    }
    missedTicks = Math.max(0, (now - lastTick - tickNanos / 2) / tickNanos);
    lastTick = now;
    return true;
  }

  /** Returns how many ticks were left out before the one that was counted last. */
  long missedTicks() {
    return missedTicks;
  }

  /**
   * Pairs the core's cluster time with the moment up to which time was reported to the core.
   *
   * @param led whether there is a leader, so that cluster time advances
   */
  ClusterNow now(Stamp known, boolean led) {
    return new ClusterNow(known, reportedNanos, led && clocks.isClusterTimeReal());
  }
}
