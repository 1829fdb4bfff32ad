package io.conclave.testkit.wire;

import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import java.util.concurrent.ExecutionException;

/** Tells the failures of jetcd's requests that a test may retry from those that it must not. */
public final class JetcdErrors {
  private JetcdErrors() {}

  /** Returns whether a member has given a definite response, instead of being unavailable. */
  public static boolean isRefusal(ExecutionException failure) {
    return switch (EtcdExceptionFactory.toEtcdException(failure.getCause()).getErrorCode()) {
      // jetcd reports a connection that a killed member has lost with any of these.
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL -> false;
      default -> true;
    };
  }
}
