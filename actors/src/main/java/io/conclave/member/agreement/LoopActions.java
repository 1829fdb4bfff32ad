package io.conclave.member.agreement;

import io.conclave.keyspace.command.Command;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.SnapshotMeta;
import java.util.Optional;

/** The actions of the member's loop that a check needs. */
public interface LoopActions {
  void propose(Command.OfAgreement command);

  /** Begins a linearizable read, which makes the leader send its commit index. */
  void askForCommitIndex();

  void step(Input input);

  /**
   * Whether a peer reports that no majority agrees; empty if none does, but the leader's report is
   * missing.
   */
  Optional<Boolean> doesAnyPeerDispute(MemberId leader);

  void offer(SnapshotMeta snapshot, MemberId to);
}
