package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoQuoting;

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
      throw exit.because(message.formatted(error("ParseInt", text, isNumber)));
    }
  }

  /** Parses the id of a member, which is unsigned and hexadecimal. */
  static long parseId(String text, String message) throws Failure {
    if (text.matches("0*\\p{XDigit}{1,16}")) {
      return Long.parseUnsignedLong(text, 16);
    }
    throw Exit.BAD_ARGUMENTS.because(
        message.formatted(error("ParseUint", text, text.matches("\\p{XDigit}+"))));
  }

  private static String error(String function, String text, boolean isNumber) {
    String why = isNumber ? "value out of range" : "invalid syntax";
    return "strconv." + function + ": parsing " + GoQuoting.quote(Words.bytes(text)) + ": " + why;
  }
}
