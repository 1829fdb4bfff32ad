package io.conclave.ctl.v3;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;

/** Parses the numbers among a command's arguments, with the error messages of Go. */
final class GoNumbers {
  private GoNumbers() {}

  /**
   * Parses a signed 64-bit number.
   *
   * @param message the format of the error message, in which {@code %s} is Go's
   */
  static long parse(String text, int radix, String message) throws Failure {
    return parse(text, radix, Exit.BAD_ARGUMENTS, message);
  }

  static long parse(String text, int radix, Exit exit, String message) throws Failure {
    try {
      return Long.parseLong(text, radix);
    } catch (NumberFormatException invalid) {
      boolean isNumber = text.matches(radix == 16 ? "[-+]?\\p{XDigit}+" : "[-+]?\\d+");
      String why = isNumber ? "value out of range" : "invalid syntax";
      throw exit.because(
          message.formatted(
              "strconv.ParseInt: parsing " + GoQuoting.quote(Words.bytes(text)) + ": " + why));
    }
  }
}
