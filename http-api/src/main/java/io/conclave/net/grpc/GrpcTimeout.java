package io.conclave.net.grpc;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** Parses the header {@code grpc-timeout}: up to eight digits and a letter for the unit. */
final class GrpcTimeout {
  private static final int DIGITS_MAX = 8;
  private static final String LETTERS = "HMSmun";
  private static final TimeUnit[] UNITS = {
    TimeUnit.HOURS,
    TimeUnit.MINUTES,
    TimeUnit.SECONDS,
    TimeUnit.MILLISECONDS,
    TimeUnit.MICROSECONDS,
    TimeUnit.NANOSECONDS
  };

  /** Longer timeouts are cut to about 140 years, so that a deadline does not overflow. */
  private static final long NANOS_MAX = Long.MAX_VALUE / 2;

  private GrpcTimeout() {}

  /** Returns the timeout in nanoseconds, or empty if the text is malformed. */
  static OptionalLong nanos(CharSequence text) {
    int digits = text.length() - 1;
    int unit = digits < 1 || digits > DIGITS_MAX ? -1 : LETTERS.indexOf(text.charAt(digits));
    long amount = 0;
    for (int at = 0; unit >= 0 && at < digits; at++) {
      int digit = text.charAt(at) - '0';
      if (digit < 0 || digit > 9) {
        return OptionalLong.empty();
      }
      amount = 10 * amount + digit;
    }
    return unit < 0
        ? OptionalLong.empty()
        : OptionalLong.of(Math.min(UNITS[unit].toNanos(amount), NANOS_MAX));
  }
}
