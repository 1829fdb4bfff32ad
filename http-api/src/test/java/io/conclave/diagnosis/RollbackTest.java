package io.conclave.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class RollbackTest {
  private static final MemberReport OLD = member("a", "1.7.0", Role.FOLLOWER, figures(0, 0, 14));

  private static Map<Figure, Long> figures(long holds, long newFormats, long previousFormat) {
    return Map.of(
        Figure.HOLDS_VERSION,
        holds,
        Figure.NEW_FORMATS,
        newFormats,
        Figure.PREVIOUS_FORMAT,
        previousFormat);
  }

  private static MemberReport member(
      String name, String version, Role role, Map<Figure, Long> figures) {
    var status = new KnownStatus(new MemberStatus(role, version, figures, Map.of()), Duration.ZERO);
    return new MemberReport(
        name,
        name,
        false,
        true,
        Optional.of(status),
        Optional.empty(),
        MemberReport.Contact.NONE,
        Optional.empty(),
        false,
        Map.of(),
        OptionalLong.empty());
  }

  private static MemberReport upgraded(Role role, long holds, long newFormats) {
    return member("b", "1.8.0", role, figures(holds, newFormats, 14));
  }

  private static void assertNote(String part, MemberReport... members) {
    String note = Rollback.note(List.of(members)).orElseThrow();
    assertTrue(note.contains(part) && note.contains("snapshot save"), note);
  }

  @Test
  void theNoteFollowsWhatTheMembersReport() {
    assertEquals(Optional.empty(), Rollback.note(List.of(OLD)));
    assertNote("--hold-version on b keeps it open", OLD, upgraded(Role.LEADER, 1, 0));
    assertNote("no member reports --hold-version", OLD, upgraded(Role.LEADER, 0, 0));
    assertNote("is unknown", upgraded(Role.NO_LEADER, 1, 0));
    assertNote("is closed", upgraded(Role.FOLLOWER, 1, 0), upgraded(Role.LEADER, 0, 1));
  }

  @Test
  void aNewClusterGetsNoNote() {
    assertEquals(Optional.empty(), Rollback.note(List.of(upgraded(Role.LEADER, 0, 0))));
    assertEquals(Optional.empty(), Rollback.note(List.of(upgraded(Role.LEADER, 0, 1))));
    assertEquals(Optional.empty(), Rollback.note(List.of(upgraded(Role.NO_LEADER, 0, 1))));
  }

  @Test
  void onlyALateHoldIsAFinding() {
    assertEquals(
        List.of(Rollback.lateHold("b")),
        Diagnosis.of(List.of(upgraded(Role.LEADER, 1, 1))).findings());
    assertEquals(List.of(), Diagnosis.of(List.of(upgraded(Role.LEADER, 1, 0))).findings());
    assertEquals(List.of(), Diagnosis.of(List.of(upgraded(Role.LEADER, 0, 1))).findings());
  }

  @Test
  void aMemberOfThePreviousReleaseDoesNotCloseTheWayBack() {
    // A build of the next release has this one's number until it is released itself.
    for (String version : List.of("1.9.0", "1.8.0")) {
      var next = member("a", version, Role.FOLLOWER, figures(1, 0, 15));
      assertNote("on a keeps it open", next, upgraded(Role.LEADER, 0, 1));
      assertEquals(List.of(), Rollback.findings(List.of(next, upgraded(Role.LEADER, 1, 1))));
    }
  }

  @Test
  void theWayBackIsUnknownWhileNoMemberReportsItsFormats() {
    assertNote(
        "is unknown",
        member("a", "1.7.0", Role.FOLLOWER, Map.of()),
        member("b", "1.8.0", Role.LEADER, Map.of()));
  }
}
