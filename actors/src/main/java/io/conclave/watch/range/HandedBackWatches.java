package io.conclave.watch.range;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Remembers how far the watches had read that this member has handed back. A client with one
 * endpoint returns when the member has caught up, and the others may have compacted its revision by
 * then. Its watch then continues as if it had stayed. Thread-safe.
 */
public final class HandedBackWatches {
  /** The watches are forgotten after this many calls of {@link #sweep} without an obstacle. */
  private static final int SWEEPS_MAX = 10;

  private final long bytesMax;
  private final Map<WatchSpec, Quiet> watches = new HashMap<>();
  private long bytes;
  private int sweeps;

  /** No change from {@code from} to before {@code next} matches a watch. */
  private record Quiet(long from, long next) {
    boolean contains(long start) {
      return from <= start && start <= next;
    }
  }

  /** Creates a memory of this size. It leaves further watches out. */
  public HandedBackWatches(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Records that a watch resumes at {@code from}, and has no change before {@code next}. */
  synchronized void add(WatchSpec spec, long from, long next) {
    Quiet known = watches.get(spec.withId(0));
    if (known != null || bytes + spec.bytes() <= bytesMax) {
      bytes += known == null ? spec.bytes() : 0;
      long first = known != null && known.contains(from) ? known.from : from;
      watches.put(spec.withId(0), new Quiet(first, next));
      sweeps = 0;
    }
  }

  /** Returns the revision at which a watch continues, if it was handed back. */
  synchronized OptionalLong next(WatchSpec spec, long from) {
    Quiet quiet = watches.get(spec.withId(0));
    return quiet != null && quiet.contains(from)
        ? OptionalLong.of(quiet.next)
        : OptionalLong.empty();
  }

  /** Forgets the watches once their clients have had time to return. Call it every second. */
  public synchronized void sweep(boolean hasObstacle) {
    sweeps = hasObstacle ? 0 : sweeps + 1;
    if (sweeps == SWEEPS_MAX) {
      watches.clear();
      bytes = 0;
    }
  }
}
