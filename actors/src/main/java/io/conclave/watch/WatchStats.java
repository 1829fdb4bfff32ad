package io.conclave.watch;

/**
 * The counters that the hub publishes for statistics and metrics. Totals count from the start of
 * the hub.
 *
 * @param watchers the watchers registered now; a watch served from the history alone never counts
 * @param slow the total of watches that ended because their client fell behind
 * @param evicted the total of watches that lost unread events to the byte limit of the log
 * @param retainedBytes the size of the events that the log kept for readers when it was last
 *     trimmed
 */
public record WatchStats(int watchers, long slow, long evicted, long retainedBytes) {
  public static final WatchStats NONE = new WatchStats(0, 0, 0, 0);
}
