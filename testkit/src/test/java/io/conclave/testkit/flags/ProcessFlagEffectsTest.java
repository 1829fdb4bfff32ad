package io.conclave.testkit.flags;

import static io.conclave.testkit.flags.FlaggedMember.assertContains;
import static io.conclave.testkit.flags.FlaggedMember.await;
import static io.conclave.testkit.process.ProcessCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.conclave.json.JsonMappers;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Observes the flags of the log and of the proxy, which only a process of its own obeys. */
@Tag("campaign")
@Tag("portable")
@Timeout(600)
final class ProcessFlagEffectsTest {
  @TempDir private Path home;

  @Test
  void theLogIsFilteredAndRotated() throws Exception {
    Path logs = Files.createDirectory(home.resolve("logs"));
    Path file = Files.writeString(logs.resolve("etcd.log"), "old\n".repeat(1 << 18));
    try (var member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      member.start(
          List.of(
              "--log-outputs=" + file,
              "--logger=zap",
              "--log-level=warn",
              "--log-package-levels=raft=INFO",
              "--enable-log-rotation",
              "--log-rotation-config-json={\"maxsize\":1}",
              "--warning-unary-request-duration=1ms"));
      member.awaitReady();
      // The first request may be slow by any standard, so the test waits for a second line.
      await(
          "two slow requests",
          () -> {
            WireConnection.askForm(
                member.clientUrl().getPort(), "PUT", "/v2/keys/a", "value=" + "x".repeat(200_000));
            return Files.readAllLines(file).stream()
                    .filter(line -> line.contains("was slow"))
                    .count()
                >= 2;
          });
      member.terminate();
    }
    assertTrue(Files.size(file) < (1 << 20));
    try (Stream<Path> files = Files.list(logs)) {
      assertEquals(2, files.count());
    }
    Set<String> informing = new TreeSet<>();
    var json = JsonMappers.create();
    for (String text : Files.readAllLines(file)) {
      JsonNode line = json.readTree(text);
      if (line.required("level").asString().equals("info")) {
        informing.add(line.required("caller").asString());
      }
    }
    assertEquals(Set.of("raft"), informing);
  }

  @Test
  void debugLinesAppearInTheGivenFormat() throws Exception {
    try (var member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      member.start(List.of("--debug", "--log-format=console"));
      member.awaitReady();
      member.terminate();
      assertContains("\tdebug\t", member.log());
    }
  }

  /** The timeouts are longer than their defaults, so that a slow machine cannot fail the test. */
  @Test
  @Needs(Program.ANY_OPENSSL)
  void aProxyUsesTheGivenTimesAndCertificate() throws Exception {
    Certificates files = Certificates.generate(home.resolve("tls"));
    try (var secured = new CertificateRecorder(files);
        var neverReads = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        var peer = new FakePeer(secured.url());
        var proxy = MemberProcess.prepare(LaunchCommand.member(), "proxy", home)) {
      proxy.start(
          List.of(
              "--proxy=on",
              "--initial-cluster=a=" + peer.url(),
              "--proxy-dial-timeout=600000",
              "--proxy-refresh-interval=5",
              "--proxy-write-timeout=6000",
              "--peer-trusted-ca-file=" + files.file("ca.crt"),
              "--client-cert-file=" + files.file("me.crt"),
              "--client-key-file=" + files.file("me.key")));
      awaitEndpoint(proxy, peer.clientUrl);
      peer.delay = Duration.ZERO;
      ProcessCluster.ask(proxy, "/v2/keys/a");
      assertEquals("CN=me", secured.awaitSubject());

      peer.clientUrl = "http://127.0.0.1:" + neverReads.getLocalPort();
      awaitEndpoint(proxy, peer.clientUrl);
      long begun = System.nanoTime();
      WireRequest large = WireRequest.form("PUT", "/v2/keys/a", "value=" + "x".repeat(9 << 20));
      assertTrue(WireConnection.exchange(proxy.clientUrl(), large, PATIENCE).status() >= 500);
      assertTrue(System.nanoTime() - begun >= TimeUnit.SECONDS.toNanos(6));
      await("more refreshes than the default allows", () -> peer.requests.get() > 200);
    }
  }

  private static void awaitEndpoint(MemberProcess proxy, String url) throws Exception {
    await(
        url,
        () -> {
          proxy.requireAlive();
          return ProcessCluster.ask(proxy, "/v2/config/local/proxy").contains(url);
        });
  }

  /** Lists one member. At first it responds too late for the default dial timeout. */
  private static final class FakePeer implements AutoCloseable {
    final AtomicInteger requests = new AtomicInteger();
    volatile Duration delay = Duration.ofMillis(1500);
    volatile String clientUrl;
    private final HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    FakePeer(String firstClientUrl) throws IOException {
      clientUrl = firstClientUrl;
      server.createContext(
          "/",
          exchange -> {
            try (exchange) {
              requests.incrementAndGet();
              Thread.sleep(delay);
              byte[] members =
                  "[{\"id\":1,\"name\":\"a\",\"peerURLs\":[\"%s\"],\"clientURLs\":[\"%s\"]}]"
                      .formatted(url(), clientUrl)
                      .getBytes(UTF_8);
              exchange.getResponseHeaders().add("X-Etcd-Cluster-Id", "1");
              exchange.sendResponseHeaders(200, members.length);
              exchange.getResponseBody().write(members);
            } catch (InterruptedException stopped) {
              Thread.currentThread().interrupt();
            }
          });
      server.start();
    }

    String url() {
      return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    @Override
    public void close() {
      server.stop(0);
    }
  }
}
