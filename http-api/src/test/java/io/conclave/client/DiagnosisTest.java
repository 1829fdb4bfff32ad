package io.conclave.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.client.Diagnosis.State;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What an operator is told first, and what to do. */
final class DiagnosisTest {
  private static final String WELL =
      "etcd_server_has_leader 1\netcd_server_proposals_applied_total 100\n";
  private static final List<String> REFUSED = List.of("http://c: Connection refused");

  @Test
  void allOfThreeAreWell() {
    assertEquals(
        new Diagnosis(State.HEALTHY, "Healthy: 3 of 3 members reachable, 1 may fail.", List.of()),
        diagnose(well(3)));
  }

  @Test
  void oneOfThreeIsDown() {
    Diagnosis diagnosis = diagnose(with(well(2), MemberReport.unreachable("c", "infra3", REFUSED)));
    assertEquals(State.AT_RISK, diagnosis.state());
    assertEquals(
        "At risk: 2 of 3 members reachable. No further member may fail.", diagnosis.headline());
    assertEquals(
        List.of(
            "infra3 is down (http://c: Connection refused): start it, or mend its machine or"
                + " network."),
        diagnosis.findings());
  }

  @Test
  void twoOfThreeAreDown() {
    Diagnosis diagnosis =
        diagnose(
            List.of(
                MemberReport.of("a", "infra1", "etcd_server_has_leader 0\n"),
                MemberReport.unreachable("b", "infra2", List.of()),
                MemberReport.unreachable("c", "infra3", List.of())));
    assertEquals(State.DOWN, diagnosis.state());
    assertEquals(
        "No quorum: 1 of 3 members reachable, 2 needed. Writes fail.", diagnosis.headline());
  }

  /** It has no vote, and nobody loses anything by its silence. */
  @Test
  void aMemberThatNeverStartedDoesNotCount() {
    Diagnosis diagnosis = diagnose(with(well(3), MemberReport.unreachable("d", "", List.of())));
    assertEquals("Healthy: 3 of 3 members reachable, 1 may fail.", diagnosis.headline());
    assertEquals(1, diagnosis.findings().size());
    assertTrue(diagnosis.findings().getFirst().startsWith("d was added but never started"));
  }

  @Test
  void fourAreNoBetterThanThree() {
    assertEquals(
        List.of("4 members tolerate 1 failure, as 3 would: an odd number is better."),
        diagnose(well(4)).findings());
  }

  /** The others hear of it. */
  @Test
  void aSlowMemberIsNotDown() {
    List<MemberReport> members =
        with(
            List.of(
                MemberReport.of("a", "infra1", WELL + "etcd_peer_active{peer=\"c\"} 1\n"),
                MemberReport.of("b", "infra2", WELL)),
            MemberReport.unreachable("c", "infra3", List.of("http://c: no answer in time")));
    assertEquals(Set.of("c"), members.getFirst().activePeers());
    Diagnosis diagnosis = Diagnosis.of(members, Set.of("a", "b", "c"));
    assertEquals(State.HEALTHY, diagnosis.state());
    assertTrue(diagnosis.findings().getFirst().startsWith("infra3 runs, but can't be asked"));
  }

  private static Diagnosis diagnose(List<MemberReport> members) {
    return Diagnosis.of(
        members,
        members.stream()
            .filter(MemberReport::responded)
            .map(MemberReport::id)
            .collect(Collectors.toSet()));
  }

  private static List<MemberReport> well(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> MemberReport.of(String.valueOf((char) ('a' + i)), "infra" + (i + 1), WELL))
        .toList();
  }

  private static List<MemberReport> with(List<MemberReport> members, MemberReport more) {
    return Stream.concat(members.stream(), Stream.of(more)).toList();
  }
}
