package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.recovery.Admissions.Candidate;
import io.conclave.member.recovery.JoinReport.Empty;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.member.recovery.JoinReport.Verdict;
import io.conclave.member.recovery.JoinRules.Step;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The leader m1 and the follower m2 find an empty process at the URL of m3. */
final class AdmissionsTest {
  private static final MemberId OLD = new MemberId(3);

  private final List<Change> proposed = new ArrayList<>();
  private final List<MemberId> reported = new ArrayList<>();
  private final Set<MemberId> reachable = new HashSet<>(Set.of(new MemberId(1), new MemberId(2)));
  private final Admissions leader = admissions();
  private final Admissions follower = admissions();
  private Membership membership = Membership.of(List.of(voter(1), voter(2), voter(3)));
  private Empty process = process("m3", 3, 30);
  private boolean isProven = true;
  private boolean followerHasFlag = true;
  private List<Verdict> followersVerdicts = List.of();
  private long nowMillis = 5_000;

  @Test
  void aSilentMemberIsReplacedInTwoChangesAndBothVotersReportIt() {
    rounds();
    assertEquals(
        List.of(
            new Change.Remove(OLD),
            new Change.Add(Membership.Member.named(process.ticket(), "m3", urls(3)))),
        proposed);
    assertEquals(List.of(OLD, OLD), reported);
  }

  @Test
  void aVoterThatHasMissedTheRemovalDoesNotPreventTheAddition() {
    followersVerdicts = follower.round(facts(2));
    leader.round(facts(1));
    assertEquals(List.of(new Change.Remove(OLD)), proposed);
    followersVerdicts = new Admissions(Map.of(), new Peers(), 0).round(facts(2));
    leader.round(facts(1));
    assertEquals(
        new Change.Add(Membership.Member.named(process.ticket(), "m3", urls(3))),
        proposed.getLast());
  }

  @Test
  void aMemberThatRespondsStays() {
    reachable.add(OLD);
    assertEquals(List.of(), refused());
  }

  @Test
  void anUndeclaredUrlIsNeverAsked() {
    process = process("m4", 4, 30);
    assertEquals(List.of(), refused());
  }

  @Test
  void anUndeclaredNameIsRefused() {
    process = process("other", 3, 30);
    assertObjection("another --name");
  }

  @Test
  void anUnprovenProcessIsRefused() {
    isProven = false;
    assertObjection("--auto-join-secret-file");
  }

  @Test
  void anOperatorsEntryNeedsNoProof() {
    membership =
        Membership.of(List.of(voter(1), voter(2), new Membership.Member(OLD, "", urls(3), true)));
    isProven = false;
    assertEquals(List.of(), refused());
    var outdated = new Verdict(process.ticket(), MemberId.NONE, false, "no proof");
    for (List<Verdict> verdicts : List.of(List.<Verdict>of(), List.of(outdated))) {
      var report =
          new Running(
              1,
              new MemberId(1),
              true,
              "",
              members(),
              Set.of(),
              verdicts,
              List.of(),
              false,
              List.of(),
              false,
              0,
              0);
      Map<String, JoinReport> peers = Map.of("m1", report);
      assertEquals(new Step.Join(OLD, report), JoinRules.next(process, false, true, peers));
      for (Empty other : List.of(process("m2", 2, 20), process("m3", 4, 40))) {
        assertInstanceOf(Step.Hold.class, JoinRules.next(other, false, true, peers));
      }
    }
  }

  @Test
  void votersThatHaveJustStartedRefuse() {
    nowMillis--;
    assertObjection("just started");
  }

  @Test
  void aVoterWithoutTheFlagPreventsTheChange() {
    followerHasFlag = false;
    assertTrue(refused().getFirst().consents());
    assertEquals(
        new Step.Hold(Wait.JOIN_NOT_ADMITTED, "m2 runs without --auto-join"),
        JoinRules.next(process, true, false, Map.of("m2", new JoinReport.Manual(members()))));
  }

