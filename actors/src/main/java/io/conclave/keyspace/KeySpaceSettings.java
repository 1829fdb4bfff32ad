package io.conclave.keyspace;

import com.typesafe.config.Config;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.settings.InvalidSettings;
import io.conclave.settings.PlannedHeap;
import io.conclave.settings.SettingsReader;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;

/**
 * Settings of the key space; each is explained at its key in {@code reference.conf}.
 *
 * @param history the limits of the event and change histories
 * @param compaction when the history is compacted, with the limits on the keys
 */
public record KeySpaceSettings(HistoryLimits history, CompactionPolicy compaction) {
  /** The longest retention period: a century. */
  public static final Duration RETENTION_MAX = Duration.ofDays(36_500);

  /** The default heap of the releases without value files. */
  private static final long EARLIER_HEAP_BYTES = 512 << 20;

  /**
   * @param root the whole configuration
   * @throws InvalidSettings naming every bad key
   */
  public static KeySpaceSettings from(Config root) {
    SettingsReader reader = new SettingsReader(root, "conclave.keyspace");
    HistoryLimits history =
        new HistoryLimits(
            reader.integer("history-events", 1, 10_000_000),
            reader.bytes("history-bytes-max", 0, 1L << 40));
    long heap = PlannedHeap.maximum();
    List<String> jvmOptions = ManagementFactory.getRuntimeMXBean().getInputArguments();
    // What an earlier release accepted stays writable, if the memory has room for it.
    long heapForKeys =
        PlannedHeap.bytes(heap, jvmOptions)
            .orElse(Math.max(heap, earlierHeapBytes(heap, jvmOptions)));
    TreeLimit limit =
        new TreeLimit(
            reader.number("quota-bytes", Long.MIN_VALUE, Long.MAX_VALUE),
            reader.bytesOrShare("tree-bytes-max", 1, 1L << 40, heapForKeys));
    long historyHeap = reader.bytesOrShare("history-heap-max", 0, 1L << 40);
    CompactionPolicy compaction =
        new CompactionPolicy(retention(reader), limit, historyHeap, history.bytesMax());
    reader.finish();
    return new KeySpaceSettings(history, compaction);
  }

  /**
   * Returns the heap that an earlier release has with the same options. It obeyed {@code -Xmx} too,
   * but its launcher did not derive a heap from the memory. The result is at most one and a half
   * times {@code heap}.
   */
  static long earlierHeapBytes(long heap, List<String> jvmOptions) {
    return PlannedHeap.isDerived(jvmOptions) ? Math.min(heap + heap / 2, EARLIER_HEAP_BYTES) : heap;
  }

  private static Retention retention(SettingsReader reader) {
    Duration period = reader.duration("retention-period", Duration.ZERO, RETENTION_MAX);
    long revisions = reader.number("retention-revisions", 0, Long.MAX_VALUE);
    reader.check(
        period.isZero() || revisions == 0,
        "retention-revisions",
        "must be 0 if retention-period is set");
    if (revisions > 0) {
      return new Retention.Revisions(revisions);
    }
    return period.isZero() ? Retention.UNLIMITED : new Retention.Periodic(period.toMillis());
  }

  /** Returns the limits on the keys. */
  public TreeLimit limit() {
    return compaction.limit();
  }
}
