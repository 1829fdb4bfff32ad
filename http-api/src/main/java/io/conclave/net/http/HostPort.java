package io.conclave.net.http;

import java.util.Optional;

/**
 * A {@code host:port} pair. The host may be empty, and an IPv6 address is written in brackets.
 *
 * @param host the host, without brackets
 * @param port the port as written, not validated
 */
public record HostPort(String host, String port) {
  /** Characters that are invalid in a host, in addition to spaces and control characters. */
  private static final String NOT_IN_HOSTS = "\"<>\\^`{|}[],";

  /** Parses {@code text}. Returns empty if it has no port, or an IPv6 address without brackets. */
  public static Optional<HostPort> parse(String text) {
    int colon = text.lastIndexOf(':');
    if (colon < 0) {
      return Optional.empty();
    }
    String host = text.substring(0, colon);
    String port = text.substring(colon + 1);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.contains(":") || host.contains("[") || host.contains("]")) {
      return Optional.empty();
    }
    return port.contains("]") ? Optional.empty() : Optional.of(new HostPort(host, port));
  }

  /**
   * Whether the host has only valid characters. A percent sign is allowed only in an IPv6 address,
   * for its zone. Half of a surrogate pair is invalid, because it cannot be stored as UTF-8.
   */
  boolean isHost() {
    boolean named = !host.contains(":");
    return host.codePoints()
        .noneMatch(c ->
            c <= ' '
                || c == 0x7f
                || NOT_IN_HOSTS.indexOf(c) >= 0
                || (named && c == '%')
                || Character.getType(c) == Character.SURROGATE);
  }

  @Override
  public String toString() {
    return String.join(":", host.contains(":") ? "[" + host + "]" : host, port);
  }
}
