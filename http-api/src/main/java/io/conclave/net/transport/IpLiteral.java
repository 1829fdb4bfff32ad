package io.conclave.net.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Parses IP addresses without ever resolving a name. It accepts the same texts as {@code
 * InetAddress.ofLiteral}, which Java 21 lacks.
 */
public final class IpLiteral {
  private static final int IPV4_BYTES = 4;
  private static final int IPV4_CHARS_MAX = 15;
  private static final Pattern IPV4 = Pattern.compile("\\d+(\\.\\d+){0,3}");

  private IpLiteral() {}

  /** Returns the address, or empty if {@code text} is a host name or malformed. */
  public static Optional<InetAddress> parse(String text) {
    try {
      if (text.contains(":")) {
        // The JDK does not look up a text in brackets.
        return Optional.of(InetAddress.getByName(text.startsWith("[") ? text : "[" + text + "]"));
      }
      boolean isNumeric = text.length() <= IPV4_CHARS_MAX && IPV4.matcher(text).matches();
      return isNumeric ? ipv4(text.split("\\.")) : Optional.empty();
    } catch (UnknownHostException malformed) {
      return Optional.empty();
    }
  }

  /** Each number is one byte, except that the last one fills the rest, as in {@code 127.1}. */
  private static Optional<InetAddress> ipv4(String[] numbers) throws UnknownHostException {
    long address = 0;
    for (int i = 0; i < numbers.length; i++) {
      int bits = Byte.SIZE * (i < numbers.length - 1 ? 1 : IPV4_BYTES - i);
      long number = Long.parseLong(numbers[i]);
      if (number >> bits != 0) {
        return Optional.empty();
      }
      address = address << bits | number;
    }
    byte[] bytes = ByteBuffer.allocate(IPV4_BYTES).putInt((int) address).array();
    return Optional.of(InetAddress.getByAddress(bytes));
  }
}
