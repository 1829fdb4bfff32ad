package io.conclave.testkit.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("nightly")
@Timeout(value = 2, unit = TimeUnit.HOURS)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs seccomp")
@Needs(Program.CC)
final class SyncDelayTest {
  @TempDir private Path home;

  @Test
  void aHungSyncWaitsUntilTheDelayEnds() throws Exception {
    SyncDelay delay = SyncDelay.prepare(1, home).getFirst();
    delay.set(SyncDelay.FOREVER);
    Process sync = start(delay, "sync");
    try {
      assertTrue(delay.awaitDelayedSync(ProcessCluster.PATIENCE));
      assertFalse(sync.waitFor(200, TimeUnit.MILLISECONDS));
    } finally {
      delay.set(Duration.ZERO);
    }
    assertEquals(0, sync.waitFor());
  }

  @Test
  void aSlowSyncEndsByItself() throws Exception {
    SyncDelay delay = SyncDelay.prepare(1, home).getFirst();
    delay.set(Duration.ofMillis(301));
    long begun = System.nanoTime();
    assertEquals(0, start(delay, "sync").waitFor());
    assertTrue(System.nanoTime() - begun >= Duration.ofMillis(300).toNanos());
  }

  @Test
  void aProgramWithoutSyncsIsNeitherDelayedNorReportedAsDelayed() throws Exception {
    SyncDelay delay = SyncDelay.prepare(1, home).getFirst();
    delay.set(SyncDelay.FOREVER);
    assertEquals(0, start(delay, "touch").waitFor());
    assertFalse(delay.awaitDelayedSync(Duration.ofMillis(50)));
  }

  private Process start(SyncDelay delay, String program) throws IOException {
    List<String> command = new ArrayList<>(delay.runner());
    command.addAll(List.of(program, home.toString()));
    return new ProcessBuilder(command).start();
  }
}
