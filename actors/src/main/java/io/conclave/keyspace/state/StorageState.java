package io.conclave.keyspace.state;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.PrefixQuotas;

/**
 * The replicated facts on which the quota and the automatic compaction depend. They are recorded
 * from {@link CommandVersion#VALUE_FILES} on.
 *
 * @param inheritedBytes the size of the keys when the cluster reached that version. Earlier
 *     releases had no quota, so the default quota must allow for this size
 * @param clientCompaction the revision of the last {@link Command.Compact} if a {@link
 *     Command.AutoCompact} has gone beyond it, and otherwise {@link #NOT_OVERTAKEN}
 * @param quotas the quotas of prefixes, from {@link CommandVersion#PREFIX_QUOTA} on
 */
public record StorageState(
    long inheritedBytes, long clientCompaction, RevisionTimes times, PrefixQuotas quotas) {
  static final long NOT_OVERTAKEN = -1;

  public static final StorageState NONE =
      new StorageState(0, NOT_OVERTAKEN, RevisionTimes.NONE, PrefixQuotas.NONE);

  StorageState withInheritedBytes(long bytes) {
    return new StorageState(bytes, clientCompaction, times, quotas);
  }

  StorageState withClientCompaction(long revision) {
    return new StorageState(inheritedBytes, revision, times, quotas);
  }

  StorageState withQuotas(PrefixQuotas changed) {
    return new StorageState(inheritedBytes, clientCompaction, times, changed);
  }

  StorageState withSample(long clusterTime, long revision) {
    return new StorageState(
        inheritedBytes,
        clientCompaction,
        times.with(new RevisionTimes.Sample(clusterTime, revision)),
        quotas);
  }

  /** Returns the last revision that a client compacted to, given that of any last compaction. */
  public long clientCompactionOr(long compacted) {
    return clientCompaction == NOT_OVERTAKEN ? compacted : clientCompaction;
  }
}
