package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.member.HeapBacklog;
import io.conclave.member.peer.BacklogStore;
import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader keeps writing and compacting while one of its two followers lags. */
final class BacklogTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId QUICK = new MemberId(2);
  private static final MemberId SLOW = new MemberId(3);
  private static final Bytes VALUE = Bytes.adopt(new byte[100 << 10]);
  private static final RaftOptions OPTIONS =
      new RaftOptions(
          RaftOptions.Timing.DEFAULT,
          RaftOptions.Batching.DEFAULT,
          new RaftOptions.Compaction(10_000, 0, 0, 0, 4 << 20, 50 << 20),
          true,
          1);

  private final RaftCore core = NewCore.of(SELF, OPTIONS, SELF, QUICK, SLOW);
  private final BacklogStore store = new HeapBacklog();
  private final Deque<AppendEntries> toSlow = new ArrayDeque<>();
  private final List<SnapshotMeta> offers = new ArrayList<>();
  private long proposed;

  @BeforeEach
  void lead() {
    while (core.role() == Role.FOLLOWER) {
      step(new Input.Tick());
    }
    hear(QUICK, new RaftMessage.PreVoteResponse(core.term() + 1, true));
    hear(QUICK, new RaftMessage.RequestVoteResponse(core.term(), true));
  }

  @Test
  void aFollowerContinuesFromItsSnapshotAfterTenTimesTheLogsLimit() {
    long installed = offerSnapshot();
    write(400);
    assertTrue(core.describeSnapshot(installed).isEmpty(), "the entries have left the heap");

    assertEquals(core.lastPosition().index(), followFrom(installed));

    assertEquals(1, offers.size());
    step(new Input.Tick());
    assertEquals(
        List.of(), store.carryOut(new Effect.ReadBacklog(installed + 1)).orElseThrow().entries());
  }

  @Test
  void theBacklogHasALimit() {
    long installed = offerSnapshot();
    write(600);
    assertEquals(installed, followFrom(installed));
    assertEquals(2, offers.size());
  }

  @Test
  void theBacklogIsDeletedWhenPutsNeedItsSpace() {
    var read = new Effect.ReadBacklog(offerSnapshot() + 1);
    write(100);
    assertFalse(store.carryOut(read).orElseThrow().entries().isEmpty());
    step(new Input.DiskSpace(true, false));
    step(new Input.Tick());
    assertEquals(List.of(), store.carryOut(read).orElseThrow().entries());
  }

  @Test
  void aLostPartCostsAnotherSnapshot() {
    long installed = offerSnapshot();
    write(100);
    store.carryOut(new Effect.DeleteBacklog(installed + 2));
    assertEquals(installed, followFrom(installed));
    assertEquals(2, offers.size());
  }

  @Test
  void aLargeStoreIsNotSentAfterAShortAbsence() {
    step(new Input.StoreSize(1 << 30));
    long last = followFrom(1);
    write(30);
    assertEquals(core.lastPosition().index(), followFrom(last));
    assertEquals(List.of(), offers);
  }

  @Test
  void anAbsentFollowerMayMissMoreThanTheLogsLimitIfTheStoreIsLarge() {
    step(new Input.StoreSize(1 << 30));
    long last = followFrom(1);
    write(300);
    assertEquals(core.lastPosition().index(), followFrom(last));
    assertEquals(List.of(), offers);
  }

  @Test
  void aFollowerWithEntriesOfAnOlderTermIsProbedBeforeThem() {
    step(new Input.StoreSize(1 << 30));
    write(30);
    hear(
        SLOW,
        new RaftMessage.AppendEntriesRejected(
            core.term(), toSlow.getLast().number(), new LogPosition(1, 15)));
    assertTrue(toSlow.getLast().before().index() <= 1);
    assertEquals(List.of(), offers);
  }

  /**
   * The follower accepts only the start of a probe, whose rest is committed and compacted by then.
   */
  @Test
  void theCommitIndexIsSentAfterAnEntryOfTheBacklog() {
    step(new Input.StoreSize(1 << 30));
    long number = toSlow.getLast().number();
    core.step(
        new Input.Propose(core.term(), new Proposal(new RequestId(SELF, 1, ++proposed), VALUE)));
    hear(SLOW, new RaftMessage.AppendEntriesRejected(core.term(), number, new LogPosition(1, 1)));
    AppendEntries probe = toSlow.getLast();
    assertTrue(probe.commit() < probe.lastIndex());
    write(30);
    hear(SLOW, new AppendEntriesResponse(core.term(), probe.number(), probe.lastIndex() - 1));
    assertEquals(core.commitIndex(), toSlow.getLast().commit());
    assertEquals(List.of(), offers);
  }

  private long offerSnapshot() {
    write(30);
    toSlow.clear();
    return offers.getFirst().position().index();
  }

  /** Acknowledges {@code index} and all that follows, and returns the last index received. */
  private long followFrom(long index) {
    long last = index;
    hear(SLOW, new AppendEntriesResponse(core.term(), 0, last));
    while (!toSlow.isEmpty()) {
      AppendEntries append = toSlow.remove();
      assertEquals(last, append.before().index());
      last = append.lastIndex();
      hear(SLOW, new AppendEntriesResponse(core.term(), append.number(), last));
    }
    return last;
  }

  private void write(int entries) {
    for (int i = 0; i < entries; i++) {
      step(new Input.Propose(core.term(), new Proposal(new RequestId(SELF, 1, ++proposed), VALUE)));
    }
  }

  private void hear(MemberId from, RaftMessage message) {
    step(new Input.PeerMessage(from, message));
  }

  private void step(Input input) {
    core.step(input);
    for (List<Effect> effects = core.drain(); !effects.isEmpty(); effects = core.drain()) {
      effects.forEach(this::carryOut);
    }
  }

  private void carryOut(Effect effect) {
    switch (effect) {
      case Effect.Persist _ -> core.step(new Input.Persisted());
      case Effect.Apply(List<LogEntry> entries) ->
          core.step(new Input.Applied(entries.getLast().index()));
      case Effect.TakeSnapshot() ->
          core.step(
              new Input.SnapshotSaved(core.describeSnapshot(core.appliedIndex()).orElseThrow(), 1));
      case Effect.OnBacklog task -> store.carryOut(task).ifPresent(core::step);
      case Effect.OfferSnapshot offer -> offers.add(offer.meta());
      case Effect.Send(MemberId to, AppendEntries append) when to.equals(SLOW) ->
          toSlow.add(append);
      case Effect.Send(MemberId to, AppendEntries append) ->
          core.step(
              new Input.PeerMessage(
                  to, new AppendEntriesResponse(core.term(), append.number(), append.lastIndex())));
      case Effect.ProposalRefused refused -> throw new AssertionError(refused);
      default -> {}
    }
  }
}
