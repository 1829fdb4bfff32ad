package io.conclave.watch;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts and limits the events that are in transit from the key space to the hub. It is shared by
 * {@link WatchFeed}, which adds events, and {@link WatcherHub}, which removes them.
 */
public final class WatchBacklog {
  /** Maximum size of the waiting events, in bytes; the same as the history's default limit. */
  static final long BYTES_MAX = 32 << 20;

  private final int eventsMax;
  private final AtomicInteger events = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicBoolean broken = new AtomicBoolean();
  private volatile boolean watched = true;

  /**
   * @param eventsMax the number of events that may wait for the hub; a larger batch is still
   *     accepted if nothing else waits
   */
  public WatchBacklog(int eventsMax) {
    this.eventsMax = eventsMax;
  }

  /**
   * Records whether any watch exists. The hub passes true before it reads the tree for a new watch.
   * So either that tree contains the events being applied, or their publisher sees the flag and
   * sends them to the hub.
   */
  void watched(boolean byAnybody) {
    watched = byAnybody;
  }

  /** Returns false if the hub has no watchers, so that new events need not be sent to it. */
  boolean isWatched() {
    return watched;
  }

  /** Returns the number of events that wait for the hub. */
  public int events() {
    return events.get();
  }

  /**
   * Reserves space for a batch of events. Returns false if the backlog is full or broken.
   *
   * @param bytesMax the limit on the waiting bytes, including this batch. A limit below {@link
   *     #BYTES_MAX} applies even if nothing else waits, because the caller can still shrink the
   *     batch
   */
  boolean reserve(int more, long moreBytes, long bytesMax) {
    boolean full = events.get() + more > eventsMax || bytes.get() + moreBytes > bytesMax;
    if (broken.get() || full && (events.get() > 0 || bytesMax < BYTES_MAX)) {
      return false;
    }
    bytes.addAndGet(moreBytes);
    events.addAndGet(more);
    return true;
  }

  void release(int fewer, long fewerBytes) {
    bytes.addAndGet(-fewerBytes);
    events.addAndGet(-fewer);
  }

  /**
   * Marks the backlog as broken. Returns true for the first call since {@link #reset}, and the
   * caller must then notify the hub. This is atomic because the hub resets the flag on another
   * thread, and a break that it is not notified of would last for ever.
   */
  boolean breakOff() {
    return !broken.getAndSet(true);
  }

  /** Clears the broken flag, so that events are accepted again. */
  void reset() {
    broken.set(false);
  }
}
