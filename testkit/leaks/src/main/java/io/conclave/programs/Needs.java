package io.conclave.programs;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.opentest4j.TestAbortedException;

/**
 * Skips a test or a class, before any set-up, if a program is missing or unsuitable. Unlike an
 * assumption in {@code @BeforeAll}, it makes the reports list each test with the reason.
 */
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(Needs.Condition.class)
public @interface Needs {
  Program[] value();

  /** Evaluates the annotation for JUnit. */
  final class Condition implements ExecutionCondition {
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
      try {
        AnnotationSupport.findAnnotation(context.getElement(), Needs.class)
            .ifPresent(needs -> List.of(needs.value()).forEach(Program::path));
        return ConditionEvaluationResult.enabled("the programs are installed");
      } catch (TestAbortedException missing) {
        return ConditionEvaluationResult.disabled(missing.getMessage());
      }
    }
  }
}
