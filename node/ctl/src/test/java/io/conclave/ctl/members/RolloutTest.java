package io.conclave.ctl.members;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.Standing;
import io.conclave.ctl.process.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A pod is a voter that responds (V), a silent voter (s), an impaired one (i), one whose link is
 * interrupted (f), or a learner (l).
 */
final class RolloutTest {
  @ParameterizedTest
  @CsvSource({
    "VVV, 3",
    "VVs, 3",
    "VVl, 3",
    "VVi, 3",
    "VVVVf, 5",
    "V, 1",
    "V, 3",
    "Vss, 3",
    "ssV, 3",
    "sVVVV, 5",
    "sVVVs, 5",
    "sVV, 5"
  })
  void restartsThatInterruptNoQuorumNeedlesslyPass(String pods, int size) {
    assertDoesNotThrow(() -> rollout("keep-quorum", "", size).checkRestarts(members(pods)));
  }

  @ParameterizedTest
  @CsvSource({
    "sVV, 3, p0",
    "iVV, 3, p0",
    "sVi, 3, p0",
    "VsV, 3, p1",
    "VVf, 3, the links of p2",
    "lVV, 3, p0",
    "sVVsV, 5, 'p0, p3'",
    "sVVVV, 3, p0"
  })
  void restartsThatCostTheQuorumNeedConsent(String pods, int size, String absent) throws Failure {
    Rollout guarded = rollout("keep-quorum", "", size);
    var refusal = assertThrows(Failure.class, () -> guarded.checkRestarts(members(pods)));
    assertTrue(refusal.getMessage().contains("back " + absent + " first"), refusal.getMessage());
    rollout("allow-outage", "", size).checkRestarts(members(pods));
  }

  @ParameterizedTest
  @CsvSource({"3, 3, 1", "3, 2, 0", "3, 1, -2", "1, 1, -1", "5, 5, 1", "5, 3, 0"})
  void aMarginThatSufficesOrThatAbsentPodsExplainPasses(int size, int ready, int spare) {
    assertDoesNotThrow(() -> rollout("keep-quorum", "", size).checkMargin(ready, spare));
  }

  @ParameterizedTest
  @CsvSource({"3, 3, 0", "3, 2, -1", "5, 5, 0", "5, 4, 0"})
  void aReadyButImpairedPodWithoutAMarginNeedsConsent(int size, int ready, int spare)
      throws Failure {
    Rollout guarded = rollout("keep-quorum", "", size);
    var refusal = assertThrows(Failure.class, () -> guarded.checkMargin(ready, spare));
    assertTrue(refusal.getMessage().contains("conclavectl doctor"), refusal.getMessage());
    rollout("allow-outage", "", size).checkMargin(ready, spare);
  }

  @Test
  void theVariablesDescribeTheChange() throws Failure {
    assertEquals(Optional.empty(), Rollout.of(Map.of(), Map.of()));
    assertTrue(rollout("keep-quorum", list(3), 3).keepsMembers());
    assertTrue(rollout("keep-quorum", list(3), 1).shrinks());
    assertFalse(rollout("keep-quorum", list(3), 5).shrinks());
    assertFalse(rollout("keep-quorum", "", 3).keepsMembers());
    assertThrows(Failure.class, () -> rollout("yes", "", 3));
    assertThrows(Failure.class, () -> rollout("allow-outage", "p0=https://p0:1", 3));
  }

  private static Rollout rollout(String mode, String installed, int size) throws Failure {
    var variables = Map.of("CONCLAVE_ROLLOUT", mode, "CONCLAVE_INSTALLED_MEMBERS", installed);
    return Rollout.of(variables, MemberSet.parse(list(size))).orElseThrow();
  }

  private static String list(int size) {
    return IntStream.range(0, size)
        .mapToObj(pod -> "p%1$d=http://p%1$d:1".formatted(pod))
        .collect(Collectors.joining(","));
  }

  private static List<Entry> members(String pods) {
    List<Entry> members = new ArrayList<>();
    for (int pod = 0; pod < pods.length(); pod++) {
      char state = pods.charAt(pod);
      Set<String> urls = Set.of("http://p" + pod + ":1");
      Standing standing =
          switch (state) {
            case 'V' -> Standing.RELIABLE;
            case 'f' -> Standing.INTERRUPTED;
            default -> Standing.UNRELIABLE;
          };
      members.add(new Entry(pod, "p" + pod, urls, state != 'l', state != 's', false, standing));
    }
    return members;
  }
}
