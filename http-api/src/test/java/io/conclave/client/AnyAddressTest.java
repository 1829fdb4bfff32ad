package io.conclave.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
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
  void theUnspecifiedAddressMeansLoopback() throws IOException {
    assertEquals("[/127.0.0.1]", Arrays.toString(AnyAddress.resolve("0.0.0.0")));
    assertEquals("[/0:0:0:0:0:0:0:1, /127.0.0.1]", Arrays.toString(AnyAddress.resolve("::")));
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
    InetAddress address = addresses()[0];
    InetAddress[] all = {address, address};
    var unconnected = new Socket();
    try (var silent = new ServerSocket(0, 1, address);
        var first = new Socket(address, silent.getLocalPort());
        var second = new Socket(address, first.getPort())) {
      var connecting =
          new FutureTask<>(() -> AnyAddress.connect(unconnected, all, second.getPort(), 0));
      Thread thread = Thread.ofPlatform().daemon().start(connecting);
      Deadline.after(Duration.ofMinutes(1))
          .await("the wait for an address", () -> thread.getState() == Thread.State.TIMED_WAITING);
      unconnected.close();
      var failure =
          assertThrows(ExecutionException.class, () -> connecting.get(1, TimeUnit.MINUTES));
      assertEquals(
          "Socket closed",
          assertInstanceOf(SocketException.class, failure.getCause()).getMessage());
    }
  }

  @Test
  void aSocketThatIsAlreadyClosedIsRefused() throws IOException {
    var closed = new Socket();
    closed.close();
    assertEquals(
        "Socket closed",
        assertThrows(SocketException.class, () -> AnyAddress.connect(closed, addresses(), 9, 0))
            .getMessage());
  }
}
