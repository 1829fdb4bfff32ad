package io.conclave.log;

import java.util.concurrent.CompletionException;

/** Helpers that find the underlying cause of an exception. */
public final class Causes {
  private Causes() {}

  /**
   * Returns {@code failure} without the {@link CompletionException}s that futures wrap around it.
   */
  public static Throwable unwrapped(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? unwrapped(failure.getCause())
        : failure;
  }

  /** Returns the innermost cause of {@code failure}, or {@code failure} itself if it has none. */
  public static Throwable root(Throwable failure) {
    return failure.getCause() == null ? failure : root(failure.getCause());
  }
}
