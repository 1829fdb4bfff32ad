package io.conclave.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.security.Security;
import org.junit.jupiter.api.Test;

final class DnsCacheTest {
  /** The times are in seconds; the JVM's defaults are 30 and 10. */
  @Test
  void bothLifetimesAreShortened() {
    DnsCache.shorten();
    assertEquals("2", Security.getProperty("networkaddress.cache.ttl"));
    assertEquals("2", Security.getProperty("networkaddress.cache.negative.ttl"));
  }
}
