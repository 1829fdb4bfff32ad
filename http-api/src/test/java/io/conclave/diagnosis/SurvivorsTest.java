package io.conclave.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * In these clusters, each word is a member, and they are named a, b, c and so on. A word has the
 * role (V or L), the commit index, and the term and index of the last entry. A member without
 * numbers has no status, and {@code -} marks one that is down.
 */
final class SurvivorsTest {
  private static final String FOLLOW = "if these members are lost for good, follow ";
  private static final String RECOVERY = FOLLOW + "\"Quorum lost for good\" in docs/recovery.md.";
  private static final String DISASTER =
      FOLLOW + "\"After a disaster\" in docs/operate/two-sites.md.";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a single voter                    | V- V- V:9:2:9                         | c
          a voter before equal learners     | V- L:9:2:9 L:9:2:9 V- V:9:2:9         | e
          a learner that is newer           | V- V- V:8:2:8 L:8:2:8 L:9:2:9         | the learner e
          entries beyond the commit index   | V- V- V:7:2:9 L:8:2:8 L:8:2:8         | c
          the term before the index         | V- V- V- V:5:2:9 V:5:3:6              | e
          six voters                        | V- V- V- V:8:2:8 V:8:2:9 V:8:2:9      | e
          a switch that promoted one        | V- V- V- V:9:2:9 L:9:2:9 L:8:2:8      | d
          a newer member that is down       | V-:9:2:9 V- V:8:2:8                   | c
          a full disk among equal logs      | V- V- V- V:9:2:9:full V:9:2:9         | e
          a full disk with the newest log   | V- V- V- V:9:2:9:full V:8:2:8         | d
          the only learner                  | V- V- V- L:9:2:9                      | the learner d
          """)
  void aLostQuorumContinuesWithTheNewestLog(String what, String cluster, String chosen) {
    assertEquals(List.of(RECOVERY, choice(chosen)), advice(cluster), what);
  }

  @Test
  void theSecondSiteTakesOverIfOnlyLearnersRun() {
    assertEquals(
        List.of(DISASTER, choice("the learner e")), advice("V- V- V- L:8:2:8 L:8:2:9 L:8:2:9"));
    assertEquals(List.of(DISASTER, choice("the learner f")), advice("V- V- V- L- L- L:8:2:8"));
  }

  @Test
  void aMemberWithOtherDataIsLeftOut() {
    assertEquals(
        List.of(RECOVERY, choice("the learner d") + " This leaves out c, whose data differs."),
        advice("V- V- V:9:2:9:differs L:8:2:8"));
  }

  @Test
  void noMemberIsChosenWhileTheLogOfAnotherIsUnknown() {
    assertEquals(
        List.of(
            RECOVERY,
            "the newest log is unknown without the status of d, e: before a forced start, run"
                + " 'conclavectl doctor' where it reaches all running members."),
        advice("V- V- V:8:2:8 L L"));
  }

  @Test
  void noMemberIsChosenIfNoneRuns() {
    assertEquals(List.of(RECOVERY), advice("V- V- V- L- L-"));
  }

  private static String choice(String member) {
    return "of the running members, "
        + member
        + " has the newest log, so choose it for a forced start.";
  }

  private static List<String> advice(String cluster) {
    List<MemberReport> members = new ArrayList<>();
    for (String word : cluster.split(" ", -1)) {
      members.add(member(Character.toString('a' + members.size()), List.of(word.split(":", -1))));
    }
    List<String> findings = Diagnosis.of(members).findings();
    return findings.stream()
        .filter(one -> one.startsWith(FOLLOW) || one.contains("newest log"))
        .toList();
  }

  private static MemberReport member(String name, List<String> parts) {
    Map<Figure, Long> figures = new EnumMap<>(Figure.class);
    List<Figure> numbers =
        List.of(Figure.COMMIT_INDEX, Figure.LAST_LOG_TERM, Figure.LAST_LOG_INDEX);
    for (int i = 1; i < parts.size(); i++) {
      switch (parts.get(i)) {
        case "full" -> figures.put(Figure.LACKS_INODES, 1L);
        case "differs" -> figures.put(Figure.DIFFERS, 1L);
        default -> figures.put(numbers.get(i - 1), Long.parseLong(parts.get(i)));
      }
    }
    var status = new MemberStatus(Role.NO_LEADER, "1", figures, Map.of());
    return new MemberReport(
        name,
        name,
        parts.getFirst().startsWith("L"),
        !parts.getFirst().endsWith("-"),
        figures.isEmpty() ? Optional.empty() : Optional.of(new KnownStatus(status, Duration.ZERO)),
        Optional.empty(),
        MemberReport.Contact.NONE,
        Optional.empty(),
        false,
        Map.of(),
        OptionalLong.empty());
  }
}