  @Test
  void aLeaderNeedsTheConsentOfAQuorum() {
    reachable.remove(new MemberId(2));
    assertTrue(refused().getFirst().consents());
  }

  @Test
  void theDelayDoublesWithEachReplacement() {
    rounds();
    for (int seconds : List.of(10, 20, 40, 80, 160, 320, 640, 640)) {
      process = process("m3", 3, nowMillis);
      nowMillis += seconds * 1000L - 1;
      assertObjection("by " + seconds + " s");
      assertTrue(leader.delays());
      nowMillis++;
      rounds();
      assertTrue(membership.isLearner(process.ticket()));
      assertFalse(leader.delays());
    }
  }

  @Test
  void aVoterSettlesFromItsOwnStart() {
    nowMillis = 100_000;
    var restarted = new Admissions(Map.of(), new Peers(), nowMillis - 4_999);
    assertFalse(restarted.round(facts(2)).getFirst().consents());
    nowMillis++;
    assertTrue(restarted.round(facts(2)).getFirst().consents());
  }

  @Test
  void aMemberThatWasAddedLaterIsReplacedToo() {
    var added = new MemberId(4);
    membership = Membership.of(List.of(voter(1), voter(2), voter(4)));
    process = process("m4", 4, 40);
    rounds();
    assertEquals(
        List.of(
            new Change.Remove(added),
            new Change.Add(Membership.Member.named(process.ticket(), "m4", urls(4)))),
        proposed);
  }

  @Test
  void aProcessIsRefusedIfItsMemberHasMovedToOtherUrls() {
    membership =
        Membership.of(
            List.of(voter(1), voter(2), new Membership.Member(OLD, "m3", urls(4), false)));
    assertObjection("has this name or a part of these URLs");
  }

  @Test
  void aReplacementDelaysNoOtherMember() {
    membership = Membership.of(List.of(voter(1), voter(2), voter(3), voter(4), voter(5)));
    reachable.add(new MemberId(5));
    rounds();
    assertTrue(membership.isLearner(process.ticket()));
    process = process("m4", 4, 40);
    rounds();
    assertTrue(membership.isLearner(process.ticket()));
  }

  @Test
  void aReplacementCountsForAnHour() {
    nowMillis = 10_000_000;
    rounds();
    process = process("m3", 3, 31);
    assertObjection("replacement 2 of this member");
    nowMillis += 3_600_001;
    rounds();
    process = process("m3", 3, 32);
    assertObjection("by 10 s");
  }

  @Test
  void aBareQuorumRemembersThatAnOperatorRemovedAMember() {
    isProven = false;
    rounds();
    membership = membership.after(new Change.Remove(OLD));
    assertEquals(List.of(), leader.declared());
  }

  @Test
  void aStandbyStaysOne() {
    membership =
        Membership.of(List.of(voter(1), voter(2), Membership.Member.standby(OLD, urls(3))));
    rounds();
    assertEquals(List.of(process.ticket()), membership.standbys());
  }

  @Test
  void aProcessFoundsOnlyWithEqualFlagsAndWhileNoClusterLooksForIt() {
    Map<String, JoinReport> equal = Map.of("m1", process("m1", 1, 10));
    Map<String, JoinReport> other = Map.of("m1", new Empty("m1", urls(1), OLD, "other", false));
    assertEquals(new Step.Found(), JoinRules.next(process, true, false, equal));
    assertInstanceOf(Step.Hold.class, JoinRules.next(process, true, false, other));
    assertInstanceOf(Step.Hold.class, JoinRules.next(process, true, true, equal));
    assertInstanceOf(Step.Hold.class, JoinRules.next(process, false, false, equal));
  }

