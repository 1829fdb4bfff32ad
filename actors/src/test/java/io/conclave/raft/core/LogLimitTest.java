package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The log is bounded in bytes of memory, and no request waits for ever because of that. */
final class LogLimitTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId OTHER = new MemberId(2);
  private static final int VALUE_BYTES = 1_000;
  private static final int ENTRY_BYTES = VALUE_BYTES + 192;
  private static final int LOG_BYTES_MAX = 20 * ENTRY_BYTES;
  private static final long SNAPSHOT_BYTES = 1 << 30;
  private static final RaftOptions OPTIONS =
      new RaftOptions(
          RaftOptions.Timing.DEFAULT,
          RaftOptions.Batching.DEFAULT,
          new RaftOptions.Compaction(10_000, 64 << 20, 5_000, 64 << 20, LOG_BYTES_MAX, 0),
          true,
          1);

  private final List<Effect.ProposalRefused> refused = new ArrayList<>();
  private final List<Effect.Send> sent = new ArrayList<>();
  private int snapshotsAsked;
  private long proposed;
  private RaftCore core;

  private void start(MemberId... voters) {
    core = NewCore.of(SELF, OPTIONS, voters);
  }

  /** A leader of a cluster of one. */
  private void lead() {
    start(SELF);
    tick(1);
    assertEquals(Role.LEADER, core.role());
  }

  /** A leader of two, whose follower acknowledges everything. */
  private void leadAnother() {
    start(SELF, OTHER);
    while (core.role() == Role.FOLLOWER) {
      tick(1);
    }
    hear(new RaftMessage.PreVoteResponse(core.term() + 1, true));
    hear(new RaftMessage.RequestVoteResponse(core.term(), true));
    assertEquals(Role.LEADER, core.role());
    acknowledge();
  }

  private void acknowledge() {
    hear(new AppendEntriesResponse(core.term(), 1, core.lastPosition().index()));
  }

  private void hear(RaftMessage message) {
    core.step(new Input.PeerMessage(OTHER, message));
    settle();
  }

  private void tick(int ticks) {
    for (int i = 0; i < ticks; i++) {
      core.step(new Input.Tick());
      settle();
    }
  }

  /** Carries out everything but snapshots. */
  private void settle() {
    for (List<Effect> effects = core.drain(); !effects.isEmpty(); effects = core.drain()) {
      for (Effect effect : effects) {
        switch (effect) {
          case Effect.Persist unused -> core.step(new Input.Persisted());
          case Effect.Apply(List<LogEntry> entries) ->
              core.step(new Input.Applied(entries.getLast().index()));
          case Effect.TakeSnapshot() -> snapshotsAsked++;
          case Effect.ProposalRefused refusal -> refused.add(refusal);
          case Effect.Send send -> sent.add(send);
          default -> {}
        }
      }
    }
  }

  private void propose(int commands) {
    for (int i = 0; i < commands; i++) {
      RequestId id = new RequestId(SELF, 1, ++proposed);
      core.step(new Input.Propose(core.term(), new Proposal(id, value())));
      settle();
    }
  }

  private static Bytes value() {
    return Bytes.adopt(new byte[VALUE_BYTES]);
  }

  private void saved(long index) {
    core.step(new Input.SnapshotSaved(core.describeSnapshot(index).orElseThrow(), SNAPSHOT_BYTES));
    settle();
  }

  @Test
  void aReplayEndsBeforeASnapshotBegins() {
    assertEquals(30_000, appliedAtFirstSnapshot(NewCore.OPTIONS, 30_000));
  }

  @Test
  void aFullLogDoesNotWaitForTheEndOfAReplay() {
    assertTrue(appliedAtFirstSnapshot(OPTIONS, 30_000) < 30_000);
  }

  private long appliedAtFirstSnapshot(RaftOptions options, int committed) {
    var founder = new Membership.Member(SELF, "", List.of("http://one:1"), false);
    List<LogEntry> log = new ArrayList<>(BootstrapEntry.event(List.of(founder)).entries());
    while (log.size() < committed) {
      log.add(Entries.entry(1, log.size() + 1L));
    }
    var state = new HardState(1, MemberId.NONE, committed);
    var recovered = new RecoveredState(state, Optional.empty(), LogPosition.ORIGIN, log);
    core = new RaftCore(SELF, options, recovered, new SplittableRandom(1));
    long applied = 0;
    for (var effects = core.drain();
        !effects.contains(new Effect.TakeSnapshot());
        effects = core.drain()) {
      assertFalse(effects.isEmpty(), "no snapshot was requested");
      for (Effect effect : effects) {
        if (effect instanceof Effect.Apply(List<LogEntry> entries)) {
          applied = entries.getLast().index();
          core.step(new Input.Applied(applied));
        }
      }
    }
    return applied;
  }

  @Test
  void aSnapshotIsDueAtHalfTheLimitHoweverFewTheEntriesAndLargeTheTree() {
    lead();
    saved(core.appliedIndex()); // of a tree that is larger than all the log may be
    propose(9);
    assertEquals(0, snapshotsAsked);
    propose(1);
    assertEquals(1, snapshotsAsked);
    long index = core.appliedIndex();
    propose(9);
    assertEquals(1, snapshotsAsked, "one at a time");
    saved(index);
    assertEquals(1, snapshotsAsked, "what came since is no half");
    propose(1);
    assertEquals(2, snapshotsAsked);
  }

  @Test
  @Tag("gate")
  void belowAGenerousLimitTheLogFollowsTheSizeOfTheSnapshot() {
    var compaction = new RaftOptions.Compaction(1_000_000, 1 << 30, 0, 0, 1 << 30, 0);
    core =
        NewCore.of(
            SELF,
            new RaftOptions(
                RaftOptions.Timing.DEFAULT, RaftOptions.Batching.DEFAULT, compaction, true, 1),
            SELF);
    tick(1);
    propose((31 << 20) / ENTRY_BYTES);
    assertEquals(0, snapshotsAsked);
    propose((2 << 20) / ENTRY_BYTES);
    assertEquals(1, snapshotsAsked);
    core.step(
        new Input.SnapshotSaved(
            core.describeSnapshot(core.appliedIndex()).orElseThrow(), 15 << 20));
    propose((42 << 20) / ENTRY_BYTES);
    assertEquals(1, snapshotsAsked);
    propose((2 << 20) / ENTRY_BYTES);
    assertEquals(2, snapshotsAsked);
  }

  @Test
  void aLeaderWithAFullLogRefusesUntilASnapshotIsSaved() {
    lead();
    propose(100);
    assertFalse(refused.isEmpty());
    assertTrue(refused.stream().allMatch(each -> each.why() == Refusal.LOG_FULL), "" + refused);
    long taken = core.appliedIndex();
    assertTrue(taken <= 22, "took " + taken);
    refused.clear();
    saved(taken);
    propose(10);
    assertEquals(List.of(), refused);
    assertEquals(taken + 10, core.appliedIndex());
  }

  @Test
  void aFullLogLetsConfigurationsPass() {
    lead();
    propose(100);
    refused.clear();
    Membership.Member learner = new Membership.Member(OTHER, "", List.of("http://b:1"), true);
    core.step(
        new Input.Propose(
            core.term(),
            new Proposal(
                new RequestId(SELF, 1, ++proposed),
                new Proposal.Change(new Membership.Change.Add(learner), false))));
    settle();
    assertEquals(List.of(), refused);
    assertTrue(core.membership().isLearner(OTHER));
  }

  @Test
  void aSnapshotThatFailedIsTriedAgainThoughNothingIsApplied() {
    lead();
    propose(100);
    assertEquals(1, snapshotsAsked);
    core.step(new Input.SnapshotFailed());
    settle();
    propose(1);
    assertEquals(1, snapshotsAsked, "not at once");
    tick(5 * OPTIONS.timing().electionTicks());
    assertEquals(2, snapshotsAsked);
    core.step(new Input.SnapshotFailed());
    core.step(new Input.DiskSpace(false, false));
    tick(10 * OPTIONS.timing().electionTicks());
    assertEquals(2, snapshotsAsked, "not while the disk is full");
    core.step(new Input.DiskSpace(true, true));
    tick(5 * OPTIONS.timing().electionTicks());
    assertEquals(3, snapshotsAsked);
  }

  @Test
  void aLeaderWithAFullLogIsStalledWhenItsSnapshotFails() {
    leadAnother();
    for (int i = 0; i < 30; i++) {
      propose(1);
      acknowledge();
    }
    assertEquals(Refusal.LOG_FULL, refused.getLast().why());
    core.step(new Input.SnapshotFailed());
    for (int i = 0; i < 3 * OPTIONS.timing().electionTicks(); i++) {
      tick(1);
      acknowledge();
    }
    assertEquals(Optional.of(Stall.SNAPSHOT), core.stall());
  }

  @Test
  void aLeaderWithAFullLogIsStalledWhenItsSnapshotHangs() {
    leadAnother();
    for (int i = 0; i < 30; i++) {
      propose(1);
      acknowledge();
    }
    for (int i = 0; i < 3 * OPTIONS.timing().electionTicks(); i++) {
      assertEquals(Optional.empty(), core.stall());
      tick(1);
      acknowledge();
    }
    assertEquals(Optional.of(Stall.SNAPSHOT), core.stall());

    hear(new RaftMessage.Heartbeat(core.term() + 1, 1, core.commitIndex()));
    hear(new RaftMessage.TimeoutNow(core.term()));
    assertEquals(Role.FOLLOWER, core.role(), "it does not take the leadership back");
    saved(core.appliedIndex());
    assertEquals(Optional.empty(), core.stall());
  }

  /** Entries that wait for a dead follower do not use up the budget of the other followers. */
  @Test
  void aLargeEntryForTheDeadHoldsUpNobodyElse() {
    MemberId dead = new MemberId(3);
    core = NewCore.of(SELF, NewCore.OPTIONS, SELF, OTHER, dead);
    while (core.role() == Role.FOLLOWER) {
      tick(1);
    }
    hear(new RaftMessage.PreVoteResponse(core.term() + 1, true));
    hear(new RaftMessage.RequestVoteResponse(core.term(), true));
    acknowledge();
    long last = core.lastPosition().index();
    core.step(new Input.PeerMessage(dead, new AppendEntriesResponse(core.term(), 1, last)));
    Bytes large = Bytes.adopt(new byte[9 << 20]);
    core.step(
        new Input.Propose(core.term(), new Proposal(new RequestId(SELF, 1, ++proposed), large)));
    settle();
    assertTrue(sent.stream().anyMatch(send -> send.to().equals(dead) && brings(send, last + 1)));
    acknowledgeSent();
    sent.clear();
    propose(50);
    assertTrue(sent.stream().anyMatch(send -> brings(send, last + 51)), "one after the other");
    acknowledgeSent();
    assertTrue(sent.stream().anyMatch(this::tellsAll), "who is up to date hears of the commit");
  }

  private static boolean brings(Effect.Send send, long index) {
    return send.message() instanceof AppendEntries append && append.lastIndex() == index;
  }

  private boolean tellsAll(Effect.Send send) {
    return send.to().equals(OTHER)
        && send.message() instanceof RaftMessage.Heartbeat heartbeat
        && heartbeat.commit() == core.lastPosition().index();
  }

  private void acknowledgeSent() {
    sent.stream()
        .filter(send -> send.to().equals(OTHER) && send.message() instanceof AppendEntries)
        .map(send -> (AppendEntries) send.message())
        .toList()
        .forEach(append ->
            hear(new AppendEntriesResponse(core.term(), append.number(), append.lastIndex())));
  }

  @Test
  void aFollowerTakesNoMoreThanTheLimitWhileItsSnapshotIsSlow() {
    start(SELF, OTHER);
    long last = follow(100, true);
    assertTrue(last <= 22, "took " + last);
    assertEquals(1, snapshotsAsked);
    saved(core.appliedIndex());
    assertEquals(last + 5, follow(5, true));
  }

  @Test
  void aFollowerTakesWhatCommitsTheRestOfAFullLog() {
    start(SELF, OTHER);
    settle();
    saved(1);
    long last = follow(50, false);
    assertEquals(51, last);
    core.step(new Input.PeerMessage(OTHER, new RaftMessage.Heartbeat(2, 1, last)));
    settle();
    assertEquals(last, core.appliedIndex());
    assertEquals(last, follow(5, true), "full of what a snapshot sets free");
    saved(last);
    assertEquals(last + 5, follow(5, true));
  }

  @Test
  void aFollowerThatFillsUpAfterItsLastApplyAsksForASnapshot() {
    start(SELF, OTHER);
    follow(5, true);
    long last = follow(100, false);
    assertTrue(last <= 22, "took " + last);
    assertEquals(1, snapshotsAsked);
    saved(core.appliedIndex());
    assertEquals(last + 30, follow(30, false));
  }

  /** Sends entries one by one, and returns the last acknowledged index. */
  private long follow(int entries, boolean commits) {
    for (int i = 0; i < entries; i++) {
      LogPosition before = core.lastPosition();
      LogEntry entry =
          new LogEntry(
              new LogPosition(2, before.index() + 1),
              RequestId.NONE,
              Stamp.ZERO,
              new LogEntry.Payload.Command(value()));
      long commit = commits ? entry.index() : core.commitIndex();
      core.step(
          new Input.PeerMessage(OTHER, new AppendEntries(2, 1, before, List.of(entry), commit)));
      settle();
    }
    return sent.stream()
        .filter(send -> send.message() instanceof AppendEntriesResponse)
        .mapToLong(send -> ((AppendEntriesResponse) send.message()).matchIndex())
        .max()
        .orElseThrow();
  }

  @Test
  void aFailedSnapshotIsRetriedSoonerWhileWritesWaitForIt() {
    lead();
    propose(100);
    core.step(new Input.SnapshotFailed());
    tick(OPTIONS.timing().electionTicks());
    assertEquals(2, snapshotsAsked);
  }

  @Test
  void aSlowSnapshotIsNoStallUntilItStopsAdvancing() {
    lead();
    propose(100);
    advanceSlowly();
    assertEquals(Optional.empty(), core.stall());
    tick(OPTIONS.timing().electionTicks());
    assertEquals(Optional.of(Stall.SNAPSHOT), core.stall());
  }

  @Test
  void progressAfterAFailedSnapshotCountsOnlyOnceOneIsSaved() {
    lead();
    propose(100);
    core.step(new Input.SnapshotFailed());
    advanceSlowly();
    assertEquals(Optional.of(Stall.SNAPSHOT), core.stall());
    saved(core.appliedIndex());
    propose(100);
    advanceSlowly();
    assertEquals(Optional.empty(), core.stall());
  }

  private void advanceSlowly() {
    for (int i = 0; i < 5; i++) {
      core.step(new Input.SnapshotAdvanced());
      tick(2 * OPTIONS.timing().electionTicks());
    }
  }
}
