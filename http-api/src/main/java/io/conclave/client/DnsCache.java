package io.conclave.client;

import java.security.Security;
import java.util.Objects;

/** The JVM's cache of name lookups. Only Conclave's own programs may change it. */
public final class DnsCache {
  private static final String SECONDS = "2";

  /**
   * The default in the JVM's {@code java.security}: seconds for which a failed lookup is cached.
   */
  private static final String DEFAULT_NEGATIVE_SECONDS = "10";

  private DnsCache() {}

  /**
   * Shortens the lifetimes that the user has not set, so that a changed address is noticed soon.
   * Call this before the first lookup, because the JVM reads them only once.
   */
  public static void shorten() {
    shorten("networkaddress.cache.ttl", "sun.net.inetaddr.ttl", null);
    shorten(
        "networkaddress.cache.negative.ttl",
        "sun.net.inetaddr.negative.ttl",
        DEFAULT_NEGATIVE_SECONDS);
  }

  private static void shorten(String security, String system, String usual) {
    if (Objects.equals(Security.getProperty(security), usual)
        && System.getProperty(system) == null) {
      Security.setProperty(security, SECONDS);
    }
  }
}
