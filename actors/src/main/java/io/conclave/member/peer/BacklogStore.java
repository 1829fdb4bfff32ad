package io.conclave.member.peer;

import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import java.util.Optional;

/** Holds the compacted entries that a leader keeps for its lagging followers. */
public interface BacklogStore {
  /** Carries out a task, and returns the input for the core if there is one. It may block. */
  Optional<Input.BacklogRead> carryOut(Effect.OnBacklog task);
}
