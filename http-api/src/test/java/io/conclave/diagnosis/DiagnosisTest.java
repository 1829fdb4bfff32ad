package io.conclave.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Headway;
import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import io.conclave.cluster.StatusGap;
import io.conclave.diagnosis.Diagnosis.State;
import io.conclave.diagnosis.MemberReport.Contact;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The headline and the advice for operators. */
final class DiagnosisTest {
  private static final Contact REFUSED =
      new Contact("", List.of("http://c: Connection refused"), Optional.empty(), List.of());

  @Test
  void aMemberThatRefusesTlsIsNotCalledSilent() {
    Contact contact =
        new Contact("", List.of("alert"), Optional.empty(), List.of("https://a refuses."));
    MemberReport member =
        new MemberReport(
            "1",
            "a",
            false,
            true,
            Optional.empty(),
            Optional.empty(),
            contact,
            Optional.empty(),
            false,
            Map.of(),
            OptionalLong.empty());
    assertEquals(List.of("a at https://a refuses."), Diagnosis.of(List.of(member)).findings());
  }

  @Test
  void allOfThreeAreWell() {
    assertEquals(
        new Diagnosis(
            Verdict.HEALTHY, "3 of 3 members reachable, 1 may fail.", List.of(), List.of()),
        Diagnosis.of(well(3)));
  }

  @Test
  void writesWaitUntilAMemberHasALaterCommit() {
    var figures = Map.of(Figure.COMMIT_INDEX, 100L, Figure.WRITES_WAIT, 1L);
    MemberReport judge = running(3, new MemberStatus(Role.LEADER, "1", figures, Map.of()), 9);
    assertEquals(Verdict.NO_QUORUM, Diagnosis.of(with(well(2), judge)).verdict());

    MemberReport successor = running(2, status(Role.LEADER, 101, 101, Map.of()), 0);
    assertEquals(Verdict.HEALTHY, Diagnosis.of(with(with(well(1), successor), judge)).verdict());
  }

  @Test
  void aMemberThatIsTooOldIsReportedOnlyBesideThisRelease() {
    MemberReport old = running(3, new MemberStatus(Role.FOLLOWER, "1.6.0", Map.of(), Map.of()), 0);
    var previous = new MemberStatus(Role.LEADER, "1.7.0", Map.of(), Map.of());
    var current =
        new MemberStatus(Role.LEADER, "2.0.0", Map.of(Figure.LATEST_FORMAT, 15L), Map.of());
    String report = old.title() + " runs Conclave 1.6.0, but this release needs peers of 1.7.0";
    assertTrue(Diagnosis.of(List.of(running(1, current, 0), old)).toString().contains(report));
    assertFalse(Diagnosis.of(List.of(running(1, previous, 0), old)).toString().contains(report));
  }

  @Test
  void oneOfThreeIsDown() {
    Diagnosis diagnosis = Diagnosis.of(with(well(2), withoutStatus("c", "infra3", false, REFUSED)));
    assertEquals(State.AT_RISK, diagnosis.state());
    assertEquals(
        "At risk: 2 of 3 members reachable. No further member may fail.", diagnosis.headline());
    assertEquals(
        List.of(
            "infra3 is down (http://c: Connection refused): start it, or repair its machine or"
                + " network."),
        diagnosis.findings());
  }

  @Test
  void aMemberThatWaitsToJoinIsNotCalledDown() {
    String reason = "503: this member has an empty data directory, and is waiting for a quorum";
    Diagnosis diagnosis =
        Diagnosis.of(
            with(
                well(2),
                withoutStatus(
                    "c",
                    "infra3",
                    false,
                    new Contact("", List.of(reason), Optional.empty(), List.of()))));
    assertEquals(State.AT_RISK, diagnosis.state());
    assertEquals(
        List.of("infra3 runs, but has not joined (" + reason + ")."), diagnosis.findings());
  }

  @Test
  void aRunningLearnerIsNoProblemAndDoesNotCountForTheQuorum() {
    assertEquals(
        new Diagnosis(
            Verdict.HEALTHY,
            "3 of 3 members reachable, 1 may fail.",
            List.of(),
            List.of("spare is a learner: it has no vote and is not counted for the quorum.")),
        Diagnosis.of(with(well(3), learner(true))));
  }

  @Test
  void aLearnerThatIsDownIsReportedButIsNoRisk() {
    Diagnosis diagnosis = Diagnosis.of(with(well(1), learner(false)));
    assertEquals(State.NEEDS_ATTENTION, diagnosis.state());
    assertEquals(
        List.of("the learner spare is down: start it, or repair its machine or network."),
        diagnosis.findings());
  }

  private static MemberReport learner(boolean runs) {
    return new MemberReport(
        "f",
        "spare",
        true,
        runs,
        Optional.empty(),
        Optional.empty(),
        Contact.NONE,
        Optional.empty(),
        false,
        Map.of(),
        OptionalLong.empty());
  }

