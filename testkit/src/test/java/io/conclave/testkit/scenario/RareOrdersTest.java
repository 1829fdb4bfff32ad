package io.conclave.testkit.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.JournalFold;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftOptions;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.SnapshotMeta;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Orders of events that the simulation seldom produces, around slow disks and changes of members.
 */
final class RareOrdersTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final MemberId FOUR = new MemberId(4);
  private static final int ELECTION_TICKS = RaftOptions.Timing.DEFAULT.electionTicks();

  private final CoreCluster cluster = new CoreCluster(3, CoreCluster.OPTIONS);
  private final CoreMember leader = cluster.member(1);
  private final CoreMember follower = cluster.member(3);

  @BeforeEach
  void elect() {
    cluster.elect(1);
  }

  @Test
  void aLearnerDoesNotCountTowardsTheMajority() {
    addStandby();
    cluster.isolate(2);
    cluster.isolate(3);
    long committed = leader.core().commitIndex();
    leader.propose("set a");
    cluster.stabilize();
    assertEquals(committed + 1, cluster.member(4).core().lastPosition().index());
    assertEquals(committed, leader.core().commitIndex());
  }

  @Test
  void aStandbyThatHasCaughtUpOrMovedStaysAStandby() {
    addStandby();
    leader.step(new Input.MemberPublished(FOUR));
    pass(ELECTION_TICKS);
    List<String> urls = List.of("http://moved");
    leader.change(new Membership.Change.UpdatePeerUrls(FOUR, urls));
    cluster.stabilize();
    assertEquals(
        Optional.of(Membership.Member.standby(FOUR, urls)),
        leader.core().membership().member(FOUR));
  }

  @Test
  void aLeaderDoesNotCountItselfForItsOwnRemoval() {
    follower.holdDisk(true);
    long committed = leader.core().commitIndex();
    leader.change(new Membership.Change.Remove(ONE));
    cluster.stabilize();
    assertFalse(cluster.member(2).core().membership().isVoter(ONE));
    assertEquals(committed, leader.core().commitIndex());
  }

  /** The removed member has the longer log, so no other one can win (thesis §4.2.2). */
  @Test
  void aMemberCampaignsUntilItsRemovalIsCommitted() {
    CoreCluster pair = new CoreCluster(2, CoreCluster.OPTIONS);
    pair.elect(1);
    pair.member(1).holdDisk(true);
    pair.member(1).change(new Membership.Change.Remove(TWO));
    pair.stabilize();
    assertFalse(pair.member(2).core().membership().isVoter(TWO));
    pair.member(1).crash();
    pair.member(1).start();
    pair.member(1).holdDisk(false);
    pair.member(1).tick(2 * ELECTION_TICKS);
    pair.stabilize();
    pair.member(2).tick(2 * ELECTION_TICKS);
    pair.stabilize();
    assertEquals(List.of(ONE), pair.member(1).core().membership().voters());
  }

  @Test
  void aMemberCampaignsUntilItsDemotionIsCommitted() {
    CoreCluster pair = new CoreCluster(2, CoreCluster.OPTIONS);
    pair.elect(1);
    pair.member(1).holdDisk(true);
    pair.member(1).change(new Membership.Change.Demote(TWO));
    pair.stabilize();
    assertFalse(pair.member(2).core().membership().isVoter(TWO));
    pair.member(1).crash();
    pair.member(1).start();
    pair.member(1).holdDisk(false);
    pair.member(1).tick(2 * ELECTION_TICKS);
    pair.stabilize();
    pair.member(2).tick(2 * ELECTION_TICKS);
    pair.stabilize();
    assertEquals(List.of(ONE), pair.member(1).core().membership().voters());
  }

  @Test
  void aDemotionNeedsAQuorumOfTheRemainingVoters() {
    cluster.isolate(3);
    leader.change(new Membership.Change.Demote(TWO));
    cluster.stabilize();
    assertEquals(3, leader.core().membership().voters().size());
  }

  @Test
  void aDemotionWaitsForTheCommitOfTheChangeBefore() {
    leader.holdDisk(true);
    leader.change(new Membership.Change.Demote(TWO));
    cluster.stabilize();
    leader.change(new Membership.Change.Demote(follower.id()));
    cluster.stabilize();
    assertEquals(List.of(ONE, follower.id()), leader.core().membership().voters());
  }

  @Test
  void aLeaderThatDemotesItselfHandsOverAndStaysAStandby() {
    leader.change(new Membership.Change.Demote(ONE));
    cluster.stabilize();
    assertEquals(Role.FOLLOWER, leader.core().role());
    assertFalse(leader.core().leader().isNone());
    assertEquals(List.of(ONE), leader.core().membership().standbys());
  }

  @Test
  void aLateConfirmationDoesNotCountForTheEntryThatReplacedItsOwn() {
    LogPosition last = follower.core().lastPosition();
    append(ONE, 2, last, last.index());
    follower.drain();
    append(TWO, 3, last, last.index() + 1);
    follower.finishDisk();
    assertEquals(last.index(), follower.core().durableCommit());
    cluster.stabilize(List.of(follower.id()));
    assertEquals(last.index() + 1, follower.core().durableCommit());
  }

  @Test
  void aLateConfirmationDoesNotCountForASnapshot() {
    LogPosition last = follower.core().lastPosition();
    append(ONE, 2, last, last.index());
    follower.drain();
    receiveSnapshot();
    follower.finishDisk();
    assertEquals(last.index(), follower.core().durableCommit());
  }

  @Test
  void theJournalNamesASnapshotBeforeTheEntriesAfterIt() {
    LogPosition covered = receiveSnapshot();
    append(ONE, 2, covered, covered.index());
    cluster.stabilize(List.of(follower.id()));
    List<JournalEvent> newestFirst = follower.journal().reversed();
    assertInstanceOf(JournalEvent.Appended.class, newestFirst.get(0));
    assertInstanceOf(JournalEvent.Restored.class, newestFirst.get(1));
  }

  @Test
  void aTreeThatASnapshotHasOvertakenIsNotDescribed() {
    long applied = follower.core().appliedIndex();
    assertTrue(follower.core().describeSnapshot(applied).isPresent());
    receiveSnapshot();
    assertEquals(Optional.empty(), follower.core().describeSnapshot(applied));
  }

  @Test
  void aSilentFollowerIsNotAskedAboutCompactedEntries() {
    RaftOptions usual = CoreCluster.OPTIONS;
    var keepsNothing = new RaftOptions.Compaction(5, 0, 0, 1, 96L << 20, 0);
    var small =
        new CoreCluster(
            3, new RaftOptions(usual.timing(), usual.batching(), keepsNothing, true, 1));
    small.isolate(3);
    small.elect(1);
    for (int tick = 0; tick < 3 * ELECTION_TICKS; tick++) {
      small.member(1).propose("set a");
      small.member(1).tick(1);
      small.stabilize();
    }
    small.takeTrace();
    small.member(1).step(new Input.PeerUnreachable(new MemberId(3)));
    small.stabilize();
    assertFalse(small.takeTrace().stream().anyMatch(line -> line.startsWith("1->3 Append")));
  }

  @Test
  void aLeaderAppliesACommittedCommandBeforeItsOwnSync() {
    long applied = leader.core().appliedIndex();
    leader.holdDisk(true);
    leader.propose("set a");
    cluster.stabilize();
    assertEquals(applied + 1, leader.core().appliedIndex());
    assertEquals(applied, leader.core().durableCommit());
  }

  @Test
  void aFollowerAppliesACommandButNoRemovalBeforeItsOwnSync() {
    long applied = follower.core().appliedIndex();
    follower.holdDisk(true);
    leader.propose("set a");
    leader.change(new Membership.Change.Remove(follower.id()));
    cluster.stabilize();
    assertEquals(applied + 2, follower.core().commitIndex());
    assertEquals(applied + 1, follower.core().appliedIndex());
  }

  @Test
  void underLoadOnlyAWaitingClientGetsItsCommitAtOnce() {
    long before = leader.core().commitIndex();
    follower.holdDisk(true);
    leader.holdDisk(true);
    follower.propose("set a");
    cluster.stabilize();
    cluster.member(2).holdDisk(true);
    leader.propose("set b");
    cluster.stabilize();
    leader.holdDisk(false);
    cluster.stabilize();
    assertEquals(before + 1, follower.core().commitIndex());
    assertEquals(before, cluster.member(2).core().commitIndex());

    cluster.member(2).read();
    cluster.stabilize();
    assertEquals(before + 1, cluster.member(2).core().commitIndex());
  }

  @Test
  void messagesThatShareASyncShareItsAcknowledgement() {
    follower.holdDisk(true);
    for (int write = 0; write < 5; write++) {
      leader.propose("set a");
      cluster.stabilize();
    }
    cluster.takeTrace();
    follower.holdDisk(false);
    cluster.stabilize();
    assertEquals(
        2, cluster.takeTrace().stream().filter(line -> line.startsWith("3->1 Append")).count());
    assertEquals(leader.core().commitIndex(), leader.core().peers().getLast().matchIndex());
  }

  @Test
  void entriesAfterASnapshotWaitForItsTree() {
    follower.holdDisk(true);
    LogPosition covered = receiveSnapshot();
    append(ONE, 2, covered, covered.index() + 1);
    cluster.stabilize(List.of(follower.id()));
    assertEquals(covered.index(), follower.core().appliedIndex());
    follower.holdDisk(false);
    cluster.stabilize(List.of(follower.id()));
    assertEquals(covered.index() + 1, follower.core().appliedIndex());
  }

  @Test
  void aCandidateAsksForVotesOnlyOnceItsOwnIsOnDisk() {
    long term = leader.core().term();
    follower.holdDisk(true);
    leader.step(new Input.TransferLeadership(follower.id()));
    cluster.stabilize();
    assertEquals(Role.CANDIDATE, follower.core().role());
    assertEquals(term, cluster.member(2).core().term());
  }

  @Test
  void aLeaderAndOneFollowerOfFiveConfirmNoRead() {
    CoreCluster five = new CoreCluster(5, CoreCluster.OPTIONS);
    five.elect(1);
    five.member(2).read();
    five.stabilize(List.of(ONE, TWO));
    assertFalse(five.takeTrace().contains("2 may serve reads at 2"));
    five.stabilize();
    assertTrue(five.takeTrace().contains("2 may serve reads at 2"));
  }

  @Test
  void aSnapshotThatTheLogHasOvertakenIsDropped() {
    SnapshotMeta stale = leader.core().describeSnapshot(leader.core().appliedIndex()).orElseThrow();
    leader.propose("set a");
    cluster.stabilize();
    follower.step(new Input.SnapshotReceived(stale, 0, leader.core().term()));
    assertEquals(leader.core().lastPosition(), follower.core().lastPosition());
  }

  @Test
  void aSnapshotReplacesTheLogButNotTheVoteAlsoAfterARestart() {
    LogPosition covered = receiveSnapshot();
    cluster.stabilize(List.of(follower.id()));
    assertEquals(ONE, follower.journal().getLast().hardState().vote());
    follower.crash();
    follower.start();
    assertEquals(covered, follower.core().lastPosition());
  }

  @Test
  void theJournalIsNotCutAtAVoteThatFollowsNeededEntries() {
    JournalFold fold = new JournalFold(Optional.empty(), HardState.INITIAL, 0);
    long seq = 0;
    for (JournalEvent event : follower.journal()) {
      fold.add(++seq, event);
    }
    fold.add(seq + 1, new JournalEvent.HardStateSaved(new HardState(3, TWO, 2)));
    assertEquals(seq - 1, fold.cutFor(follower.core().lastPosition().index()));
  }

  @Test
  void aChangeWaitsForTheCommitOfTheOneBefore() {
    leader.change(new Membership.Change.UpdatePeerUrls(ONE, List.of("http://first")));
    assertTakesNoChange(leader);
  }

  @Test
  void aChangeWaitsForTheFirstCommitOfANewLeader() {
    leader.step(new Input.TransferLeadership(follower.id()));
    cluster.stabilizeUntil(
        List.of(ONE, follower.id()), () -> follower.core().role() == Role.LEADER);
    assertTakesNoChange(follower);
  }

  @Test
  void aHeartbeatCommitsOnlyWhatTheFollowerHasAcknowledged() {
    cluster.isolate(3);
    leader.propose("set a");
    cluster.stabilize();
    cluster.takeTrace();
    leader.tick(RaftOptions.Timing.DEFAULT.heartbeatTicks());
    List<String> trace = cluster.takeTrace();
    assertTrue(trace.stream().anyMatch(line -> line.matches("1->2 Heartbeat .* commit=3")));
    assertTrue(trace.stream().anyMatch(line -> line.matches("1->3 Heartbeat .* commit=2")));
  }

  @Test
  void entriesAreNotSentAgainOnlyBecauseTheirAcknowledgementIsLate() {
    follower.holdDisk(true);
    leader.propose("set a");
    cluster.stabilize();
    String sent =
        cluster.takeTrace().stream()
            .filter(line -> line.startsWith("1->3 Append"))
            .findFirst()
            .orElseThrow()
            .replaceAll(" commit=\\d+", "");
    pass(ELECTION_TICKS / 2);
    assertFalse(
        cluster.takeTrace().stream()
            .anyMatch(line -> line.replaceAll(" commit=\\d+", "").equals(sent)),
        sent);
  }

  private static void assertTakesNoChange(CoreMember member) {
    member.drain();
    assertEquals(Role.LEADER, member.core().role());
    Membership before = member.core().membership();
    member.change(new Membership.Change.UpdatePeerUrls(TWO, List.of("http://moved")));
    member.drain();
    assertEquals(before, member.core().membership());
  }

  private void addStandby() {
    leader.change(new Membership.Change.Add(Membership.Member.standby(FOUR, List.of("http://4"))));
    cluster.start(FOUR, List.of());
    pass(ELECTION_TICKS);
  }

  private void pass(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      cluster.all().forEach(member -> member.tick(1));
      cluster.stabilize();
    }
  }

  /** Gives the follower one entry of {@code term}. */
  private void append(MemberId from, long term, LogPosition before, long commit) {
    LogEntry entry =
        new LogEntry(
            new LogPosition(term, before.index() + 1),
            RequestId.NONE,
            follower.core().now(),
            new LogEntry.Payload.Command(Bytes.utf8("set a")));
    follower.step(
        new Input.PeerMessage(
            from, new RaftMessage.AppendEntries(term, 1, before, List.of(entry), commit)));
  }

  /** Gives the follower a snapshot that lies beyond its log, and returns its position. */
  private LogPosition receiveSnapshot() {
    RaftCore core = leader.core();
    var meta =
        new SnapshotMeta(
            new LogPosition(core.term(), 10), core.membership(), core.bootstrapHash(), core.now());
    follower.step(new Input.SnapshotReceived(meta, 0, core.term()));
    return meta.position();
  }
}
