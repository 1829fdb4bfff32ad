package io.conclave.keyspace.state;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.PrefixQuotas;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The replicated facts on which the quota and the automatic compaction depend. They are recorded
 * from {@link CommandVersion#VALUE_FILES} on.
 *
 * @param inheritedBytes the size of the keys when the cluster reached that version. Earlier
 *     releases had no quota, so the default quota must allow for this size
 * @param clientCompaction the revision of the last {@link Command.Compact} if a {@link
 *     Command.AutoCompact} has gone beyond it, and otherwise {@link #NOT_OVERTAKEN}
 * @param quotas the quotas of prefixes, from {@link CommandVersion#PREFIX_QUOTA} on
 * @param gaps the jumps, the oldest first
 */
public record StorageState(
    long inheritedBytes,
    long clientCompaction,
    RevisionTimes times,
    PrefixQuotas quotas,
    List<RevisionGap> gaps) {
  static final long NOT_OVERTAKEN = -1;

  public static final StorageState NONE =
      new StorageState(0, NOT_OVERTAKEN, RevisionTimes.NONE, PrefixQuotas.NONE, List.of());

  StorageState withInheritedBytes(long bytes) {
    return new StorageState(bytes, clientCompaction, times, quotas, gaps);
  }

  StorageState withClientCompaction(long revision) {
    return new StorageState(inheritedBytes, revision, times, quotas, gaps);
  }

  StorageState withQuotas(PrefixQuotas changed) {
    return new StorageState(inheritedBytes, clientCompaction, times, changed, gaps);
  }

  StorageState withGap(RevisionGap next) {
    List<RevisionGap> all = Stream.concat(gaps.stream(), Stream.of(next)).toList();
    return new StorageState(inheritedBytes, clientCompaction, times, quotas, all);
  }

  /** Whether the cluster was restored, and its leader has yet to make the {@link Jump.ToClock}. */
  public boolean isJumpDue() {
    return !gaps.isEmpty() && gaps.getLast().isEmpty();
  }

  /** Returns the index at which the latest jump has ended, or 0. */
  public long jumpedTo() {
    return gaps.isEmpty() ? 0 : gaps.getLast().after();
  }

  /** Returns the gap in which a revision lies, if a jump has skipped it. */
  public Optional<RevisionGap> gapAt(long revision) {
    for (RevisionGap gap : gaps) {
      if (gap.contains(revision)) {
        return Optional.of(gap);
      }
    }
    return Optional.empty();
  }

  StorageState withSample(long clusterTime, long revision) {
    return new StorageState(
        inheritedBytes,
        clientCompaction,
        times.with(new RevisionTimes.Sample(clusterTime, revision)),
        quotas,
        gaps);
  }

  /** Returns the last revision that a client compacted to, given that of any last compaction. */
  public long clientCompactionOr(long compacted) {
    return clientCompaction == NOT_OVERTAKEN ? compacted : clientCompaction;
  }
}
