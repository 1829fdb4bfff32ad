package io.conclave.waiting;

import java.time.Instant;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Leaves out each class and each test that would start after {@code conclave.last-start}, which
 * {@code .ci/run} gives in seconds since 1970. Some classes take a quarter of an hour, so only the
 * tests that have started run to their end. JUnit loads this extension as a service.
 */
public final class LateStart implements ExecutionCondition {
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    long last =
        context
            .getConfigurationParameter("conclave.last-start", Long::valueOf)
            .orElse(Long.MAX_VALUE);
    // .ci/Reports.java recognizes this reason.
    return Instant.now().getEpochSecond() >= last
        ? ConditionEvaluationResult.disabled("The run has no time left.")
        : ConditionEvaluationResult.enabled("The run has time left.");
  }
}
