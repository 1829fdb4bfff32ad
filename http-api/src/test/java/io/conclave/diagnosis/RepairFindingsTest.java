package io.conclave.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.metrics.Repair;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class RepairFindingsTest {
  @Test
  void aRestartedActorNeedsAttentionForAnHour() {
    Diagnosis recent = after(Repair.RESTARTED_ACTOR, Duration.ofMinutes(59));
    assertEquals(Verdict.NEEDS_ATTENTION, recent.verdict());
    assertTrue(
        recent.findings().getFirst().startsWith("a restarted a failed actor 59 min ago (4 such"));
    assertEquals(List.of(), recent.notes());
    assertEquals(Verdict.HEALTHY, after(Repair.RESTARTED_ACTOR, Duration.ofHours(1)).verdict());
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "RESTARTED_ACTOR")
  void otherRepairsLeaveTheClusterHealthy(Repair kind) {
    assertEquals(Verdict.HEALTHY, after(kind, Duration.ZERO).verdict());
    assertEquals(1, after(kind, Duration.ZERO).notes().size());
  }

  @ParameterizedTest
  @EnumSource
  void aNoteLastsForAWeek(Repair kind) {
    assertEquals(1, after(kind, Duration.ofDays(7).minusSeconds(1)).notes().size());
    assertEquals(List.of(), after(kind, Duration.ofDays(7)).notes());
  }

  private static Diagnosis after(Repair kind, Duration age) {
    var figures = Map.of(Figure.countOf(kind), 4L, Figure.ageOf(kind), age.toSeconds());
    var status = new MemberStatus(MemberStatus.Role.LEADER, "", figures, Map.of());
    return Diagnosis.of(
        List.of(
            new MemberReport(
                "1",
                "a",
                false,
                true,
                Optional.of(new KnownStatus(status, Duration.ZERO)),
                Optional.empty(),
                MemberReport.Contact.NONE,
                Optional.empty(),
                false,
                Map.of(),
                OptionalLong.empty())));
  }
}
