package io.conclave.keyspace;

import io.conclave.keyspace.command.Outcome;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker;

/**
 * The callback that receives the result of one proposed command. It is normally called once. If the
 * member stops at that moment, {@link #failed} may still follow {@link #applied}.
 */
public interface Proposer {
  /**
   * Reports that the command was applied and the resulting tree is published. It is called on the
   * apply thread, so it must only hand the outcome on.
   *
   * @param position the position of the log entry that held the command
   */
  void applied(Outcome outcome, LogPosition position);

  /** Reports that the proposal ended without an outcome. It is called on the member's thread. */
  void failed(ProposalTracker.Failure why);

  /**
   * Whether the client has given up. Its command is then not sent to a later leader, where it could
   * overwrite what the client has written since.
   */
  default boolean isAbandoned() {
    return false;
  }

  /**
   * Whether the client repeats its command at another member, if this one cannot serve and hands it
   * back.
   */
  default boolean repeatsElsewhere() {
    return false;
  }
}