  @Test
  void aSecondSiteIsNamedWhenTheQuorumIsLost() {
    MemberReport lost = withoutStatus("a", "infra1", false, Contact.NONE);
    List<String> findings = Diagnosis.of(List.of(lost, learner(true), learner(true))).findings();
    assertTrue(findings.get(1).endsWith("in docs/operate/two-sites.md."), findings::toString);
  }

  @Test
  void twoOfThreeAreDown() {
    Diagnosis diagnosis =
        Diagnosis.of(
            List.of(
                running(1, status(Role.NO_LEADER, 100, 100, Map.of()), 0),
                withoutStatus("b", "infra2", false, Contact.NONE),
                withoutStatus("c", "infra3", false, Contact.NONE)));
    assertEquals(State.DOWN, diagnosis.state());
    assertEquals(
        "No quorum: 1 of 3 members reachable, 2 needed. Writes fail.", diagnosis.headline());
    assertTrue(
        diagnosis.findings().get(2).contains("\"Quorum lost for good\" in docs/recovery.md"));
  }

  /** Such a member has no vote. */
  @Test
  void aMemberThatNeverStartedDoesNotCount() {
    Diagnosis diagnosis = Diagnosis.of(with(well(3), withoutStatus("d", "", false, Contact.NONE)));
    assertEquals("Needs attention: 3 of 3 members reachable, 1 may fail.", diagnosis.headline());
    assertEquals(1, diagnosis.findings().size());
    assertTrue(diagnosis.findings().getFirst().startsWith("d was added but never started"));
    assertTrue(diagnosis.findings().getFirst().contains("with --auto-join if the other members"));
  }

  @Test
  void fourAreNoBetterThanThree() {
    assertEquals(
        List.of("4 members tolerate 1 failure, as 3 would: an odd number is better."),
        Diagnosis.of(well(4)).findings());
  }

  @Test
  void aMemberThatItsPeersReachIsNotDown() {
    Diagnosis diagnosis = Diagnosis.of(with(well(2), withoutStatus("c", "infra3", true, REFUSED)));
    assertEquals(State.NEEDS_ATTENTION, diagnosis.state());
    assertTrue(diagnosis.findings().getFirst().startsWith("infra3 does not respond at a client"));
  }

  @Test
  void aRunningMemberWithoutAStatusGetsANoteAndNoFinding() {
    Diagnosis diagnosis =
        Diagnosis.of(with(well(2), withoutStatus("c", "infra3", true, Contact.NONE)));
    assertEquals(State.HEALTHY, diagnosis.state());
    assertEquals(List.of(), diagnosis.findings());
    assertTrue(diagnosis.notes().getFirst().startsWith("infra3 runs, but no current status"));
  }

  @Test
  void aTrustedCaThatIsNotEnforcedGetsANote() {
    Map<Figure, Long> figures =
        Map.of(Figure.CLIENT_CA_UNENFORCED, 1L, Figure.PEER_CA_UNENFORCED, 0L);
    var open = new MemberStatus(Role.FOLLOWER, "1", figures, Map.of());
    Diagnosis diagnosis = Diagnosis.of(with(well(2), running(3, open, 0)));
    assertEquals(List.of(), diagnosis.findings());
    assertEquals(1, diagnosis.notes().size());
    assertTrue(diagnosis.notes().getFirst().contains("accepts clients without a certificate"));
  }

  @Test
  void anOldStatusIsNotJudged() {
    MemberStatus lost = status(Role.NO_LEADER, 100, 100, Map.of());
    assertEquals(1, Diagnosis.of(with(well(2), running(3, lost, 1))).findings().size());
    assertEquals(List.of(), Diagnosis.of(with(well(2), running(3, lost, 60))).findings());
  }

  @Test
  void theAgeOfAStatusDoesNotCountAsLag() {
    List<MemberReport> members =
        List.of(
            running(1, status(Role.LEADER, 90_000, 90_000, Map.of(new MemberId(3), 5000L)), 0),
            running(2, status(Role.FOLLOWER, 50_000, 50_000, Map.of()), 2),
            running(3, status(Role.FOLLOWER, 50_000, 49_990, Map.of()), 2));
    assertEquals(
        List.of(0L, 0L, 5010L),
        members.stream().map(one -> Diagnosis.lag(one, members).orElseThrow()).toList());
  }

  private static MemberStatus status(
      Role role, long commit, long applied, Map<MemberId, Long> lag) {
    return new MemberStatus(
        role, "1", Map.of(Figure.COMMIT_INDEX, commit, Figure.APPLIED_INDEX, applied), lag);
  }

  private static MemberReport running(int id, MemberStatus status, int ageSeconds) {
    var known = new KnownStatus(status, Duration.ofSeconds(ageSeconds));
    return new MemberReport(
        "" + id,
        "infra" + id,
        false,
        true,
        Optional.of(known),
        Optional.empty(),
        Contact.NONE,
        Optional.empty(),
        false,
        Map.of(),
        OptionalLong.empty());
  }

