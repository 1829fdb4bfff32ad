package io.conclave.waiting;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.lang.reflect.Constructor;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Applies the timeout of tests to dynamic tests and to constructors, which JUnit lets run for ever.
 * JUnit loads this extension as a service.
 */
public final class RemainingTimeouts implements InvocationInterceptor {
  @Override
  public void interceptDynamicTest(
      Invocation<Void> test, DynamicTestInvocationContext unused, ExtensionContext context)
      throws Throwable {
    proceedInTime(test, context);
  }

  @Override
  public <T> T interceptTestClassConstructor(
      Invocation<T> constructor,
      ReflectiveInvocationContext<Constructor<T>> unused,
      ExtensionContext context)
      throws Throwable {
    return proceedInTime(constructor, context);
  }

  private static <T> T proceedInTime(Invocation<T> invocation, ExtensionContext context)
      throws Throwable {
    Optional<Duration> limit = timeout(context);
    return limit.isEmpty()
        ? invocation.proceed()
        : assertTimeoutPreemptively(limit.get(), invocation::proceed, context::getDisplayName);
  }

  /** Returns the nearest {@link Timeout}, or else the default. */
  private static Optional<Duration> timeout(ExtensionContext context) {
    Optional<Timeout> stated = context.getElement().map(one -> one.getAnnotation(Timeout.class));
    if (stated.isPresent()) {
      TimeUnit unit = stated.get().unit();
      return Optional.of(Duration.of(stated.get().value(), unit.toChronoUnit()));
    }
    return context.getParent().isPresent()
        ? timeout(context.getParent().get())
        : context.getConfigurationParameter(
            Timeout.DEFAULT_TIMEOUT_PROPERTY_NAME, text -> Duration.parse("PT" + text));
  }
}
