package io.conclave.waiting;

import java.time.Instant;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Leaves out each test class that would start after {@code conclave.last-start}, which {@code
 * .ci/run} gives in seconds since 1970. A class that has started runs to its end. JUnit loads this
 * extension as a service.
 */
public final class LateStart implements ExecutionCondition {
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    boolean isTopLevel = context.getParent().filter(context.getRoot()::equals).isPresent();
    long last =
        context
            .getConfigurationParameter("conclave.last-start", Long::valueOf)
            .orElse(Long.MAX_VALUE);
    // .ci/Reports.java recognizes this reason.
    return isTopLevel && Instant.now().getEpochSecond() >= last
        ? ConditionEvaluationResult.disabled("The run has no time left for this class.")
        : ConditionEvaluationResult.enabled("The run has time left.");
  }
}