  private static MemberReport withoutStatus(String id, String name, boolean runs, Contact contact) {
    return new MemberReport(
        id,
        name,
        false,
        runs,
        Optional.empty(),
        Optional.of(StatusGap.NOT_RECEIVED),
        contact,
        Optional.empty(),
        false,
        Map.of(),
        OptionalLong.empty());
  }

  private static List<MemberReport> well(int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(id -> running(id, status(Role.FOLLOWER, 100, 100, Map.of()), 0))
        .toList();
  }

  private static List<MemberReport> with(List<MemberReport> members, MemberReport more) {
    return Stream.concat(members.stream(), Stream.of(more)).toList();
  }

  @Test
  void aMemberThatAwaitsItsPromotionIsAFinding() {
    var status = new MemberStatus(Role.FOLLOWER, "", Map.of(Figure.AWAITS_PROMOTION, 1L), Map.of());
    List<String> findings = Diagnosis.of(with(well(2), running(3, status, 0))).findings();
    assertTrue(findings.getFirst().contains("stop no other member"), findings.toString());
  }

  @Test
  void membersWithDifferentDataAreAtRisk() {
    for (Figure figure : List.of(Figure.DIFFERS, Figure.NO_MAJORITY)) {
      MemberReport other =
          running(3, new MemberStatus(Role.FOLLOWER, "", Map.of(figure, 1L), Map.of()), 0);
      Diagnosis diagnosis = Diagnosis.of(with(well(2), other));
      assertEquals(
          "At risk: 3 of 3 members reachable, but their data differs.", diagnosis.headline());
      assertTrue(diagnosis.findings().getFirst().contains("alarm CORRUPT"));
    }
  }

  @Test
  void leasesThatFillTheStoreAreNamedInsteadOfKeys() {
    MemberStatus full =
        leader(
            Map.of(
                Figure.NO_SPACE,
                1L,
                Figure.DATA_BYTES,
                1000L,
                Figure.QUOTA_BYTES,
                1000L,
                Figure.LEASES,
                5L,
                Figure.LEASE_BYTES,
                970L));
    Diagnosis diagnosis = Diagnosis.of(List.of(running(1, full, 0)));
    assertEquals("needs attention", diagnosis.stateName());
    assertTrue(diagnosis.findings().getFirst().contains("NOSPACE). The 5 leases take 97 %"));
    assertFalse(StorageFindings.isFilledByKeys(full));
  }

  @Test
  void onlyTheSyncsOfTheLastMinuteMakeADiskSlow() {
    assertEquals(
        List.of(),
        findings(
            Map.of(
                Figure.SYNCS, 200L, Figure.SYNC_MICROS, 80_000_000L, Figure.SLOW_SYNC_MICROS, 0L)));
    assertTrue(findings(Map.of(Figure.SLOW_SYNC_MICROS, 400_000L)).getFirst().contains("400 ms"));
  }

  @Test
  void aTransferExplainsWhyItsReceiverIsBehind() {
    MemberStatus leader = status(Role.LEADER, 900_000, 900_000, Map.of(new MemberId(3), 900_000L));
    List<MemberReport> followers =
        List.of(
            running(2, status(Role.FOLLOWER, 900_000, 900_000, Map.of()), 0),
            running(3, status(Role.FOLLOWER, 0, 0, Map.of()), 0));
    assertTrue(
        Diagnosis.of(with(followers, running(1, leader, 0)))
            .findings()
            .getFirst()
            .contains("too slow"));

    MemberStatus sending =
        leader.withTransfers(Map.of(new MemberId(3), new Headway(3L << 30, 10L << 30, 200)));
    assertEquals(
        List.of(
            "infra3 is receiving a snapshot from infra1 (3.0 GiB of 10.0 GiB, about 4 min left):"
                + " keep both running."),
        Diagnosis.of(with(followers, running(1, sending, 0))).findings());
  }

  @Test
  void aHungDiskIsAFinding() {
    assertTrue(findings(Map.of(Figure.JOURNAL_STALLS, 1L)).getFirst().contains("does not finish"));
  }

  @Test
  void tooLittleMemoryIsAFindingThatSaysHowMuchToGive() {
    String finding =
        findings(Map.of(Figure.MEMORY_LIMIT, 192L << 20, Figure.MEMORY_NEEDED, 256L << 20))
            .getFirst();
    assertTrue(finding.matches(".* only 192 MiB .* give it at least 256 MiB\\."), finding);
  }

  private static List<String> findings(Map<Figure, Long> figures) {
    return Diagnosis.of(List.of(running(1, leader(figures), 0))).findings();
  }

  private static MemberStatus leader(Map<Figure, Long> figures) {
    return new MemberStatus(Role.LEADER, "", figures, Map.of());
  }
}
