package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.io.Dns;
import org.apache.pekko.io.dns.DnsProtocol;
import org.apache.pekko.pattern.Patterns;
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

  /** The system resolves 127.1 without a name server. */
  @Test
  void theirHostsAreFound() throws Exception {
    String address = PeerAddress.ofUrl("http://127.1:2380").orElseThrow();
    assertEquals("127z2e1.escaped:2380", address);
    String provider = "pekko.io.dns.inet-address.provider-object = " + PeerHosts.class.getName();
    ActorTestKit kit = ActorTestKit.create(ConfigFactory.parseString(provider));
    try {
      Object reply =
          Patterns.ask(
                  Dns.get(kit.system()).manager(),
                  DnsProtocol.resolve("127z2e1.escaped"),
                  Duration.ofMinutes(1))
              .toCompletableFuture()
              .get();
      assertEquals("127.0.0.1", ((DnsProtocol.Resolved) reply).address().getHostAddress());
    } finally {
      kit.shutdownTestKit();
    }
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
}
