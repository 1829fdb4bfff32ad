package io.conclave.watch;

/**
 * The counters that the hub publishes for statistics and metrics.
 *
 * @param watchers the watchers registered now; a watch served from the history alone never counts
 * @param slow the watches ended because their client fell behind, since the hub started
 * @param refused the watches rejected because there were too many, since the hub started
 */
public record WatchStats(int watchers, long slow, long refused) {
  public static final WatchStats NONE = new WatchStats(0, 0, 0);
}
