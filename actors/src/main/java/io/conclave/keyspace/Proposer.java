package io.conclave.keyspace;

import io.conclave.keyspace.tree.Outcome;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker;

/**
 * Somebody who waits for what becomes of one command, and is told once; but if his member ends
 * right then, he may hear of a failure behind an outcome.
 */
public interface Proposer {
  /**
   * The command was applied and the tree that shows it is published. Called on the thread that
   * applies, so it must only pass the news on.
   *
   * @param position of the entry that held the command
   */
  void applied(Outcome outcome, LogPosition position);

  /** It got no outcome. Called on the member's thread. */
  void failed(ProposalTracker.Failure why);

  /**
   * Whether the client has given up. Its command is then not sent to a later leader, where it could
   * overwrite what the client has written since.
   */
  default boolean isAbandoned() {
    return false;
  }
}
