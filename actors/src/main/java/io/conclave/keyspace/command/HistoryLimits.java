package io.conclave.keyspace.command;

import static io.conclave.base.Require.require;

/**
 * The limits on the size of a history. Histories are replicated state, so the limits must be equal
 * on all members of a cluster.
 *
 * @param eventsMax the maximum number of events, at least 1
 * @param bytesMax the maximum size of keys and values, plus {@value #EVENT_BYTES} bytes for each
 *     event; the newest event is kept however large it is
 */
public record HistoryLimits(int eventsMax, long bytesMax) {
  /** Fixed heap overhead of an event and its two nodes, including their array headers. */
  public static final int EVENT_BYTES = 256;

  /** Size of the slot of a silent event, which no watcher sees. */
  private static final int SILENT_EVENT_BYTES = 8;

  public HistoryLimits {
    require(eventsMax >= 1, "the history must hold at least one event, not %d", eventsMax);
    require(bytesMax >= 0, "invalid history limit of %d bytes", bytesMax);
  }

  /** Returns limits on the number of events only. */
  public static HistoryLimits ofEvents(int eventsMax) {
    return new HistoryLimits(eventsMax, Long.MAX_VALUE);
  }

  /** Returns the size of an event, as counted against {@link #bytesMax} and other memory limits. */
  public static long bytesOf(KeyEvent visibleOrNull) {
    if (visibleOrNull == null) {
      return SILENT_EVENT_BYTES;
    }
    NodeView before = visibleOrNull.prevNodeOrNull();
    return EVENT_BYTES
        + visibleOrNull.key().length()
        + (long) visibleOrNull.node().content().length()
        + (before == null ? 0 : before.content().length());
  }

  /** Whether this number of events with this total size is within the limits. */
  public boolean allow(int events, long bytes) {
    return events <= eventsMax && bytes <= bytesMax;
  }
}
