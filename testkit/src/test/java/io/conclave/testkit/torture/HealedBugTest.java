package io.conclave.testkit.torture;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.repairs.ExpectsRepair;
import io.conclave.testkit.mutation.MutantCore;
import io.conclave.testkit.mutation.SourcePatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Plants a bug that the members heal before any client notices it. */
@Tag("nightly")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
final class HealedBugTest {
  private static final String CRASH =
      "restarted_actor: member: java.lang.IllegalStateException: the planted bug";

  @Test
  @ExpectsRepair(CRASH)
  void aCrashOfRaftFailsTheTorture(@TempDir Path classes, @TempDir Path home) throws Exception {
    SourcePatch bug = SourcePatch.readAll(Path.of("src/test/resources/healed-mutants")).getFirst();
    List<String> flags = List.of(MutantCore.jvmFlag(bug, classes));
    var plan = new TorturePlan(3, Duration.ofSeconds(15), List.of(), 20, 1, 0, 0, false, flags);

    List<String> violations = new TortureRun(plan, home, line -> {}).run().violations();

    assertFalse(violations.isEmpty());
    assertTrue(violations.stream().allMatch(found -> found.endsWith(CRASH)), violations::toString);
  }
}
