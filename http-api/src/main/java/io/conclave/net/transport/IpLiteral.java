package io.conclave.net.transport;

import java.net.InetAddress;
import java.util.Optional;

/** Parses IP addresses without ever resolving a name. */
public final class IpLiteral {
  private IpLiteral() {}

  /** Returns the address, or empty if {@code text} is a host name or malformed. */
  public static Optional<InetAddress> parse(String text) {
    try {
      return Optional.of(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
