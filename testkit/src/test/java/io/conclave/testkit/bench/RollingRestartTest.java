package io.conclave.testkit.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

final class RollingRestartTest {
  private final WatchedPuts puts = new WatchedPuts(1);

  @Tag("campaign")
  @ResourceLock(Certificates.DEFAULT_CONTEXT)
  @Test
  void theWatchAndTheLeaseSurviveAndEachRestartIsTimed(@TempDir Path home) throws Exception {
    var certificates = Certificates.generate(home.resolve("certificates"));
    certificates.use();
    try (var cluster =
        ProcessCluster.prepare(LaunchCommand.member().secured(certificates), 3, home)) {
      Servers.start(cluster.members());
      var result = RollingRestart.run(cluster.members(), cluster.members(), 10, Scale.SMOKE);
      assertEquals(3, result.secondsUntilHealthy().size());
      assertTrue(result.failedCalls() < result.calls() / 2, result.toString());
    }
  }

  @Test
  void theWatchMaySeeAFailedPutButMustSeeAnAcknowledgedOne() throws IOException {
    puts.see(7, 2);
    puts.acknowledge(8, 3);
    assertTrue(puts.isBehind());
    puts.see(8, 3);
    puts.check();
    puts.acknowledge(9, 4);
    puts.see(10, 5);
    assertViolation("the watch missed put 9 at revision 4");
  }

  @Test
  void aPutMustNotBeAppliedTwice() {
    puts.see(7, 2);
    puts.see(7, 3);
    assertViolation("the watch saw put 7 again at revision 3");
  }

  @Test
  void eventsMustBeInOrder() {
    puts.see(7, 3);
    puts.see(8, 2);
    assertViolation("the watch went from revision 3 to 2");
  }

  private void assertViolation(String message) {
    assertEquals(message, assertThrows(IOException.class, puts::check).getMessage());
  }
}
