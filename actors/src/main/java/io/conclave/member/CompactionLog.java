package io.conclave.member;

import io.conclave.keyspace.CompactionPolicy.Due;
import io.conclave.keyspace.CompactionPolicy.Reason;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the compactions that this member needs, at most one in five minutes for each reason. */
final class CompactionLog {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionLog.class);
  private static final long INTERVAL_NANOS = Duration.ofMinutes(5).toNanos();

  private final Map<Reason, Long> loggedNanos = new EnumMap<>(Reason.class);

  /** Equal members reach a limit at nearly the same time, which deserves no warning. */
  private static final long GRACE_NANOS = Duration.ofSeconds(3).toNanos();

  private OptionalLong lastWithheldNanos = OptionalLong.empty();
  private long nextWarningNanos;

  void withheld(Due due, long nowNanos) {
    if (lastWithheldNanos.isEmpty()
        || nowNanos - lastWithheldNanos.getAsLong() > GRACE_NANOS
            && nowNanos - nextWarningNanos > 0) {
      nextWarningNanos = nowNanos + GRACE_NANOS;
    }
    lastWithheldNanos = OptionalLong.of(nowNanos);
    if (nowNanos - nextWarningNanos >= 0) {
      nextWarningNanos = nowNanos + INTERVAL_NANOS;
      LOG.warn(
          "the history is too large for this member, because {}; it is kept while a majority has"
              + " room for it. Give this member as much room as the others, or discard old history"
              + " on all members with `conclavectl compaction {}`",
          cause(due.reason()),
          due.revision());
    }
  }

  void proposed(Due due, long nowNanos) {
    nextWarningNanos = nowNanos + Math.max(GRACE_NANOS, nextWarningNanos - nowNanos);
    Long last = loggedNanos.get(due.reason());
    if (last != null && nowNanos - last < INTERVAL_NANOS) {
      return;
    }
    loggedNanos.put(due.reason(), nowNanos);
    LOG.atInfo()
        .addKeyValue("revision", due.revision())
        .log("compacting the oldest history, because {}", cause(due.reason()));
  }

  private static String cause(Reason reason) {
    return switch (reason) {
      case RETENTION -> "it is beyond --auto-compaction-retention";
      case QUOTA -> "keys and history together exceed --quota-backend-bytes";
      case HEAP -> "it exceeds its share of the heap (conclave.keyspace.history-heap-max)";
      case DISK -> "it is larger than the free disk space";
    };
  }
}
