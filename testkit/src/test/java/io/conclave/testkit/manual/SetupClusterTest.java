package io.conclave.testkit.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ShellScript;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the clusters that {@code conclave-setup} writes. The steps are in {@code setup.sh}. */
@Tag("campaign")
@Tag("ecosystem")
@Needs({Program.CURL, Program.ANY_OPENSSL})
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class SetupClusterTest {
  @TempDir private Path home;

  @Test
  void aRunningClusterGetsAMemberAndAClientAndFollowsRenewalsAndRevocations() throws Exception {
    follow("change_a_running_cluster");
  }

  @Test
  void aSetupForOtherMachinesRunsAsATrialCopy() throws Exception {
    follow("run_a_trial_copy");
  }

  private void follow(String function) throws Exception {
    Path scripts = Path.of("src/test/resources/manual").toAbsolutePath();
    Map<String, String> variables =
        Map.of(
            "DEPLOY", ShellScript.root().resolve("deploy").toString(),
            "PORT", Integer.toString(DemoTest.firstOfManyPorts()),
            "JAVA_OPTS", LaunchCommand.quickJavaOpts());
    String script = ". \"$0/processes.sh\"; . \"$0/setup.sh\"; " + function;
    ShellScript.Outcome outcome =
        ShellScript.run(List.of("-c", script, scripts.toString()), home, variables);
    assertEquals(0, outcome.exitCode(), outcome::output);
  }
}
