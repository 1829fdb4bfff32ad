package io.conclave.testkit.torture;

import static io.conclave.testkit.torture.OperatorAction.BACKUP;
import static io.conclave.testkit.torture.OperatorAction.CHANGE_ADDRESS;
import static io.conclave.testkit.torture.OperatorAction.COLD_BACKUP;
import static io.conclave.testkit.torture.OperatorAction.COLD_RESTORE;
import static io.conclave.testkit.torture.OperatorAction.COPY;
import static io.conclave.testkit.torture.OperatorAction.REPLACE;
import static io.conclave.testkit.torture.OperatorAction.RESTORE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.ReleasedBuild;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Some ninety seconds of conclave-torture; on failure everything stays below target. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
@Isolated
class TortureTest {
  private static final int ACKNOWLEDGED_MIN = 300;
  private static final int FAULTS_MIN = 5;
  private static final long SEED = Long.getLong("conclave.seed", 1);

  @Test
  @Tag("nightly")
  void aClusterUnderFaultsKeepsItsWord() throws Exception {
    torture("all", 55, FAULTS_MIN, ACKNOWLEDGED_MIN, false);
  }

  @Test
  @Tag("nightly")
  void soDoesOneWithTheDefaultFlags() throws Exception {
    torture(faultsWithoutWipes(), 55, FAULTS_MIN, ACKNOWLEDGED_MIN, false);
  }

  /** A short run with all faults may not reach these. */
  @Test
  @Tag("nightly")
  void soDoesOneWhoseMembersAreReplaced() throws Exception {
    torture("replace,leader-replace,partition-replace", 10, 3, 1, false);
  }

  @Test
  @Tag("nightly")
  void soDoesOneWhoseDirectoriesAreWiped() throws Exception {
    torture("wipe,leader-wipe", 10, 2, 1, false);
  }

  @Test
  @Tag("nightly")
  @Needs(Program.CC)
  void soDoesOneWithSlowAndHungDisks() throws Exception {
    torture(plan("disk", Optional.empty()));
  }

  @Test
  @Tag("nightly")
  @Needs(Program.CC)
  @Timeout(value = 20, unit = TimeUnit.MINUTES) // The release may have to be built first.
  void soDoesOneThatIsMixedWithThePreviousRelease() throws Exception {
    torture(plan("disk,leader-kill,stop", Optional.of(ReleasedBuild.launcher())));
  }

  @Test
  @ResourceLock(Certificates.DEFAULT_CONTEXT)
  @Tag("gate")
  void soDoesOneThatSpeaksTls() throws Exception {
    torture(faultsWithoutWipes(), 15, 1, 1, true);
  }

  /** Every action follows a restore, and the journal is that of Arm machines. */
  @Test
  void anOperatorsActionsLoseNoWrites(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path home)
      throws Exception {
    List<OperatorAction> actions =
        List.of(BACKUP, RESTORE, COLD_BACKUP, REPLACE, COLD_RESTORE, COPY, CHANGE_ADDRESS, RESTORE);
    List<String> engine = List.of("-Dconclave.persistence.engine=java");
    var plan =
        new TorturePlan(
            3, Duration.ofSeconds(1), List.of(), 50, SEED, actions.size(), 100, false, engine);

    var outcome = new OperatorRun(plan, actions.iterator()::next, home, System.out::println).run();

    assertEquals(
        List.of(),
        outcome.violations(),
        "kept in " + home + "; repeat this test with -Dconclave.seed=" + SEED);
  }

  private static TorturePlan plan(String words, Optional<Path> previous) {
    List<Fault> faults = Fault.parse(List.of(words.split(",")));
    return new TorturePlan(
        3,
        Duration.ofSeconds(55),
        faults,
        200,
        SEED,
        2 * faults.size(),
        ACKNOWLEDGED_MIN,
        false,
        List.of(),
        previous);
  }

  /** Wipes would give the members --auto-join. */
  private static String faultsWithoutWipes() {
    return Fault.parse(List.of("all")).stream()
        .filter(fault -> !fault.wipes())
        .map(Fault::word)
        .collect(Collectors.joining(","));
  }

  private static void torture(
      String faults, int seconds, int faultsMin, long acknowledgedMin, boolean tls)
      throws Exception {
    torture(
        new TorturePlan(
            3,
            Duration.ofSeconds(seconds),
            Fault.parse(List.of(faults.split(","))),
            200,
            SEED,
            faultsMin,
            acknowledgedMin,
            tls,
            List.of()));
  }

  private static void torture(TorturePlan plan) throws Exception {
    Path home = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "torture");
    TortureRun.Outcome outcome = new TortureRun(plan, home, System.out::println).run();
    String where = "kept in " + home + "; run it again: " + plan.command();
    assertEquals(List.of(), outcome.violations(), where);
    DurableFiles.deleteTree(home);
  }
}
