package io.conclave.member.loop;

import io.conclave.member.peer.Fitness.Reason;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;

/**
 * A leader's decision to leave.
 *
 * @param cause the reason in words, with its remedy
 * @param own the leader's figures on which the choice rests
 * @param theirs those of the successor
 */
public record HandOver(Reason reason, MemberId successor, String cause, String own, String theirs) {
  /** A transfer would wait in vain for entries to reach the successor. */
  Input input() {
    return reason == Reason.NO_QUORUM
        ? new Input.StepDown(successor)
        : new Input.TransferLeadership(successor);
  }
}
