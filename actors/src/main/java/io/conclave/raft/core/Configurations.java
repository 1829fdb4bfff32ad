package io.conclave.raft.core;

import java.util.TreeMap;

/**
 * The configurations that the log holds, by the index of their entry. The newest is in force as
 * soon as it is appended, and no longer once it is truncated (thesis §4.1).
 */
final class Configurations {
  private final TreeMap<Long, Membership> byIndex = new TreeMap<>();

  Configurations(RecoveredState recovered) {
    long covered = recovered.covered().index();
    byIndex.put(
        covered, recovered.snapshot().map(SnapshotMeta::membership).orElse(Membership.EMPTY));
    recovered.entries().stream().filter(entry -> entry.index() > covered).forEach(this::appended);
  }

  void appended(LogEntry entry) {
    entry.configuration().ifPresent(membership -> byIndex.put(entry.index(), membership));
  }

  void truncatedFrom(long index) {
    byIndex.tailMap(index, true).clear();
  }

  /** Drops the configurations that were superseded at or before {@code index}. */
  void compactedTo(long index) {
    Long base = byIndex.floorKey(index);
    if (base != null) {
      byIndex.headMap(base, false).clear();
    }
  }

  /** Replaces all configurations with that of a snapshot, which has replaced the log. */
  void restored(long index, Membership membership) {
    byIndex.clear();
    byIndex.put(index, membership);
  }

  Membership inForce() {
    return byIndex.lastEntry().getValue();
  }

  /** Index of the entry that introduced the current configuration. */
  long inForceSince() {
    return byIndex.lastKey();
  }

  /** Returns the configuration as of {@code index}, which must not have been compacted. */
  Membership at(long index) {
    return byIndex.floorEntry(index).getValue();
  }
}
