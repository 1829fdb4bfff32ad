package io.conclave.net.http;

import io.conclave.net.transport.IpLiteral;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The host names that an HTTP request without TLS may address. The list defeats DNS rebinding, in
 * which a web page points its own host name at a member: the browser still sends that name in the
 * Host header. Over TLS, the server's certificate has the same effect.
 *
 * <p>A list from {@code --host-whitelist} is exact, as in etcd. Without it, a member on loopback
 * has a default list of its own names, which refuses only what a foreign page could send.
 *
 * @param names the names in lower case and without brackets; if there are none, all are allowed
 * @param isDefault whether the names are the member's own, and not those of the flag
 */
public record HostWhitelist(Set<String> names, boolean isDefault) {
  private static final int DNS_NAME_CHARS_MAX = 253;

  public HostWhitelist {
    names = Set.copyOf(names);
  }

  /** Creates the list from the items of the flag. The item {@code *} allows all names. */
  public static HostWhitelist of(List<String> items) {
    return of(items, List.of());
  }

  /**
   * Creates the list from the items of the flag, or the default list if the flag has none.
   *
   * @param own the names of a server on loopback; empty for any other server
   */
  public static HostWhitelist of(List<String> items, List<String> own) {
    Set<String> listed = normalized(items);
    return listed.isEmpty()
        ? new HostWhitelist(normalized(own), true)
        : new HostWhitelist(listed.contains("*") ? Set.of() : listed, false);
  }

  /** Whether the operator has listed all names that requests may address. */
  public boolean isExplicit() {
    return !isDefault && !names.isEmpty();
  }

  /**
   * Returns whether a request may address {@code host}.
   *
   * @param host the value of the Host header, whose port is ignored
   */
  public boolean allows(String host) {
    if (names.isEmpty()) {
      return true;
    }
    int colon = host.lastIndexOf(':');
    String name = normalized(colon > host.lastIndexOf(']') ? host.substring(0, colon) : host);
    return names.contains(name) || (isDefault && isBeyondDns(name));
  }

  /**
   * Whether no DNS server can give a page this name. Browsers always send a name, and resolve those
   * below {@code localhost} themselves (RFC 6761, 6.3). A longer name may have been truncated.
   */
  private static boolean isBeyondDns(String name) {
    return name.isEmpty()
        || (name.endsWith(".localhost") && name.length() <= DNS_NAME_CHARS_MAX)
        || IpLiteral.parse(name).isPresent();
  }

  private static Set<String> normalized(List<String> items) {
    return items.stream()
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .map(HostWhitelist::normalized)
        .collect(Collectors.toSet());
  }

  private static String normalized(String name) {
    boolean inBrackets = name.startsWith("[") && name.endsWith("]");
    int end = name.length() - (inBrackets || name.endsWith(".") ? 1 : 0);
    return name.substring(inBrackets ? 1 : 0, end).toLowerCase(Locale.ROOT);
  }
}
