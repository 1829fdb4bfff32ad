package io.conclave.net.http;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The host names that an HTTP request without TLS may address ({@code --host-whitelist}). The list
 * defeats DNS rebinding, in which a web page points its own host name at a member: the browser
 * still sends that name in the Host header. Over TLS, the server's certificate has the same effect.
 *
 * @param names the names in lower case and without brackets; if there are none, all are allowed
 */
public record HostWhitelist(Set<String> names) {
  /** The status of a refused request: Misdirected Request. */
  public static final int STATUS = 421;

  public static final String REFUSAL =
      "the Host header of this request is not in --host-whitelist: use a listed name, add this one"
          + " to the list, or connect with TLS";

  public HostWhitelist {
    names = Set.copyOf(names);
  }

  /** Creates the list from the items of the flag. The item {@code *} allows all names. */
  public static HostWhitelist of(List<String> items) {
    Set<String> names =
        items.stream()
            .map(String::strip)
            .filter(item -> !item.isEmpty())
            .map(HostWhitelist::normalized)
            .collect(Collectors.toSet());
    return new HostWhitelist(names.contains("*") ? Set.of() : names);
  }

  public boolean allowsAll() {
    return names.isEmpty();
  }

  /**
   * Returns whether a request may address {@code host}.
   *
   * @param host the value of the Host header, whose port is ignored
   */
  public boolean allows(String host) {
    if (allowsAll()) {
      return true;
    }
    int colon = host.lastIndexOf(':');
    return names.contains(
        normalized(colon > host.lastIndexOf(']') ? host.substring(0, colon) : host));
  }

  private static String normalized(String name) {
    boolean inBrackets = name.startsWith("[") && name.endsWith("]");
    return (inBrackets ? name.substring(1, name.length() - 1) : name).toLowerCase(Locale.ROOT);
  }
}
