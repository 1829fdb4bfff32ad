package io.conclave.api.routes;

import java.util.OptionalLong;

/**
 * A monotonic clock that runs only between {@link #start} and {@link #stop}. A test starts it when
 * it wants a timeout to fire, so a slow machine cannot fire the timeout at another step.
 */
final class Stopwatch {
  private long elapsedNanos;
  private OptionalLong startedNanos = OptionalLong.empty();

  synchronized long nanos() {
    return startedNanos.isPresent()
        ? elapsedNanos + System.nanoTime() - startedNanos.getAsLong()
        : elapsedNanos;
  }

  synchronized void start() {
    startedNanos = OptionalLong.of(System.nanoTime());
  }

  synchronized void stop() {
    elapsedNanos = nanos();
    startedNanos = OptionalLong.empty();
  }
}
