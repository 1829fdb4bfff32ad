package io.conclave.testkit.faults;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Two sites switch, and survive the loss of one, as docs/operate/two-sites.md says. */
@Isolated
@Needs({Program.NAMESPACES, Program.DNSMASQ, Program.CC})
@Tag("campaign")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class SiteTortureTest {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path home;

  @Test
  void eachActionOnceViolatesNoCheck() throws Exception {
    List<String> lines = new ArrayList<>();
    var torture = new SiteTorture(LaunchCommand.member(), SiteTorture.ACTIONS, 0, 1);
    assertTrue(torture.run(home, lines::add), () -> String.join("\n", lines));
  }
}
