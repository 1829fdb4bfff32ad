package io.conclave.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import io.conclave.diagnosis.MemberReport.Contact;
import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.Fitness.Link;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class NetworkFindingsTest {
  private static final MemberReport A = member("a", Role.LEADER, false, Map.of());
  private static final MemberReport B = member("b", Role.FOLLOWER, false, Map.of());
  private static final MemberReport STUCK = member("c", Role.FOLLOWER, true, Map.of());

  @Test
  void aStuckOrIsolatedMemberLeavesNoMargin() {
    for (MemberReport third : List.of(STUCK, member("c", Role.NO_LEADER, false, Map.of()))) {
      Diagnosis diagnosis = Diagnosis.of(List.of(A, B, third));
      assertEquals(
          "At risk: 3 of 3 members reachable (1 cut off from the leader). No further member may"
              + " fail.",
          diagnosis.headline());
      assertEquals(third.isStuck(), diagnosis.findings().getFirst().contains("MTU"));
      assertTrue(RollingRestart.note(List.of(A, B, third)).startsWith("do not stop"));
    }
  }

  @Test
  void aLeaderWhoseEntriesReachNobodyHasNoQuorum() {
    assertEquals(
        Verdict.NO_QUORUM,
        Diagnosis.of(List.of(A, member("b", Role.FOLLOWER, true, Map.of()), STUCK)).verdict());
  }

  @Test
  void followersWithoutALinkCannotSpareTheLeader() {
    var links =
        Map.of(
            "a",
            new Link(Fitness.Quality.SOUND, "", 1500),
            "b",
            new Link(Fitness.Quality.ONE_WAY, "refused", 9));
    List<MemberReport> members = List.of(A, B, member("c", Role.FOLLOWER, false, links));
    assertEquals(Verdict.AT_RISK, Diagnosis.of(members).verdict());
    assertTrue(
        Diagnosis.of(members).findings().getFirst().startsWith("c cannot connect to b (refused)"));
    assertEquals(
        Optional.of("round trips: a to c 1.5 ms."), new NetworkFindings(members).roundTrips());
  }

  @Test
  void onlyTheEndsOfABrokenLinkMayBeRemoved() {
    MemberReport third =
        member(
            "c",
            Role.FOLLOWER,
            false,
            Map.of("b", new Link(Fitness.Quality.DROPS_LARGE_PACKETS, "", 1)));
    assertEquals(List.of(B), Margin.impaired(List.of(third, A, B)));
    assertEquals(List.of(B), Margin.impaired(List.of(B, third)));
    assertEquals(List.of(), Margin.impaired(List.of(A, third)));
  }

  @Test
  void aLossyLinkIsNamedButStillCounts() {
    Diagnosis diagnosis =
        Diagnosis.of(
            List.of(
                A,
                B,
                member(
                    "c",
                    Role.FOLLOWER,
                    false,
                    Map.of("b", new Link(Fitness.Quality.LOSSY, "", 1)))));
    assertEquals("Needs attention: 3 of 3 members reachable, 1 may fail.", diagnosis.headline());
    assertTrue(diagnosis.findings().getFirst().startsWith("the link from c to b loses packets"));
  }

  @Test
  void aMemberWhoseLinksAreInterruptedDoesNotCount() {
    var link = new Link(Fitness.Quality.LOSSY, true, "", 1);
    MemberReport third = member("c", Role.FOLLOWER, false, Map.of("a", link, "b", link));
    List<MemberReport> members = List.of(A, B, third);
    Diagnosis diagnosis = Diagnosis.of(members);
    assertEquals(
        "At risk: 3 of 3 members reachable. No further member may fail.", diagnosis.headline());
    assertTrue(diagnosis.findings().getFirst().contains("loses packets for seconds at a time"));
    assertEquals(List.of(third), Margin.impaired(members));
  }

  private static MemberReport member(
      String name, Role role, boolean isStuck, Map<String, Link> links) {
    var status = new MemberStatus(role, "", Map.of(Figure.APPLIED_INDEX, 1L), Map.of());
    return new MemberReport(
        name,
        name,
        false,
        true,
        Optional.of(new KnownStatus(status, Duration.ZERO)),
        Optional.empty(),
        new Contact("http://" + name, List.of(), Optional.empty(), List.of()),
        Optional.empty(),
        isStuck,
        links,
        OptionalLong.empty());
  }
}
