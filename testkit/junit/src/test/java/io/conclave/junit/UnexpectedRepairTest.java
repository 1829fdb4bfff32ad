package io.conclave.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.TestProcess;
import io.conclave.repairs.ExpectsRepair;
import io.conclave.repairs.RepairCheck;
import java.io.File;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs sample tests whose members repair themselves, with and without {@link RepairCheck}. */
@Tag("slow")
@Timeout(300)
final class UnexpectedRepairTest {
  static final class OfAUser {
    @Test
    void passes() throws Exception {
      loseAValueFile();
    }
  }

  @ExtendWith(RepairCheck.class)
  static final class OfThisProject {
    @Test
    void inTheKit() throws Exception {
      loseAValueFile();
    }

    @Test
    @ExpectsRepair("repaired_value")
    void declared() throws Exception {
      traceInAScript();
    }

    @Test
    @ExpectsRepair("restarted_actor")
    void ofAnotherKind() throws Exception {
      traceInAScript();
    }
  }

  @Test
  @Tag("gate")
  void onlyUndeclaredRepairsFailOurTests() {
    Map<String, String> failures =
        run(OfThisProject.class).getFailures().stream()
            .collect(
                Collectors.toMap(
                    failure -> failure.getTestIdentifier().getDisplayName(),
                    failure -> failure.getException().toString()));
    assertEquals(Set.of("inTheKit()", "ofAnotherKind()"), failures.keySet());
    failures.values().forEach(text -> assertTrue(text.contains("\nrepaired_value: "), text));
  }

  @Test
  @ExpectsRepair("repaired_value")
  @Tag("gate")
  void theKitAloneFailsNoTest() {
    assertEquals(1, run(OfAUser.class).getTestsSucceededCount());
  }

  private static void traceInAScript() throws Exception {
    String script = "echo 'repaired_value: sample' >>\"$CONCLAVE_TEST_REPAIR_TRACE\"";
    assertEquals(0, TestProcess.builder("sh", "-c", script).start().waitFor());
  }

  private static void loseAValueFile() throws InterruptedException {
    try (var cluster = ConclaveCluster.start(1)) {
      Member member = cluster.member(0);
      Http.set(member, "/large", "value=" + "x".repeat(100_000));
      Matcher data = Pattern.compile(", data (.*)").matcher(cluster.lines().since(0));
      assertTrue(data.find());
      while (!deletesAFile(new File(data.group(1), "member/values"))) {
        Thread.sleep(50);
      }
      while (!Http.send(member, "GET", "/v2/stats/cluster", "")
          .body()
          .contains("repaired or dropped")) {
        Thread.sleep(50);
      }
    }
  }

  private static boolean deletesAFile(File directory) {
    File[] written = directory.listFiles(file -> file.length() >= 100_000);
    return written != null && written.length > 0 && written[0].delete();
  }

  private static TestExecutionSummary run(Class<?> sample) {
    var summary = new SummaryGeneratingListener();
    var request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(DiscoverySelectors.selectClass(sample))
            .enableImplicitConfigurationParameters(false);
    LauncherFactory.create().execute(request.build(), summary);
    return summary.getSummary();
  }
}
