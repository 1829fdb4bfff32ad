package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.recovery.JoinReport.Empty;
import io.conclave.member.recovery.JoinReport.Manual;
import io.conclave.member.recovery.JoinReport.Refused;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.member.recovery.JoinReport.Unknown;
import io.conclave.member.recovery.JoinReport.Verdict;
import io.conclave.member.recovery.JoinRules.Step;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The process m3 has an empty directory, and decides from the reports of m1 and m2. */
final class JoinRulesTest {
  private static final String PLAN = "plan";
  private static final String HAS_LED = "";
  private static final Empty SELF = empty(3);
  private static final MemberId TICKET = SELF.ticket();
  private static final List<ClusterMember> FOUNDERS = List.of(entry(1), entry(2), entry(3));

  @Test
  void aProcessFoundsBesideEmptyPeersAndAMinorityOfFounders() {
    assertEquals(new Step.Found(), next(empty(1), empty(2)));
    assertEquals(new Step.Found(), next(leaderless(1, PLAN), empty(2)));
  }

  @Test
  void aProcessDoesNotFoundOnceAQuorumHas() {
    assertHolds(
        Wait.JOIN_LACKS_FOUNDERS,
        "a quorum has founded",
        next(leaderless(1, PLAN), leaderless(2, PLAN)));
  }

  @Test
  void aProcessDoesNotFoundBesideAPeerThatMayHaveOtherData() {
    assertHolds(
        Wait.JOIN_LACKS_FOUNDERS,
        "m1 does not respond (timeout)",
        next(new Unknown("timeout"), empty(2)));
    assertHolds(
        Wait.JOIN_LACKS_FOUNDERS,
        "m1 has another --initial-cluster",
        next(leaderless(1, "other"), empty(2)));
    assertHolds(Wait.JOIN_LACKS_FOUNDERS, "m1 has data", next(refused(1), empty(2)));
    assertHolds(Wait.JOIN_LACKS_LEADER, "m1 has data", next(leaderless(1, HAS_LED), empty(2)));
  }

  @Test
  void aProcessJoinsUnderItsTicketOnlyWhenTheLeaderListsIt() {
    var admitted = new ClusterMember(TICKET, "m3", urls(3), List.of());
    List<ClusterMember> members = List.of(entry(1), entry(2), admitted);
    Running leader = running(1, true, members, Set.of(), List.of());
    Running follower = running(2, false, members, Set.of(), List.of());
    assertEquals(new Step.Join(TICKET, leader), next(leader, follower));
    assertHolds(Wait.JOIN_LACKS_LEADER, "m2 has data", next(new Unknown("timeout"), follower));
  }

  @Test
  void aProcessWaitsWhileTwoSidesLead() {
    List<ClusterMember> members = List.of(new ClusterMember(TICKET, "m3", urls(3), List.of()));
    Running first = running(1, true, members, Set.of(), List.of());
    Running second = running(2, true, members, Set.of(), List.of());
    assertHolds(Wait.JOIN_NOT_ADMITTED, "several members lead", next(first, second));
    assertEquals(new Step.Join(TICKET, first), next(first, first), "one leader has two names");
  }

  @Test
  void aRemovedTicketIsRenewed() {
    assertEquals(
        new Step.RenewTicket(),
        next(running(1, true, FOUNDERS, Set.of(TICKET), List.of()), empty(2)));
  }

  @Test
  void besideAMemberWithoutTheFlagAProcessTakesOnlyItsOwnUnusedEntry() {
    var id = new MemberId(9);
    assertEquals(
        new Step.JoinManually(),
        next(manual(new ClusterMember(id, "", urls(3), List.of())), empty(2)));
    for (ClusterMember other :
        List.of(
            new ClusterMember(id, "", urls(4), List.of()),
            new ClusterMember(id, "m3", urls(3), List.of()),
            new ClusterMember(id, "", urls(3), List.of("http://client")))) {
      assertHolds(
          Wait.JOIN_NOT_ADMITTED, "m1 runs without --auto-join", next(manual(other), empty(2)));
    }
  }

  @Test
  void aProcessThatIsNotAdmittedLearnsWhy() {
    var refusal = new Verdict(TICKET, MemberId.NONE, false, "no proof");
    var consent = new Verdict(TICKET, MemberId.NONE, false, "");
    assertHolds(Wait.JOIN_NOT_ADMITTED, "m1 says: no proof", nextUnder(FOUNDERS, List.of(refusal)));
    assertHolds(
        Wait.JOIN_NOT_ADMITTED,
        "the leader has yet to change",
        nextUnder(FOUNDERS, List.of(consent)));
    assertHolds(
        Wait.JOIN_NOT_ADMITTED, "the earlier member has responded", nextUnder(FOUNDERS, List.of()));
    assertHolds(
        Wait.JOIN_NOT_ADMITTED,
        "not in my --initial-cluster",
        nextUnder(List.of(entry(1), entry(2)), List.of()));
  }

