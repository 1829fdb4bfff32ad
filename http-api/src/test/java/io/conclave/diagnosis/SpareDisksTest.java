package io.conclave.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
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
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SpareDisksTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          slow                 | -1 | no healthy disk to spare (m0 has a slow disk): every write is slow
          slow ok ok           |  0 | no healthy disk to spare (m0 has a slow disk): keep
          hung ok ok           |  0 | no healthy disk to spare (m0 has a hung disk): keep
          slow ok ok learner   |  0 | no healthy disk to spare (m0 has a slow disk): keep
          slow down ok         | -1 | no healthy disk to spare (m0 has a slow disk, m1 is down): every
          slow slow ok         | -1 | no healthy disk to spare (m0 has a slow disk, m1 has a slow disk): every
          slow ok ok ok ok     |  1 | 1 healthy disk to spare (m0 has a slow disk): repair
          slow stale ok ok ok  |  1 | at most 1 healthy disk to spare (m0 has a slow disk)
          slow hung ok ok ok   |  0 | no healthy disk to spare (m0 has a slow disk, m1 has a hung disk): keep
          slow full ok ok ok   |  0 | no healthy disk to spare (m0 has a slow disk, m1 has a full disk): keep
          slow+full ok ok      |  0 | no healthy disk to spare (m0 has a full disk): keep
          hung+full ok ok      |  0 | no healthy disk to spare (m0 has a hung disk): keep
          slow down ok ok ok   |  0 | no healthy disk to spare (m0 has a slow disk, m1 is down): keep
          """)
  void theFindingNamesEveryVoterThatDoesNotCount(String cluster, long spare, String text) {
    assertEquals(spare, new SpareDisks(members(cluster)).count());
    String finding = Diagnosis.of(members(cluster)).findings().getLast();
    assertTrue(finding.startsWith("the cluster has " + text), finding);
  }

  @ParameterizedTest
  @CsvSource({
    "ok, 0",
    "ok ok ok, 1",
    "ok ok down, 0",
    "ok ok stale, 1",
    "ok ok ok hung-learner, 1"
  })
  void withoutASlowVoterThereIsNoFinding(String cluster, long spare) {
    var disks = new SpareDisks(members(cluster));
    assertEquals(spare, disks.count());
    assertEquals(Optional.empty(), disks.finding());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          slow slow slow        | Needs attention: 3 of 3 members reachable, but no healthy disk to spare.
          slow ok ok            | Needs attention: 3 of 3 members reachable, but no healthy disk to spare.
          slow down ok ok ok    | Needs attention: 4 of 5 members reachable, but no healthy disk to spare.
          slow ok ok ok ok      | Needs attention: 5 of 5 members reachable, 1 may fail.
          ok ok ok hung-learner | Needs attention: 3 of 3 members reachable, 1 may fail.
          hung ok ok ok ok      | Needs attention: 5 of 5 members reachable (1 with a hung disk), 1 may fail.
          hung ok ok            | At risk: 3 of 3 members reachable (1 with a hung disk). No further member may fail.
          hung down ok          | No quorum: 2 of 3 members reachable (1 with a hung disk). Writes wait or fail.
          hung                  | No quorum: 1 of 1 members reachable (1 with a hung disk). Writes wait or fail.
          """)
  void aSlowOrHungVoterReducesTheMarginButIsNotLost(String cluster, String headline) {
    Diagnosis diagnosis = Diagnosis.of(members(cluster));
    assertEquals(headline, diagnosis.headline());
    assertFalse(diagnosis.findings().toString().contains("lost for good"));
  }

  private static List<MemberReport> members(String cluster) {
    String[] kinds = cluster.split(" ", -1);
    return IntStream.range(0, kinds.length).mapToObj(i -> member(i, kinds[i])).toList();
  }

  private static MemberReport member(int number, String kind) {
    Map<Figure, Long> figures =
        switch (kind) {
          case "slow", "stale", "down" -> Map.of(Figure.SLOW_SYNC_MICROS, 300_000L);
          case "hung", "hung-learner" -> Map.of(Figure.JOURNAL_STALLS, 1L);
          case "full" -> Map.of(Figure.DISK_FREE, 1L, Figure.DISK_RESERVE, 2L);
          case "slow+full" -> Map.of(Figure.SLOW_SYNC_MICROS, 300_000L, Figure.LACKS_INODES, 1L);
          case "hung+full" -> Map.of(Figure.JOURNAL_STALLS, 1L, Figure.LACKS_INODES, 1L);
          default -> Map.of();
        };
    var status =
        new KnownStatus(
            new MemberStatus(Role.FOLLOWER, "", figures, Map.of()),
            Duration.ofMinutes(kind.equals("stale") ? 1 : 0));
    return new MemberReport(
        "a" + number,
        "m" + number,
        kind.endsWith("learner"),
        !kind.equals("down"),
        Optional.of(status),
        Optional.empty(),
        MemberReport.Contact.NONE,
        Optional.empty(),
        false,
        Map.of(),
        OptionalLong.empty());
  }
}
