package io.conclave.ctl.grpc;

import static io.conclave.ctl.CtlOutput.assertContains;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import io.conclave.ctl.CtlOutput;
import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads from a server whose JSON ends early. */
final class CutResponseTest {
  private HttpServer server;

  @AfterEach
  void stop() {
    server.stop(0);
  }

  /** Returns the URL of a server that announces {@code missing} bytes more than it sends. */
  private String serve(String body, int missing) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("X-Etcd-Cluster-Id", "1");
            String path = exchange.getRequestURI().getPath();
            if (!path.startsWith("/v2/keys") && !path.startsWith("/v3")) {
              byte[] version = "{\"etcdserver\":\"2.3.8\"}".getBytes(UTF_8);
              exchange.sendResponseHeaders(200, version.length);
              exchange.getResponseBody().write(version);
              return;
            }
            exchange.sendResponseHeaders(200, body.length() + missing);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.getResponseBody().flush();
          }
        });
    server.start();
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @ParameterizedTest
  @CsvSource({"0, Unexpected end-of-input", "9, the response ended early"})
  void aCallThroughTheGatewayFails(int missing, String cause) throws IOException {
    Address address = Address.parse(serve("{\"header\":{", missing), false);
    Duration timeout = Duration.ofMinutes(1);
    var settings =
        new ConnectionSettings(
            Optional.empty(),
            false,
            Optional.empty(),
            timeout,
            timeout,
            Duration.ZERO,
            Duration.ZERO,
            Optional.empty(),
            CallOptions.NONE);
    try (var channel = new GatewayChannel(address, settings)) {
      channel.begin(KvService.RANGE, List.of());
      channel.send(new RangeRequest(), true);
      assertContains(assertThrows(IOException.class, channel::receive).getMessage(), cause);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "{\"no, 0, Unexpected end-of-input",
    "{\"nodes\":[{\"key\":\"/a, 0, Unexpected end-of-input",
    "{\"nodes\":[{\"key\":\"/a, 9, the response ended early"
  })
  void aComparisonFails(String listing, int missing, String cause) throws IOException {
    String url = serve(listing, missing);
    assertContains(CtlOutput.run(1, "compare", url, url), "cannot read all keys: " + cause);
  }
}
