package io.conclave.member.peer;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.security.Security;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A JVM name resolver that understands the host names that {@link PeerAddress} escapes for Pekko.
 * It also shortens the JVM's DNS caching, so that a changed address is noticed soon.
 */
public final class PeerHosts extends InetAddressResolverProvider {
  private static final String CACHE_SECONDS = "2";

  /**
   * The default in the JVM's {@code java.security}: seconds for which a failed lookup is cached.
   */
  private static final String DEFAULT_NEGATIVE_CACHE_SECONDS = "10";

  /**
   * Called by the JVM before the first lookup, and therefore before it reads the cache lifetimes.
   */
  @Override
  public InetAddressResolver get(Configuration configuration) {
    shortenCacheTtl("networkaddress.cache.ttl", "sun.net.inetaddr.ttl", null);
    shortenCacheTtl(
        "networkaddress.cache.negative.ttl",
        "sun.net.inetaddr.negative.ttl",
        DEFAULT_NEGATIVE_CACHE_SECONDS);
    InetAddressResolver usual = configuration.builtinResolver();
    return new InetAddressResolver() {
      @Override
      public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
          throws UnknownHostException {
        return usual.lookupByName(PeerAddress.hostName(host), policy);
      }

      @Override
      public String lookupByAddress(byte[] address) throws UnknownHostException {
        return usual.lookupByAddress(address);
      }
    };
  }

  /**
   * Shortens a cache lifetime, unless the user has set it through its security or system property.
   */
  private static void shortenCacheTtl(String security, String system, String usual) {
    if (Objects.equals(Security.getProperty(security), usual)
        && System.getProperty(system) == null) {
      Security.setProperty(security, CACHE_SECONDS);
    }
  }

  @Override
  public String name() {
    return "hosts of Conclave's peers";
  }
}
