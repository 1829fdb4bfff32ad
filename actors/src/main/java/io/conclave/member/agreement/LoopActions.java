package io.conclave.member.agreement;

import io.conclave.keyspace.command.Command;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.SnapshotMeta;

/** The actions of the member's loop that a check needs. None of them reports a result. */
public interface LoopActions {
  void propose(Command.OfAgreement command);

  /** Begins a linearizable read, which makes the leader send its commit index. */
  void askForCommitIndex();

  void step(Input input);

  void offer(SnapshotMeta snapshot, MemberId to);
}
