package io.conclave.log;

import java.util.concurrent.CompletionException;

/** What is behind a failure. */
public final class Causes {
  private Causes() {}

  /** Without what stages of a future have put around it. */
  public static Throwable unwrapped(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? unwrapped(failure.getCause())
        : failure;
  }

  /** The one that has no cause itself. */
  public static Throwable root(Throwable failure) {
    return failure.getCause() == null ? failure : root(failure.getCause());
  }
}
