package io.conclave.testkit.sim;

import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.Role;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks that a leader changes the configuration only after it has committed its first entry and
 * its previous change (thesis §4.1). A breach lets two majorities decide separately, but only in
 * one of many thousand runs, so the rule itself is checked.
 */
final class ReconfigurationChecker {
  /** For each term, the index that must be committed before the next change. */
  private final Map<Long, Long> awaited = new HashMap<>();

  /** Checks an entry that {@code core} hands to its journal. */
  void writes(RaftCore core, LogEntry entry) {
    if (core.role() != Role.LEADER || entry.term() != core.term()) {
      return;
    }
    long required = awaited.computeIfAbsent(entry.term(), term -> entry.index());
    if (entry.payload() instanceof Payload.Reconfigure) {
      SafetyChecker.check(
          core.commitIndex() >= required,
          "%s changes the configuration at %s before entry %d is committed",
          core.self(),
          entry.position(),
          required);
      awaited.put(entry.term(), entry.index());
    }
  }
}
