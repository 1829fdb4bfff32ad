package io.conclave.testkit.torture;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.persistence.DurableFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Some ninety seconds of conclave-torture; on failure everything stays below target. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
class TortureTest {
  private static final int ACKNOWLEDGED_MIN = 300;
  private static final int FAULTS_MIN = 5;

  @Test
  void aClusterUnderFaultsKeepsItsWord() throws Exception {
    torture("all", 55, FAULTS_MIN, ACKNOWLEDGED_MIN, false);
  }

  /** A short run with all faults may not reach these. */
  @Test
  void soDoesOneWhoseMembersAreReplaced() throws Exception {
    torture("replace,leader-replace,partition-replace", 10, 3, 1, false);
  }

  @Test
  void soDoesOneThatSpeaksTls() throws Exception {
    torture("all", 15, 1, 1, true);
  }

  private static void torture(
      String faults, int seconds, int faultsMin, long acknowledgedMin, boolean tls)
      throws Exception {
    Path home = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "torture");
    TorturePlan plan =
        new TorturePlan(
            3,
            Duration.ofSeconds(seconds),
            Fault.parse(List.of(faults.split(","))),
            200,
            System.nanoTime() & 0xffff,
            faultsMin,
            acknowledgedMin,
            tls,
            List.of());
    TortureRun.Outcome outcome = new TortureRun(plan, home, System.out::println).run();
    String where = "seed " + plan.seed() + ", kept in " + home;
    assertEquals(List.of(), outcome.violations(), where);
    DurableFiles.deleteTree(home);
  }
}
