package io.conclave.keyspace.state;

import static io.conclave.base.Require.require;

import io.conclave.raft.core.Stamp;

/**
 * The header of a key space snapshot, which precedes the nodes and events.
 *
 * @param historyMax the maximum number of events in the v2 history
 * @param historySize the number of events in the v2 history
 */
public record StoredHeader(
    long index,
    Stamp stamp,
    int historyMax,
    int historySize,
    StoreStats stats,
    ClusterState cluster) {
  public StoredHeader {
    require(index >= 0, "negative store index %d", index);
    require(
        historySize >= 0 && historySize <= historyMax && historySize <= index,
        "invalid history size %d for limit %d and store index %d",
        historySize,
        historyMax,
        index);
  }

  /** Returns the header for a program that reads command versions up to {@code max}. */
  public StoredHeader limitedTo(int max) {
    return new StoredHeader(index, stamp, historyMax, historySize, stats, cluster.limitedTo(max));
  }
}