  @Test
  void aMemberMayBeForcedOnlyBesidePeersThatCannotServe() {
    assertTrue(JoinRules.mayForceBeside(stranded(true, false, 0), Set.of()));
    assertTrue(JoinRules.mayForceBeside(stranded(false, true, 0), Set.of()));
    assertFalse(JoinRules.mayForceBeside(stranded(false, false, 0), Set.of()));
    assertFalse(JoinRules.mayForceBeside(new Manual(FOUNDERS), Set.of()));
  }

  @Test
  void aForcedStartAsksAgainOnlyIfAPeerObjectsAndNoLeaderResponds() {
    JoinReport follower = stranded(false, false, 0);
    JoinReport silent = new Unknown("timeout");
    JoinReport leader = running(2, true, FOUNDERS, Set.of(), List.of());
    assertTrue(JoinRules.mayFollowLostLeader(List.of(follower, silent)));
    assertFalse(JoinRules.mayFollowLostLeader(List.of(follower, leader)));
    assertFalse(JoinRules.mayFollowLostLeader(List.of(stranded(false, true, 0), silent)));
  }

  @Test
  void aRefusedMemberMayNotBeForcedBesideAPeer() {
    assertFalse(JoinRules.mayForceBeside(stranded(true, true, 0), Set.of(new MemberId(1))));
  }

  @Test
  void aStandbyIsBetterToForceIfItLeadsByMoreThanAThousandEntries() {
    assertTrue(JoinRules.isBetterToForce(stranded(false, true, 6_001), 5_000));
    assertFalse(JoinRules.isBetterToForce(stranded(false, true, 6_000), 5_000));
    assertFalse(JoinRules.isBetterToForce(stranded(false, true, 5_000), 6_001));
    assertFalse(JoinRules.isBetterToForce(stranded(true, false, 6_001), 5_000), "it is a voter");
  }

  @Test
  void aReportFromAnotherAddressSaysNothingAboutAMember() {
    for (JoinReport report : List.of(empty(1), refused(1), leaderless(1, PLAN))) {
      assertEquals(report, report.from(urls(1)));
      assertInstanceOf(Unknown.class, report.from(urls(2)));
    }
  }

  @Test
  void aReportOfAClusterCountsFromAnyAddress() {
    for (JoinReport report : List.of(leaderless(1, HAS_LED), new Manual(FOUNDERS))) {
      assertEquals(report, report.from(urls(2)));
    }
  }

  @Test
  void aReportKnowsOnlyItsOwnMembersAndVerdicts() {
    var verdict = new Verdict(TICKET, MemberId.NONE, false, "");
    Running report = running(1, true, List.of(entry(1)), Set.of(), List.of(verdict));
    assertTrue(report.has(new MemberId(1)));
    assertFalse(report.has(new MemberId(2)));
    assertTrue(report.declares(urls(1)));
    assertFalse(report.declares(urls(2)));
    assertEquals(Optional.of(verdict), report.verdictOn(TICKET));
    assertEquals(Optional.empty(), report.verdictOn(empty(2).ticket()));
  }

  private static void assertHolds(Wait state, String reason, Step step) {
    Step.Hold hold = assertInstanceOf(Step.Hold.class, step);
    assertEquals(state, hold.state());
    assertTrue(hold.reason().contains(reason), hold.reason());
  }

  private static Step next(JoinReport first, JoinReport second) {
    return JoinRules.next(SELF, true, false, new TreeMap<>(Map.of("m1", first, "m2", second)));
  }

  private static Step nextUnder(List<ClusterMember> members, List<Verdict> ofLeader) {
    return next(running(1, true, members, Set.of(), ofLeader), new Unknown("timeout"));
  }

  private static Running running(
      int self,
      boolean leads,
      List<ClusterMember> members,
      Set<MemberId> removed,
      List<Verdict> verdicts) {
    return new Running(
        1,
        new MemberId(self),
        leads,
        HAS_LED,
        members,
        removed,
        verdicts,
        List.of(),
        false,
        List.of(),
        false,
        0,
        0);
  }

  private static Running leaderless(int self, String plan) {
    return new Running(
        1,
        new MemberId(self),
        false,
        plan,
        FOUNDERS,
        Set.of(),
        List.of(),
        List.of(),
        false,
        List.of(),
        false,
        0,
        0);
  }

  private static Running stranded(boolean isBlocked, boolean isStandby, long commitIndex) {
    return new Running(
        1,
        new MemberId(1),
        false,
        HAS_LED,
        FOUNDERS,
        Set.of(),
        List.of(),
        List.of(),
        isBlocked,
        List.of(),
        isStandby,
        commitIndex,
        0);
  }

  private static Manual manual(ClusterMember third) {
    return new Manual(List.of(entry(1), entry(2), third));
  }

  private static Refused refused(int number) {
    return new Refused(urls(number), Conflict.UNREADABLE);
  }

  private static Empty empty(int number) {
    return new Empty("m" + number, urls(number), new MemberId(10L * number), PLAN, false);
  }

  private static ClusterMember entry(int number) {
    return new ClusterMember(
        new MemberId(number), "m" + number, urls(number), List.of("http://client"));
  }

  private static List<String> urls(int number) {
    return List.of("http://m" + number + ":2380");
  }
}
