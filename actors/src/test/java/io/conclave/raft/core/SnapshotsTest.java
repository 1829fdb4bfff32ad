package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a follower deals with snapshots that arrive, in whatever order and number. */
final class SnapshotsTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId LEADER = new MemberId(2);
  private static final Membership MEMBERS =
      Membership.of(
          List.of(
              new Membership.Member(SELF, "one", List.of("http://one:2380"), false),
              new Membership.Member(LEADER, "two", List.of("http://two:2380"), false)));

  private final RaftCore core =
      new RaftCore(SELF, NewCore.OPTIONS, recovered(), new SplittableRandom(1));
  private final List<JournalEvent> written = new ArrayList<>();

  private static RecoveredState recovered() {
    JournalEvent.Appended first = BootstrapEntry.event(MEMBERS.members().values());
    return new RecoveredState(first.hardState(), Optional.empty(), first.before(), first.entries());
  }

  private static SnapshotMeta meta(long index, long clusterTime) {
    return new SnapshotMeta(new LogPosition(2, index), MEMBERS, 7, new Stamp(clusterTime, 0));
  }

  /** Follows a leader of a new term, which the journal is still busy with. */
  @BeforeEach
  void follow() {
    core.step(new Input.PeerMessage(LEADER, new RaftMessage.Heartbeat(2, 1, 0)));
    assertEquals(List.of(), aboutSnapshots());
    assertEquals(1, written.size());
  }

  private List<Effect> aboutSnapshots() {
    List<Effect> effects = new ArrayList<>();
    for (Effect effect : core.drain()) {
      if (effect instanceof Effect.Persist persist) {
        written.add(persist.event());
      } else if (effect instanceof Effect.InstallSnapshot
          || effect instanceof Effect.DropSnapshot) {
        effects.add(effect);
      }
    }
    return effects;
  }

  private void received(SnapshotMeta meta) {
    core.step(new Input.SnapshotReceived(meta, 1, meta.position().term()));
  }

  private void persisted() {
    core.step(new Input.Persisted());
  }

  /** The journal write that is in progress at that moment still belongs to the old log. */
  @Test
  void theTreeChangesWhenTheJournalNamesTheSnapshot() {
    SnapshotMeta meta = meta(10, 100);
    received(meta);
    assertEquals(List.of(), aboutSnapshots());
    persisted();
    assertEquals(List.of(), aboutSnapshots());
    assertEquals(
        new JournalEvent.Restored(new HardState(2, MemberId.NONE, 10), meta), written.getLast());
    persisted();
    assertEquals(List.of(new Effect.InstallSnapshot(meta)), aboutSnapshots());
  }

  @Test
  void aSnapshotOfWhatIsCommittedIsDropped() {
    SnapshotMeta meta = meta(10, 100);
    received(meta);
    aboutSnapshots();
    persisted();
    aboutSnapshots();
    persisted();
    aboutSnapshots();
    received(meta);
    assertEquals(List.of(new Effect.DropSnapshot(meta)), aboutSnapshots());
    assertEquals(10, core.commitIndex());
  }

  /** The log ends there already, but a crash in between would bring the old one back. */
  @Test
  void nothingInTheSnapshotIsAcknowledgedOrNotedBeforeTheJournalNamesIt() {
    SnapshotMeta meta = meta(10, 100);
    received(meta);
    core.step(
        new Input.PeerMessage(
            LEADER, new RaftMessage.AppendEntries(2, 1, meta.position(), List.of(), 10)));
    assertEquals(List.of(), acknowledged());
    persisted();
    assertEquals(List.of(), acknowledged());
    assertEquals(1, core.durableCommit());
    persisted();
    assertEquals(List.of(10L), acknowledged().stream().distinct().toList());
    assertEquals(10, core.durableCommit());
  }

  /** The log of the earlier leader may be shorter, and it stops at such an acknowledgement. */
  @Test
  void aSnapshotOfALaterTermIsNotAcknowledgedToTheEarlierLeader() {
    received(new SnapshotMeta(new LogPosition(3, 10), MEMBERS, 7, Stamp.ZERO));
    persisted();
    assertEquals(List.of(), acknowledged());
    persisted();
    assertEquals(List.of(), acknowledged());
    assertEquals(3, core.term());
  }

  @Test
  void aSnapshotFromALaterLeaderIsNotAcknowledgedToTheEarlierOne() {
    core.step(new Input.SnapshotReceived(meta(10, 100), 1, 4));
    persisted();
    assertEquals(List.of(), acknowledged());
    persisted();
    assertEquals(List.of(), acknowledged());
    assertEquals(4, core.term());
  }

  private List<Long> acknowledged() {
    List<Long> indexes = new ArrayList<>();
    for (Effect effect : core.drain()) {
      if (effect instanceof Effect.Send(MemberId unused, RaftMessage message)
          && message instanceof RaftMessage.AppendEntriesResponse response) {
        indexes.add(response.matchIndex());
      }
    }
    return indexes;
  }

  /** If the snapshot were dropped, it would be sent again only after another offer. */
  @Test
  void whoAsksForVotesFollowsAgainForASnapshot() {
    persisted();
    while (core.role() == Role.FOLLOWER) {
      core.step(new Input.Tick());
    }
    received(meta(10, 100));
    assertEquals(Role.FOLLOWER, core.role());
    assertEquals(List.of(), aboutSnapshots());
    persisted();
    assertTrue(aboutSnapshots().getFirst() instanceof Effect.InstallSnapshot);
  }

  /** Where its log begins, the leader can't see that the follower has an entry of an older term. */
  @Test
  void offersASnapshotToAFollowerThatDiffersWhereTheLogBegins() {
    offerSnapshot(meta(10, 100));
  }

  @Test
  void asksForASnapshotWhoseAcknowledgementIsLost() {
    SnapshotMeta newest = meta(10, 100);
    RaftCore leader = offerSnapshot(newest);
    Optional<RaftMessage.AppendEntries> question = Optional.empty();
    for (int ticks = 0; question.isEmpty(); ticks++) {
      assertTrue(ticks < 100, "it never asks");
      leader.step(new Input.Tick());
      question =
          hear(leader, new RaftMessage.HeartbeatResponse(leader.term(), 0)).stream()
              .filter(Effect.Send.class::isInstance)
              .map(effect -> ((Effect.Send) effect).message())
              .filter(RaftMessage.AppendEntries.class::isInstance)
              .map(RaftMessage.AppendEntries.class::cast)
              .findFirst();
    }
    assertEquals(newest.position(), question.get().before());
    hear(leader, new RaftMessage.AppendEntriesResponse(leader.term(), question.get().number(), 10));
    assertEquals(10, leader.peers().getFirst().matchIndex());
    leader.step(
        new Input.Propose(leader.term(), new Proposal(new RequestId(SELF, 1, 1), Bytes.EMPTY)));
    assertTrue(
        leader.drain().stream()
            .anyMatch(effect ->
                effect instanceof Effect.Send(MemberId unused, RaftMessage.AppendEntries append)
                    && !append.entries().isEmpty()));
  }

  /** An offer may be lost, and so may what followed it. */
  @Test
  void repeatsAnOfferWhileTheFollowerIsHeardOf() {
    SnapshotMeta newest = meta(10, 100);
    RaftCore leader = offerSnapshot(newest);
    Effect offer = new Effect.OfferSnapshot(LEADER, newest);
    assertEquals(1, offersWhileTicking(leader, offer));
    leader.step(new Input.SnapshotGone(LEADER));
    assertEquals(0, offersWhileTicking(leader, offer), "it would be gone still");
  }

  private static int offersWhileTicking(RaftCore leader, Effect offer) {
    int offers = 0;
    for (int tick = 0; tick < RaftOptions.Timing.DEFAULT.electionTicks(); tick++) {
      leader.step(new Input.Tick());
      offers +=
          hear(leader, new RaftMessage.HeartbeatResponse(leader.term(), 0)).stream()
              .filter(offer::equals)
              .toList()
              .size();
    }
    return offers;
  }

  /** Returns a leader whose log begins after that snapshot, which it has just offered. */
  private static RaftCore offerSnapshot(SnapshotMeta newest) {
    RaftCore leader =
        new RaftCore(
            SELF,
            NewCore.OPTIONS,
            new RecoveredState(
                new HardState(2, MemberId.NONE, 10),
                Optional.of(newest),
                newest.position(),
                List.of()),
            new SplittableRandom(1));
    while (leader.role() != Role.LEADER) {
      leader.step(new Input.Tick());
      long term = leader.term();
      hear(leader, new RaftMessage.PreVoteResponse(term + 1, true));
      hear(leader, new RaftMessage.RequestVoteResponse(leader.term(), true));
    }
    LogPosition older = new LogPosition(1, 10);
    List<Effect> effects =
        hear(leader, new RaftMessage.AppendEntriesRejected(leader.term(), 1, older));
    assertTrue(effects.contains(new Effect.OfferSnapshot(LEADER, newest)), "does " + effects);
    return leader;
  }

  private static List<Effect> hear(RaftCore core, RaftMessage message) {
    core.step(new Input.PeerMessage(LEADER, message));
    List<Effect> effects = core.drain();
    for (Effect effect : effects) {
      if (effect instanceof Effect.Persist) {
        core.step(new Input.Persisted());
      }
    }
    return effects;
  }
}
