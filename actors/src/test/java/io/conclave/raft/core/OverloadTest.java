package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import org.junit.jupiter.api.Test;

final class OverloadTest {
  private static final MemberId SELF = new MemberId(1);
  private static final Bytes URGENT = Bytes.utf8("urgent");
  private static final Bytes ORDINARY = Bytes.utf8("ordinary");

  private final RaftCore core = NewCore.of(SELF, NewCore.OPTIONS, SELF);

  /** Returns the number of entries that the proposal added to the log. */
  private long propose(Bytes command) {
    long before = core.lastPosition().index();
    core.step(new Input.Propose(core.term(), new Proposal(RequestId.NONE, command)));
    return core.lastPosition().index() - before;
  }

  @Test
  void anOverloadedLeaderAcceptsOnlyUrgentCommands() {
    core.exemptFromOverload(URGENT::equals);
    while (core.role() != Role.LEADER) {
      core.step(new Input.Tick());
      if (core.drain().stream().anyMatch(Effect.Persist.class::isInstance)) {
        core.step(new Input.Persisted());
      }
    }
    for (int i = 0; i < RaftOptions.Batching.DEFAULT.uncommittedEntriesMax(); i++) {
      propose(ORDINARY);
    }
    assertEquals(0, propose(ORDINARY));
    assertEquals(1, propose(URGENT));
  }
}
