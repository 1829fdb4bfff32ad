package io.conclave.testkit.sim;

import static io.conclave.testkit.sim.SafetyChecker.check;

import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RequestId;
import java.util.HashSet;
import java.util.Set;

/**
 * Checks that a standby has no vote before a requested promotion is in a log. It learns who is a
 * standby from the operator, so it also notices a configuration that has lost the mark.
 */
final class StandbyChecker {
  private final Set<MemberId> added = new HashSet<>();
  private final Set<MemberId> requested = new HashSet<>();
  private final Set<MemberId> promoted = new HashSet<>();

  void additionRequested(MemberId standby) {
    added.add(standby);
  }

  void promotionRequested(MemberId standby) {
    requested.add(standby);
  }

  boolean wasAdded(MemberId id) {
    return added.contains(id);
  }

  /** Checks that only a request of the operator turns a standby into a voter. */
  void writes(LogEntry entry) {
    if (entry.payload() instanceof LogEntry.Payload.Reconfigure(var membership, var change)) {
      if (change instanceof Membership.Change.Promote(MemberId id) && added.contains(id)) {
        check(
            requested.contains(id) && !entry.requestId().equals(RequestId.NONE),
            "standby %s is promoted without a request at %s",
            id,
            entry.position());
        promoted.add(id);
      }
      if (change instanceof Membership.Change.Demote(MemberId id)) {
        check(membership.isStandby(id), "%s is no standby after %s", id, entry.position());
      }
      for (MemberId voter : membership.voters()) {
        check(!isStandby(voter), "standby %s is a voter at %s", voter, entry.position());
      }
    }
  }

  /** Checks that a standby neither campaigns nor votes, and is not offered the leadership. */
  void sends(MemberId from, MemberId to, RaftMessage message) {
    boolean isOfElection =
        message instanceof RaftMessage.PreVote
            || message instanceof RaftMessage.PreVoteResponse
            || message instanceof RaftMessage.RequestVote
            || message instanceof RaftMessage.RequestVoteResponse
            || message instanceof RaftMessage.TimeoutNow;
    if (isOfElection && (isStandby(from) || isStandby(to))) {
      // A promotion is in force when it is appended, which is before it is written.
      check(
          requested.contains(isStandby(from) ? from : to),
          "a standby takes part in an election: %s sends %s to %s",
          from,
          message,
          to);
    }
  }

  private boolean isStandby(MemberId id) {
    return added.contains(id) && !promoted.contains(id);
  }
}
