package io.conclave.testkit.linear;

import java.util.Objects;

/**
 * One operation on one register, as its client saw it. Instants are logical timestamps that ascend
 * over the whole history and only define an order.
 *
 * @param process number of the client, which runs one operation at a time
 * @param invoked instant of the call
 * @param returned instant of the response; {@link Long#MAX_VALUE} if the outcome is unknown
 */
public record Operation(
    int process, String key, Action action, Result result, long invoked, long returned) {

  /** The client's request. */
  public sealed interface Action {
    record Read() implements Action {}

    record Set(String value) implements Action {}

    /** Sets {@code value} if the register holds {@code expected}. */
    record CompareAndSet(String expected, String value) implements Action {}

    record Delete() implements Action {}
  }

  /** The outcome that the client observed. */
  public sealed interface Result {
    /** The write succeeded. */
    record Done() implements Result {}

    /** A read returned this value. */
    record Value(String value) implements Result {}

    /** The register held another value (code 101), so nothing changed. */
    record Mismatch() implements Result {}

    /** There is no such key (code 100), so nothing changed. */
    record Absent() implements Result {}

    /** The operation did not take effect and never will. */
    record Failed() implements Result {}

    /** The operation may take effect at any time after its call, or never. */
    record Unknown() implements Result {}
  }

  public Operation {
    Objects.requireNonNull(key);
    if (returned <= invoked) {
      throw new IllegalArgumentException("returned at " + returned + ", begun at " + invoked);
    }
  }

  public boolean isUnknown() {
    return result instanceof Result.Unknown;
  }

  /** Formats the operation as one line of a saved history. */
  @Override
  public String toString() {
    String end = isUnknown() ? "?" : Long.toString(returned);
    return "[" + invoked + "," + end + "] p" + process + " " + key + " " + action + " " + result;
  }
}
