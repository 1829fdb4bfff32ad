package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.bootstrap.DataChoiceSimulation.Bug;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.log.CapturedLog;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DataChoiceSimulationTest {
  private static final int SEEDS = Integer.getInteger("conclave.takeovers", 500);

  @Test
  @Tag("gate")
  void allMembersContinueWithTheAcknowledgedWrites() throws Exception {
    assertEquals("", firstFailure(Bug.NONE));
  }

  @ParameterizedTest
  @CsvSource({
    "TRUSTS_EVERY_STORE, lost or changed",
    "COMPARES_UNCOMMITTED, stays out",
    "IGNORES_TERMS, lost or changed"
  })
  void aPlantedBugIsFound(Bug bug, String symptom) throws Exception {
    String failure = firstFailure(bug);
    assertTrue(failure.contains(symptom), failure);
  }

  private static String firstFailure(Bug bug) throws Exception {
    var log = new CapturedLog().log();
    var start = (Request.Start) CommandLine.read(List.of(), Map.of(), log);
    NodeSettings settings = NodeSettings.from(start.values(), log);
    for (int seed = 0; seed < SEEDS; seed++) {
      try {
        new DataChoiceSimulation(settings, seed, bug).run();
      } catch (AssertionError failure) {
        return "seed " + seed + ": " + failure.getMessage();
      }
    }
    return "";
  }
}
