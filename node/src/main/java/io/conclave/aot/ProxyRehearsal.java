package io.conclave.aot;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.conclave.loopback.FreePort;
import io.conclave.node.Main;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The training run for the AOT cache with which the launcher starts proxies
 * (docs/adr/0005-aot-cache.md). It starts a proxy through the discovery fallback, and sends
 * requests through it to a stub member. The build runs it; only speed depends on it.
 */
final class ProxyRehearsal {
  private static final int ROUNDS = 200;
  private static final String BODY = "value=1";

  private ProxyRehearsal() {}

  /**
   * Runs the training.
   *
   * @param args the directory in which a temporary data directory is created and deleted again
   */
  public static void main(String[] args) {
    try {
      play(Path.of(args[0]));
    } catch (IOException | RuntimeException | LinkageError failure) {
      System.err.println("Proxies will start slowly, their rehearsal failed: " + failure);
    }
    System.exit(0); // The servers' threads would keep the build waiting.
  }

  private static void play(Path directory) throws IOException {
    InetAddress here = InetAddress.getLoopbackAddress();
    HttpServer member = HttpServer.create(new InetSocketAddress(here, 0), 0);
    String url = "http://127.0.0.1:" + member.getAddress().getPort();
    String members =
        "[{\"id\":1,\"peerURLs\":[\"%s\"],\"name\":\"a\",\"clientURLs\":[\"%s\"]}]"
            .formatted(url, url);
    String registered =
        """
        {"action":"get","node":{"key":"/full","value":"1","nodes":[
        {"key":"/full/1","value":"a=%s","modifiedIndex":1,"createdIndex":1}]}}\
        """
            .formatted(url);
    member.createContext("/", exchange -> respond(exchange, members));
    member.createContext("/full", exchange -> respond(exchange, registered));
    member.start();
    Path data = Files.createTempDirectory(directory, "rehearsal");
    int port = FreePort.take();
    Main.main(
        new String[] {
          "--proxy=on",
          "--log-package-levels=*=ERROR",
          "--data-dir=" + data,
          "--discovery=" + url + "/full",
          "--listen-client-urls=http://127.0.0.1:" + port
        });
    for (int round = 0; round < ROUNDS; round++) {
      send(port, "GET /v2/keys/a HTTP/1.0\r\n\r\n");
      send(port, "PUT /v2/keys/a HTTP/1.0\r\nContent-Length: 7\r\n\r\n" + BODY);
    }
    Files.deleteIfExists(data.resolve("proxy/cluster"));
    Files.delete(data.resolve("proxy"));
    Files.delete(data);
  }

  private static void respond(HttpExchange exchange, String text) throws IOException {
    exchange.getRequestBody().readAllBytes();
    byte[] response = text.getBytes(StandardCharsets.US_ASCII);
    exchange.getResponseHeaders().add("Content-Type", "application/json");
    exchange.getResponseHeaders().add("X-Etcd-Cluster-Id", "1");
    exchange.sendResponseHeaders(200, response.length);
    exchange.getResponseBody().write(response);
    exchange.close();
  }

  private static void send(int port, String request) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      InputStream response = socket.getInputStream();
      response.transferTo(OutputStream.nullOutputStream());
    }
  }
}