  @Test
  void aMemberThatAnOperatorRemovedStaysOutUntilItIsDeclaredAgain() {
    reachable.add(OLD);
    rounds();
    assertFalse(joinsAgain(Set.of(), leader, follower), "nobody refuses it");
    assertFalse(
        joinsAgain(Set.of(new MemberId(9)), leader, follower), "only a stranger refuses it");
    assertTrue(joinsAgain(Set.of(new MemberId(2)), leader, follower));

    membership = membership.after(new Change.Remove(OLD));
    assertFalse(joinsAgain(Set.of(new MemberId(2)), leader, follower));
    assertFalse(joinsAgain(Set.of(), admissions(), follower), "only one voter has restarted");
    assertTrue(joinsAgain(Set.of(), admissions(), admissions()));

    membership =
        membership.after(new Change.Add(new Membership.Member(new MemberId(4), "", urls(3), true)));
    assertTrue(joinsAgain(Set.of(), leader, follower));
  }

  private boolean joinsAgain(Set<MemberId> objectors, Admissions first, Admissions second) {
    return RejoinRules.next(
            new RejoinRules.Stored(
                1,
                OLD,
                urls(3),
                objectors,
                false,
                false,
                Optional::empty,
                () -> RejoinRules.Log.OF_VOTER),
            List.of(report(1, first), report(2, second)))
        == RejoinRules.Step.JOIN;
  }

  private Running report(int self, Admissions state) {
    return new Running(
        1,
        new MemberId(self),
        self == 1,
        "",
        members(),
        membership.removed(),
        List.of(),
        state.declared(),
        false,
        List.of(),
        false,
        0,
        0);
  }

  private void assertObjection(String part) {
    String objection = refused().getFirst().objection();
    assertTrue(objection.contains(part), objection);
  }

  private List<Verdict> refused() {
    List<Verdict> verdicts = rounds();
    assertEquals(List.of(), proposed);
    return verdicts;
  }

  /** Runs enough rounds for one replacement, and returns the leader's last verdicts. */
  private List<Verdict> rounds() {
    proposed.clear();
    List<Verdict> verdicts = List.of();
    for (int round = 0; round < 3; round++) {
      followersVerdicts = follower.round(facts(2));
      verdicts = leader.round(facts(1));
    }
    return verdicts;
  }

  private Admissions.Facts facts(int self) {
    return new Admissions.Facts(
        new MemberId(self), self == 1, membership, members(), reachable, true, nowMillis);
  }

  private List<ClusterMember> members() {
    return membership.members().values().stream()
        .map(one ->
            new ClusterMember(
                one.id(),
                one.name(),
                one.peerUrls(),
                one.name().isEmpty() && !one.standby() ? List.of() : List.of("http://client")))
        .toList();
  }

  private Admissions admissions() {
    return new Admissions(Map.of("m1", urls(1), "m2", urls(2), "m3", urls(3)), new Peers(), 0);
  }

  private static Empty process(String name, int number, long ticket) {
    return new Empty(name, urls(number), new MemberId(ticket), "plan", false);
  }

  private static Membership.Member voter(int number) {
    return new Membership.Member(new MemberId(number), "m" + number, urls(number), false);
  }

  private static List<String> urls(int number) {
    return List.of("http://m" + number + ":2380");
  }

  private final class Peers implements Admissions.Port {
    @Override
    public List<Candidate> challenge(List<List<String>> peerUrls) {
      return peerUrls.contains(process.peerUrls())
          ? List.of(new Candidate(process, isProven))
          : List.of();
    }

    @Override
    public JoinReport ask(ClusterMember member) {
      return followerHasFlag
          ? new Running(
              1,
              member.id(),
              false,
              "",
              members(),
              membership.removed(),
              followersVerdicts,
              List.of(),
              false,
              List.of(),
              false,
              0,
              0)
          : new JoinReport.Manual(members());
    }

    @Override
    public void propose(Change change) {
      proposed.add(change);
      membership = membership.after(change);
    }

    @Override
    public void admitted(String name, ClusterMember entry, MemberId replaced, int lately) {
      reported.add(replaced);
    }
  }
}
