package io.conclave.ctl.archive.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import javax.net.ssl.HttpsURLConnection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
final class AddressChoiceTest {
  @Test
  void afterAFailureTheRequestGoesToAnAddressThatAcceptsAndKeepsItsHost() throws IOException {
    InetAddress down = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
    InetAddress up = InetAddress.getByAddress(new byte[] {127, 0, 0, 3});
    HttpServer server = HttpServer.create(new InetSocketAddress(up, 0), 0);
    server.createContext(
        "/bucket",
        exchange -> {
          byte[] host = exchange.getRequestHeaders().getFirst("Host").getBytes(UTF_8);
          exchange.sendResponseHeaders(200, host.length);
          exchange.getResponseBody().write(host);
          exchange.close();
        });
    server.start();
    try {
      URI target = URI.create("http://127.0.0.2:" + server.getAddress().getPort() + "/bucket");
      var choice = new AddressChoice(target, HttpsURLConnection::getDefaultSSLSocketFactory);
      assertThrows(ConnectException.class, () -> choice.open(target).connect());
      choice.choose(new InetAddress[] {down, up}, 0);
      try (var body = choice.open(target).getInputStream()) {
        assertEquals(target.getAuthority(), new String(body.readAllBytes(), UTF_8));
      }
    } finally {
      server.stop(0);
    }
  }
}
