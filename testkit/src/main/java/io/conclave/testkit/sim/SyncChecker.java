package io.conclave.testkit.sim;

import static io.conclave.testkit.sim.SafetyChecker.check;

import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftCore;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks against the simulated disks that nothing is used too early: a command is applied only
 * after a quorum has synced it, and other entries and snapshots also need the member's own sync.
 */
final class SyncChecker {
  private record Copy(MemberId member, LogPosition position) {}

  private final Set<Copy> synced = new HashSet<>();

  /**
   * The highest index that a quorum is known to have synced. Each founder writes the first entry.
   */
  private long onQuorum = 1;

  void synced(MemberId member, List<LogEntry> entries) {
    entries.forEach(entry -> synced.add(new Copy(member, entry.position())));
  }

  /** Checks a new commit index, with the voters of the member that reaches it first. */
  void commits(RaftCore core) {
    if (core.commitIndex() <= onQuorum) {
      return;
    }
    LogPosition position = core.describeSnapshot(core.commitIndex()).orElseThrow().position();
    List<MemberId> voters = core.membership().voters();
    long copies = voters.stream().filter(voter -> hasSynced(voter, position)).count();
    check(
        2 * copies > voters.size(),
        "%s commits %s, which %d of %d voters have synced",
        core.self(),
        position,
        copies,
        voters.size());
    onQuorum = position.index();
  }

  void applies(MemberId member, LogEntry entry) {
    check(entry.index() <= onQuorum, "%s applies %s before a quorum has synced it", member, entry);
    check(
        entry.payload() instanceof LogEntry.Payload.Command || hasSynced(member, entry.position()),
        "%s applies %s ahead of its journal",
        member,
        entry);
  }

  void saves(MemberId member, LogPosition snapshot) {
    check(
        hasSynced(member, snapshot), "%s saves snapshot %s ahead of its journal", member, snapshot);
  }

  private boolean hasSynced(MemberId member, LogPosition position) {
    return synced.contains(new Copy(member, position));
  }
}
