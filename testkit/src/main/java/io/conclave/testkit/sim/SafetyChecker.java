package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks Raft's safety properties (figure 3 of the paper) and the guarantees to clients across all
 * members. It records the first observation of each fact, and all later ones must agree.
 */
final class SafetyChecker {
  /** Tolerance for rounding to milliseconds. Cluster time that gains more expires keys early. */
  private static final long CLUSTER_TIME_TOLERANCE_MILLIS = 2;

  private record Seen(LogEntry entry, LogPosition before) {}

  private record Applied(LogEntry entry, Outcome outcome) {}

  private final Map<Long, MemberId> leaders = new HashMap<>();
  private final Map<LogPosition, Seen> written = new HashMap<>();
  private final Map<LogPosition, Long> appendedMillis = new HashMap<>();
  private final TreeMap<Long, Applied> applied = new TreeMap<>();
  private final Map<LogPosition, KeySpace> trees = new HashMap<>();
  private final Map<Bytes, Long> appliedAt = new HashMap<>();
  private final Set<Bytes> unique = new HashSet<>();
  private final Set<Bytes> notApplied = new HashSet<>();
  private long latestClockDelayMillis;
  private long acknowledged;
  private long digest = 17;

  /** Election safety: at most one leader a term. */
  void leads(MemberId leader, long term) {
    MemberId other = leaders.putIfAbsent(term, leader);
    check(other == null || other.equals(leader), "%s and %s lead term %d", other, leader, term);
  }

  boolean isLeader(MemberId member, long term) {
    return member.equals(leaders.get(term));
  }

  /** Records when a leader appended entries of its own term up to {@code last}. */
  void appends(LogPosition last, long nowMillis) {
    appendedMillis.putIfAbsent(last, nowMillis);
  }

  /** Log matching: the same position means the same entry, and the same one before it. */
  void writes(MemberId member, JournalEvent.Appended event) {
    LogPosition before = event.before();
    for (LogEntry entry : event.entries()) {
      Seen mine = new Seen(entry, before);
      Seen first = written.putIfAbsent(entry.position(), mine);
      check(
          first == null || first.equals(mine),
          "%s writes %s behind %s, but %s was written before",
          member,
          entry,
          before,
          first);
      before = entry.position();
    }
  }

  /** Records that a command is unique, so it must not be applied twice. */
  void proposes(Bytes command) {
    unique.add(command);
  }

  boolean isUnique(Bytes command) {
    return unique.contains(command);
  }

  /** State machine safety: one entry and one outcome for each index, whoever applies it. */
  void applies(MemberId member, LogEntry entry, Outcome outcome) {
    Applied mine = new Applied(entry, outcome);
    Applied first = applied.putIfAbsent(entry.index(), mine);
    check(
        first == null || first.equals(mine),
        "%s applies %s, but %s was applied before",
        member,
        mine,
        first);
    if (first == null) {
      appliedFirst(entry);
    }
  }

  private void appliedFirst(LogEntry entry) {
    digest = digest * 1_000_003 + entry.hashCode();
    if (entry.payload() instanceof Payload.Command(Bytes command)) {
      Long earlier = appliedAt.put(command, entry.index());
      check(
          earlier == null || !unique.contains(command),
          "one command is applied at %s and at %d",
          earlier,
          entry.index());
      check(!notApplied.contains(command), "%s was refused, then applied", entry);
    }
    Long appended = appendedMillis.get(entry.position());
    if (appended != null) {
      long delay = appended - entry.stamp().clusterTime();
      check(
          delay >= latestClockDelayMillis - CLUSTER_TIME_TOLERANCE_MILLIS,
          "cluster time gains %d ms at %s",
          latestClockDelayMillis - delay,
          entry.position());
      latestClockDelayMillis = Math.max(latestClockDelayMillis, delay);
    }
  }

  /** Checks that trees at the same position are equal, whether applied, recovered or installed. */
  void restored(MemberId member, LogPosition position, KeySpace tree) {
    KeySpace first = trees.putIfAbsent(position, tree);
    check(
        first == null || first.equals(tree),
        "%s has another tree than others at %s",
        member,
        position);
  }

  /** Checks that the entry at {@code position}, whose outcome a client received, is its command. */
  void acknowledges(Bytes command, LogPosition position) {
    LogEntry entry = applied.get(position.index()).entry();
    check(
        entry.position().equals(position)
            && entry.payload() instanceof Payload.Command(Bytes bytes)
            && bytes.equals(command),
        "a client was answered with the outcome of %s",
        entry);
    acknowledged = Math.max(acknowledged, entry.index());
  }

  /** Records that a client's command was refused, so it must never be applied. */
  void refuses(Bytes command) {
    if (unique.contains(command)) {
      check(!appliedAt.containsKey(command), "a command was applied, then refused");
      notApplied.add(command);
    }
  }

  /** Returns the highest index acknowledged or read so far. A read that begins now must see it. */
  long horizon() {
    return acknowledged;
  }

  void reads(MemberId member, long horizon, long index) {
    check(index >= horizon, "%s reads %d, but %d was acknowledged before", member, index, horizon);
    acknowledged = Math.max(acknowledged, index);
  }

  /** Returns the number of distinct commands applied. */
  int commands() {
    return appliedAt.size();
  }

  long lastApplied() {
    return applied.isEmpty() ? 0 : applied.lastKey();
  }

  /** Returns a digest of all applied entries, which is equal for equal runs. */
  long digest() {
    return digest;
  }

  static void check(boolean holds, String format, Object... arguments) {
    if (!holds) {
      throw new SafetyViolation(format.formatted(arguments));
    }
  }
}
