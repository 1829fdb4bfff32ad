package io.conclave.node.peerport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.loopback.FreePort;
import io.conclave.member.peer.link.LinkState;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LinkProbeTest {
  private final PeerRoutes routes = new PeerRoutes();
  private final LinkState link = new LinkState();

  @Test
  void theAddressThatWorksIsChosenAndKept() throws IOException {
    InetAddress live = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    InetAddress dead = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
    var probe = new LinkProbe(routes, "", host -> new InetAddress[] {dead, live});
    try (var server = new ServerSocket(FreePort.take(), 50, live)) {
      String address = "peer:" + server.getLocalPort();
      assertEquals(List.of(), rounds(probe, address, false));
      assertEquals(List.of(address), rounds(probe, address, true));
      assertEquals(List.of(), rounds(probe, address, false));
      assertEquals(server.getLocalSocketAddress(), routes.to("peer", server.getLocalPort()));
      assertEquals("", link.error());
    }
  }

  @Test
  void aFailedLookupIsKeptAsTheError() {
    var probe =
        new LinkProbe(
            routes,
            "",
            host -> {
              throw new UnknownHostException(host);
            });
    assertEquals(List.of(), rounds(probe, "peer:2380", true));
    assertEquals("cannot resolve peer", link.error());
  }

  private List<String> rounds(LinkProbe probe, String address, boolean isInDoubt) {
    List<String> changed = new ArrayList<>();
    for (int round = 0; round < 6; round++) {
      changed.addAll(
          probe.round(List.of(new LinkProbe.Peer(new MemberId(2), address, isInDoubt, link))));
    }
    return changed;
  }
}
