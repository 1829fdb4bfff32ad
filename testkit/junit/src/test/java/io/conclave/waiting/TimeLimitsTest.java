package io.conclave.waiting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the extensions that limit time. This is the only module that can launch JUnit. */
final class TimeLimitsTest {
  @ExtendWith({RemainingTimeouts.class, LateStart.class})
  static final class Hanging {
    private static final Semaphore END = new Semaphore(0);

    @TestFactory
    List<DynamicTest> tests() {
      return List.of(DynamicTest.dynamicTest("deaf to interrupts", END::acquireUninterruptibly));
    }

    @AfterAll
    static void endThread() {
      END.release();
    }
  }

  @Test
  void aDynamicTestThatHangsFailsByName() {
    var summary = run(Map.of("junit.jupiter.execution.timeout.default", "1s"));
    assertEquals(1, summary.getTestsFailedCount());
    String message = String.valueOf(summary.getFailures().getFirst().getException().getMessage());
    assertTrue(message.startsWith("deaf to interrupts"), message);
  }

  @Test
  void noClassStartsAfterTheLastMinute() {
    var summary = run(Map.of("conclave.last-start", "1"));
    assertEquals(0, summary.getTestsStartedCount());
    assertTrue(summary.getContainersSkippedCount() > 0);
  }

  private static TestExecutionSummary run(Map<String, String> settings) {
    var listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(Hanging.class))
                .enableImplicitConfigurationParameters(false)
                .configurationParameters(settings)
                .build(),
            listener);
    return listener.getSummary();
  }
}
