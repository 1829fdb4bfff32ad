package io.conclave.member.recovery;

import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Decides what {@code --force-new-cluster} does to a member's log. */
public final class ForcedStart {
  /** The member may have missed elections, and some clients refuse a term that has fallen. */
  public static final long TERM_JUMP = 1000;

  private ForcedStart() {}

  /**
   * Whether the flag acts. It does so once, because a supervisor repeats a command line unasked.
   */
  public static boolean acts(boolean isGiven, boolean wasGivenAtLastStart) {
    return isGiven && !wasGivenAtLastStart;
  }

  /** Whether {@link #removals} has made this entry. All other removals were requested. */
  static boolean hasWritten(LogEntry entry) {
    return entry.requestId().equals(RequestId.NONE)
        && entry.payload() instanceof LogEntry.Payload.Reconfigure step
        && step.change() instanceof Membership.Change.Remove;
  }

  /**
   * Returns the entries that leave {@code self} as the only member, unless it is that already. The
   * others are lost for good and cannot vote on their removal, so it is written as if they had. The
   * whole local log then counts as committed, because any of it may have been acknowledged (spec
   * v2-cluster §17).
   */
  public static Optional<JournalEvent.Appended> removals(RecoveredState state, MemberId self) {
    Membership membership = state.membership();
    List<Membership.Change> changes = new ArrayList<>();
    if (membership.isLearner(self)) {
      changes.add(new Membership.Change.Promote(self));
    }
    membership.members().keySet().stream()
        .filter(member -> !member.equals(self))
        .forEach(other -> changes.add(new Membership.Change.Remove(other)));
    if (changes.isEmpty()) {
      return Optional.empty();
    }
    LogPosition last = state.newest();
    Stamp stamp =
        state.entries().isEmpty()
            ? state.snapshot().orElseThrow().stamp()
            : state.entries().getLast().stamp();
    long term = state.hardState().term() + TERM_JUMP;
    List<LogEntry> entries = new ArrayList<>();
    for (Membership.Change change : changes) {
      membership = membership.after(change);
      entries.add(
          new LogEntry(
              new LogPosition(term, last.index() + entries.size() + 1),
              RequestId.NONE,
              stamp,
              new LogEntry.Payload.Reconfigure(membership, change)));
    }
    return Optional.of(
        new JournalEvent.Appended(new HardState(term, MemberId.NONE, last.index()), last, entries));
  }
}
