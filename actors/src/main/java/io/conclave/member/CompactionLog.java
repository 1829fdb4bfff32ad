package io.conclave.member;

import io.conclave.keyspace.CompactionPolicy.Due;
import io.conclave.keyspace.CompactionPolicy.Reason;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the compactions that this member proposes, at most one in five minutes for each reason. */
final class CompactionLog {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionLog.class);
  private static final long INTERVAL_NANOS = Duration.ofMinutes(5).toNanos();

  private final Map<Reason, Long> loggedNanos = new EnumMap<>(Reason.class);

  void proposed(Due due, long nowNanos) {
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
