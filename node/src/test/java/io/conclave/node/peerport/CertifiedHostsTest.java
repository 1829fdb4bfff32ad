package io.conclave.node.peerport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CertifiedHostsTest {
  private static final InetAddress PEER = NetUtil.createInetAddressFromIpAddressString("10.0.0.1");

  private static final CertifiedHosts.Dns DNS =
      new CertifiedHosts.Dns() {
        @Override
        public List<InetAddress> addressesOf(String name) {
          return name.equals("alias.test") ? List.of(PEER) : List.of();
        }

        @Override
        public List<String> namesOf(InetAddress address) {
          return List.of("10-0-0-1.clients.test", "A.etcd.svc.test.");
        }
      };

  @ParameterizedTest
  @CsvSource({
    ",, true",
    "10.0.0.1,, true",
    "10.0.0.2,, false",
    "10.0.0.2, alias.test, true",
    ", other.test, false",
    ", a.etcd.svc.test, true",
    ", *.svc.test, true",
    ", *.vc.test, false"
  })
  void anAddressMatchesAsInEtcd(String addressOrNull, String nameOrNull, boolean matches) {
    var hosts =
        new CertifiedHosts(
            Stream.ofNullable(addressOrNull).toList(), Stream.ofNullable(nameOrNull).toList());
    assertEquals(matches, hosts.matchWithoutDns(PEER) || hosts.matchInDns(PEER, DNS));
  }
}
