package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.member.peer.Fitness;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.NewCore;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import io.conclave.raft.core.RaftMessage.HeartbeatResponse;
import io.conclave.raft.core.RaftMessage.TimeoutNow;
import io.conclave.raft.core.RaftOptions;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.Stall;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader whose disk is full or hangs hands over, also to peers whose reports are missing. */
final class SuccessionOfLeaderTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId SECOND = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);
  private static final int ELECTION_TICKS = RaftOptions.Timing.DEFAULT.electionTicks();

  private final List<MemberId> told = new ArrayList<>();
  private final RaftCore core = NewCore.of(SELF, NewCore.OPTIONS, SELF, SECOND, THIRD);
  private final FitnessExchange exchange = new FitnessExchange((to, report) -> {}, 1);
  private final DelayWindows delays = windowsWithTick(10);
  private final FitnessMonitor monitor =
      new FitnessMonitor(ELECTION_TICKS, core, new NoOpPort(), delays, exchange, 0);
  private Succession succession = new Succession(core, monitor, delays, ELECTION_TICKS);
  private boolean journalHangs;

  @BeforeEach
  void lead() {
    while (core.role() == Role.FOLLOWER) {
      tick();
    }
    hear(SECOND, new RaftMessage.PreVoteResponse(core.term() + 1, true));
    hear(SECOND, new RaftMessage.RequestVoteResponse(core.term(), true));
    assertEquals(Role.LEADER, core.role());
    hear(SECOND, new AppendEntriesResponse(core.term(), 1, core.lastPosition().index()));
    hear(THIRD, new AppendEntriesResponse(core.term(), 1, core.lastPosition().index()));
  }

  @Test
  void triesTheOthersInTurnUntilOneTakesOver() {
    fillDisk();
    settle();
    assertEquals(List.of(SECOND), told);
    electionTimeout();
    assertEquals(List.of(SECOND, THIRD), told);
    electionTimeout();
    assertEquals(List.of(SECOND, THIRD, SECOND), told);
  }

  /** A member with ample space measures it once a second, and reports a change two ticks later. */
  @Test
  void staysIfThePeersReportFullDisksASecondLater() {
    core.step(new Input.DiskSpace(false, false));
    electionTimeout();
    tick();
    tick();
    var full =
        new Fitness(
            Fitness.Condition.FULL,
            Map.of(),
            Set.of(),
            Set.of(),
            core.commitIndex(),
            Fitness.Departure.NONE,
            false,
            OptionalLong.empty());
    exchange.received(SECOND, full, 0);
    exchange.received(THIRD, full, 0);
    for (int i = 0; i < 5; i++) {
      electionTimeout();
    }
    assertEquals(List.of(), told);
    assertEquals(Role.LEADER, core.role());
  }

  /** These ticks give election timeouts of 200 ms, one second and five seconds. */
  @ParameterizedTest
  @ValueSource(ints = {2, 10, 50})
  void theWaitForReportsOfSpaceDoesNotDependOnTheElectionTimeout(int tickMillis) {
    succession = new Succession(core, monitor, windowsWithTick(tickMillis), ELECTION_TICKS);
    core.step(new Input.DiskSpace(false, false));
    heartbeats(1_500 / tickMillis - 1);
    assertEquals(List.of(), told);
    tick();
    assertEquals(List.of(SECOND), told);
  }

  @Test
  void stopsTryingWhenThereIsRoomAgain() {
    fillDisk();
    core.step(new Input.DiskSpace(true, true));
    electionTimeout();
    electionTimeout();
    assertEquals(List.of(SECOND), told);
  }

  @Test
  void anOperatorsTargetReplacesThatOfTheLeader() {
    fillDisk();
    settle();
    for (int i = 0; i < 2; i++) {
      core.step(new Input.TransferLeadership(THIRD));
      tick();
    }
    assertEquals(List.of(SECOND, THIRD), told);
  }

  @Test
  void namingTheLeaderCancelsATransferThatItsTargetDoesNotKnowOf() {
    core.step(new Input.TransferLeadership(THIRD));
    core.step(new Input.TransferLeadership(SELF));
    tick();
    assertEquals(List.of(), told);
  }

  @Test
  void missedTicksCountTowardsTheEndOfAnAttempt() {
    fillDisk();
    core.step(new Input.TicksMissed(ELECTION_TICKS - 2));
    tick();
    assertEquals(List.of(SECOND), told);
    tick();
    assertEquals(List.of(SECOND, THIRD), told);
  }

  @Test
  void aLeaderWhoseJournalHangsGivesWay() {
    hangDuringAWrite();
    acknowledge();
    electionTimeout();
    assertEquals(List.of(SECOND), told);
  }

  @Test
  void aLeaderWhoseJournalHangsPrefersAFitVoter() {
    var link = new Fitness.Link(Fitness.Quality.SOUND, false, "", 0);
    var fit =
        new Fitness(
            Fitness.Condition.FIT,
            Map.of(SELF, link, SECOND, link),
            Set.of(),
            Set.of(),
            core.commitIndex(),
            Fitness.Departure.NONE,
            false,
            OptionalLong.empty());
    exchange.received(THIRD, fit, 0);
    hangDuringAWrite();
    acknowledge();
    electionTimeout();
    assertEquals(List.of(THIRD), told);
  }

  @Test
  void slowPeersTakeOverOnlyWhenTheyHaveProvedTwiceAsQuick() {
    hangDuringAWrite();
    electionTimeout();
    electionTimeout();
    acknowledge();
    electionTimeout();
    assertEquals(List.of(), told);
    electionTimeout();
    assertEquals(List.of(SECOND), told);
  }

  @Test
  void aJournalThatFinishesSyncsDoesNotHang() {
    hangDuringAWrite();
    acknowledge();
    tick();
    tick();
    core.step(new Input.JournalAdvanced());
    for (int i = 1; i < ELECTION_TICKS; i++) {
      tick();
    }
    assertEquals(Optional.empty(), core.stall());
  }

  @Test
  void aLeaderWhoseDataDiffersHandsOver() {
    tick();
    assertEquals(
        Optional.of(SECOND), succession.tick(Optional.empty(), true).map(HandOver::successor));
  }

  @Test
  void aWriteToASlowJournalMayTakeSeveralSyncs() {
    hangDuringAWrite();
    for (int i = 0; i < ELECTION_TICKS * 9 / 10; i++) {
      tick();
    }
    core.step(new Input.Persisted());
    hangDuringAWrite();
    electionTimeout();
    electionTimeout();
    assertEquals(Optional.empty(), core.stall());
    electionTimeout();
    assertEquals(Optional.of(Stall.JOURNAL), core.stall());
  }

  private static DelayWindows windowsWithTick(int millis) {
    return new DelayWindows(RaftOptions.Timing.DEFAULT, millis * 1_000_000L, 0);
  }

  /** Fills the leader's disk, and lets the time pass after which it decides to leave. */
  private void fillDisk() {
    core.step(new Input.DiskSpace(false, false));
    heartbeats(ELECTION_TICKS * 3 / 2 - 1);
    assertEquals(List.of(), told);
    decide();
  }

  private void hangDuringAWrite() {
    journalHangs = true;
    core.step(
        new Input.Propose(
            core.term(), new Proposal(RequestId.NONE, new Proposal.Command(Bytes.utf8("a")))));
    settle();
  }

  private void acknowledge() {
    for (MemberId peer : List.of(SECOND, THIRD)) {
      hear(peer, new AppendEntriesResponse(core.term(), 2, core.lastPosition().index()));
    }
  }

  private void decide() {
    succession.stepped();
    monitor.tick(true, 0);
    succession.tick(Optional.empty(), false).map(HandOver::input).ifPresent(core::step);
  }

  /** Lets an election timeout pass, in which the peers respond to heartbeats and none campaigns. */
  private void electionTimeout() {
    heartbeats(ELECTION_TICKS);
  }

  private void heartbeats(int ticks) {
    for (int i = 0; i < ticks; i++) {
      tick();
      hear(SECOND, new HeartbeatResponse(core.term(), 0));
      hear(THIRD, new HeartbeatResponse(core.term(), 0));
    }
  }

  private void tick() {
    core.step(new Input.Tick());
    decide();
    settle();
  }

  private void hear(MemberId from, RaftMessage message) {
    core.step(new Input.PeerMessage(from, message));
    settle();
  }

  private void settle() {
    for (List<Effect> effects = core.drain(); !effects.isEmpty(); effects = core.drain()) {
      for (Effect effect : effects) {
        switch (effect) {
          case Effect.Persist _ -> {
            if (!journalHangs) {
              core.step(new Input.Persisted());
            }
          }
          case Effect.Apply(List<LogEntry> entries) ->
              core.step(new Input.Applied(entries.getLast().index()));
          case Effect.Send(MemberId to, TimeoutNow now) -> told.add(to);
          default -> {}
        }
      }
    }
  }
}
