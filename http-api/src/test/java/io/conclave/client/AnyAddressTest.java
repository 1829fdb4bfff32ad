package io.conclave.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
final class AnyAddressTest {
  private static InetAddress[] addresses() throws IOException {
    return new InetAddress[] {
      InetAddress.getByAddress(new byte[] {127, 0, 0, 2}),
      InetAddress.getByAddress(new byte[] {127, 0, 0, 3}),
      InetAddress.getByAddress(new byte[] {127, 0, 0, 4})
    };
  }

  @Test
  void anAddressThatDropsPacketsOrRefusesDoesNotHideTheNext() throws IOException {
    InetAddress[] all = addresses();
    try (var silent = new ServerSocket(0, 1, all[0]);
        var open = new ServerSocket(silent.getLocalPort(), 1, all[2]);
        // Linux drops further attempts once these have filled the backlog.
        var first = new Socket(all[0], silent.getLocalPort());
        var second = new Socket(all[0], first.getPort());
        Socket connected = AnyAddress.connect(new Socket(), all, second.getPort(), 0)) {
      assertEquals(open.getLocalSocketAddress(), connected.getRemoteSocketAddress());
    }
  }

  @Test
  void theFailureIsReportedIfNoAddressAccepts() throws IOException {
    try (var elsewhere = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThrows(
          ConnectException.class,
          () -> AnyAddress.connect(new Socket(), addresses(), elsewhere.getLocalPort(), 0));
    }
  }

  @Test
  void closingTheFirstSocketEndsTheWait() throws IOException {
    var closed = new Socket();
    closed.close();
    assertEquals(
        "Socket closed",
        assertThrows(SocketException.class, () -> AnyAddress.connect(closed, addresses(), 9, 0))
            .getMessage());
  }
}
