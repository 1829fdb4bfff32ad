package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import io.conclave.raft.core.RaftMessage.ForwardedProposals;
import io.conclave.raft.core.RaftMessage.Heartbeat;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a follower whose disk is nearly full, or blocks for hours because it is full. */
final class DiskSpaceTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId LEADER = new MemberId(2);
  private static final RequestId ID = new RequestId(SELF, 1, 1);
  private static final long TERM = 5;

  private final List<Effect.ProposalRefused> refused = new ArrayList<>();
  private final List<RaftMessage> sent = new ArrayList<>();
  private Optional<Effect.Persist> persisting = Optional.empty();
  private RaftCore core;

  @BeforeEach
  void follow() {
    core = NewCore.of(SELF, NewCore.OPTIONS, SELF, LEADER, new MemberId(3));
    hear(new Heartbeat(TERM, 1, 1));
  }

  @Test
  void refusesAtOnceWhatItWouldNeverSeeApplied() {
    space(false);
    propose();
    change();
    assertEquals(List.of(Refusal.NO_SPACE, Refusal.NO_SPACE), reasons());
    assertTrue(sent.stream().noneMatch(DiskSpaceTest::isForwarded), "sent " + sent);
  }

  @Test
  void passesProposalsOnAgainWhenThereIsRoom() {
    space(false);
    space(true);
    propose();
    change();
    assertEquals(List.of(), reasons());
    assertEquals(2, sent.stream().filter(DiskSpaceTest::isForwarded).count());
  }

  @Test
  void aProposalForAnotherTermIsToBeTriedAgain() {
    space(false);
    core.step(new Input.Propose(TERM - 1, new Proposal(ID, Bytes.EMPTY)));
    settle();
    assertEquals(List.of(Refusal.NOT_LEADER), reasons());
  }

  /** A leader repeats itself ten times a second, and the disk may be full for days. */
  @Test
  void promisesTheSameOnlyOnceHoweverLongTheDiskStandsStill() {
    assertTrue(persisting.isPresent(), "the term is on its way");
    for (int i = 0; i < 1000; i++) {
      hear(new AppendEntries(TERM, 1, core.lastPosition(), List.of(), 1));
    }
    assertEquals(0, acknowledgements());
    core.step(new Input.Persisted());
    settle();
    assertEquals(1, acknowledgements());
    hear(new AppendEntries(TERM, 1, core.lastPosition(), List.of(), 1));
    assertEquals(2, acknowledgements());
  }

  /** Without that entry nothing is committed in a new term, and no read could succeed. */
  @Test
  void takesTheEmptyEntryOfANewLeaderButNoCommand() {
    core.step(new Input.Persisted());
    space(false);
    LogPosition before = core.lastPosition();
    LogEntry empty = entry(before.index() + 1, new LogEntry.Payload.Empty());
    LogEntry command = entry(before.index() + 2, new LogEntry.Payload.Command(Bytes.EMPTY));
    hear(new AppendEntries(TERM, 1, before, List.of(empty, command), before.index()));
    assertEquals(empty.position(), core.lastPosition());
    hear(new AppendEntries(TERM, 2, empty.position(), List.of(command), before.index()));
    assertEquals(empty.position(), core.lastPosition());
  }

  @Test
  void doesNotTakeOverFromALeaderWhoseDiskIsAsFull() {
    core.step(new Input.Persisted());
    space(false);
    hear(new RaftMessage.TimeoutNow(TERM));
    assertEquals(Role.FOLLOWER, core.role());
    space(true);
    hear(new RaftMessage.TimeoutNow(TERM));
    assertEquals(Role.CANDIDATE, core.role());
  }

  private static LogEntry entry(long index, LogEntry.Payload payload) {
    return new LogEntry(new LogPosition(TERM, index), RequestId.NONE, Stamp.ZERO, payload);
  }

  private long acknowledgements() {
    return sent.stream().filter(AppendEntriesResponse.class::isInstance).count();
  }

  private static boolean isForwarded(RaftMessage message) {
    return message instanceof ForwardedProposals;
  }

  private List<Refusal> reasons() {
    return refused.stream().map(Effect.ProposalRefused::why).toList();
  }

  private void space(boolean enough) {
    core.step(new Input.DiskSpace(enough, enough));
    settle();
  }

  private void propose() {
    core.step(new Input.Propose(TERM, new Proposal(ID, Bytes.EMPTY)));
    settle();
  }

  private void change() {
    core.step(
        new Input.Propose(
            TERM,
            new Proposal(ID, new Proposal.Change(new Membership.Change.Remove(LEADER), false))));
    settle();
  }

  private void hear(RaftMessage message) {
    core.step(new Input.PeerMessage(LEADER, message));
    settle();
  }

  private void settle() {
    for (Effect effect : core.drain()) {
      switch (effect) {
        case Effect.Send send -> sent.add(send.message());
        case Effect.ProposalRefused refusal -> refused.add(refusal);
        case Effect.Persist persist -> persisting = Optional.of(persist);
        default -> {}
      }
    }
  }
}
