package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.security.Security;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PeerAddressTest {
  @Test
  void hostAndPortOfAUrl() {
    assertEquals(
        Optional.of("infra1.example:2380"), PeerAddress.ofUrl("http://infra1.example:2380"));
    assertEquals(Optional.of("[::1]:65535"), PeerAddress.ofUrl("http://[::1]:65535"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"etcd_1", "_a-Z.b_", "a.1b", "1.2.3.256"})
  void pekkoTakesAnyNameOfAHost(String name) {
    String address = PeerAddress.ofUrl("http://" + name + ":2380").orElseThrow();
    Address taken = AddressFromURIString.parse(PeerAddress.path(address, ""));
    assertEquals(address, taken.getHost().get() + ":2380");
    assertEquals(name, PeerAddress.hostName(taken.getHost().get()));
    assertEquals(Optional.of(address), PeerAddress.ofUrl("http://" + address));
  }

  /**
   * The JVM finds {@link PeerHosts} among the services. The system knows 127.1 without a server.
   */
  @Test
  void theirHostsAreFound() throws Exception {
    String address = PeerAddress.ofUrl("http://127.1:2380").orElseThrow();
    assertEquals("127z2e1.escaped:2380", address);
    assertEquals("127.0.0.1", InetAddress.getByName("127z2e1.escaped").getHostAddress());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://infra1",
        "http://infra1:0",
        "http://infra1:65536",
        "http://infra1:99999",
        "http://user@infra1:2380",
        "no URL"
      })
  void whatCanNotBeConnectedToIsNoAddress(String url) {
    assertEquals(Optional.empty(), PeerAddress.ofUrl(url));
  }

  /** The DNS cache times are in seconds; the JVM's defaults are 30 and 10. */
  @Test
  void aHostThatMovedIsSoonFoundAgain() throws Exception {
    InetAddress.getByName("localhost");
    assertEquals("2", Security.getProperty("networkaddress.cache.ttl"));
    assertEquals("2", Security.getProperty("networkaddress.cache.negative.ttl"));
  }
}
