package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A proxy between v3 clients and two fake members, whose connections the tests control. */
@Tag("campaign")
@Tag("portable")
@Timeout(120)
final class ProxyV3Test {
  private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);
  private static final byte[] SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};
  private static final int CALL = 42;

  @TempDir private static Path home;
  private static final List<FakeMember> MEMBERS = new ArrayList<>();

  /** Connections on which a fake member has received a request or a gRPC call. */
  private static final BlockingQueue<Socket> REQUESTS = new LinkedBlockingQueue<>();

  private static HttpServer peer;
  private static MemberProcess proxy;

  @BeforeAll
  static void start() throws Exception {
    MEMBERS.addAll(List.of(new FakeMember(), new FakeMember()));
    peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    String peerUrl = "http://127.0.0.1:" + peer.getAddress().getPort();
    byte[] members =
        "[{\"id\":1,\"name\":\"a\",\"peerURLs\":[\"%s\"],\"clientURLs\":[\"%s\",\"%s\"]}]"
            .formatted(peerUrl, MEMBERS.get(0).url(), MEMBERS.get(1).url())
            .getBytes(US_ASCII);
    peer.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("X-Etcd-Cluster-Id", "1");
          exchange.sendResponseHeaders(200, members.length);
          exchange.getResponseBody().write(members);
          exchange.close();
        });
    peer.start();
    proxy = MemberProcess.prepare(LaunchCommand.member(), "proxy", home);
    proxy.start(
        List.of(
            "--proxy=on",
            "--proxy-refresh-interval=1000",
            "--proxy-dial-timeout=500",
            "--initial-cluster=a=" + peerUrl));
    while (!endpoints().contains("http://")) {
      proxy.requireAlive();
      Thread.sleep(50);
    }
  }

  @AfterAll
  static void stop() throws IOException {
    proxy.close();
    peer.stop(0);
    for (FakeMember member : MEMBERS) {
      member.close();
    }
  }

  @BeforeEach
  void thaw() {
    for (FakeMember member : MEMBERS) {
      member.frozen = false;
      member.health = Health.SOUND;
    }
    REQUESTS.clear();
  }

  @ParameterizedTest
  @CsvSource({
    "/v3/lock/lock, false",
    "/v3beta/election/campaign, false",
    "/v3alpha/election/observe, false",
    "/v3/election/observe, true",
    "/v2/members, false",
    "/v3/cluster/member/remove, false",
    "/v3/watch?x=1, true",
    "/v3/%77atch, false",
    "/v3/lease/keepalive, true"
  })
  void aClientThatClosesEndsItsCallAtTheMember(String path, boolean hasHead) throws Exception {
    Socket member;
    try (var client = WireConnection.open(proxy.clientUrl(), ProcessCluster.PATIENCE)) {
      client.send(WireRequest.form("POST", path, "{}"));
      member = REQUESTS.take();
      if (hasHead) {
        String head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
        member.getOutputStream().write(head.getBytes(US_ASCII));
        assertEquals(200, client.readHead().status());
      }
    }
    assertTrue(new String(member.getInputStream().readAllBytes(), US_ASCII).endsWith("{}"));
  }

  @Test
  void aChunkStaysWholeAndIsPassedOnBeforeItsEnd() throws Exception {
    try (var client = WireConnection.open(proxy.clientUrl(), ProcessCluster.PATIENCE)) {
      client.send(WireRequest.form("POST", "/v3/watch", "{}"));
      var member = REQUESTS.take().getOutputStream();
      member.write(
          "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n10001\r\na".getBytes(US_ASCII));
      client.readHead();
      assertEquals("a", client.readSome().orElseThrow().utf8());
      member.write(("b".repeat(0x10000) + "\r\n1\r\nc\r\n").getBytes(US_ASCII));
      assertEquals(0x10000, client.readChunk().length());
      assertEquals("c", client.readChunk());
    }
  }

  @Test
  void aClientThatOnlyStopsSendingGetsTheResponseToAWrite() throws Exception {
    try (var client = WireConnection.open(proxy.clientUrl(), ProcessCluster.PATIENCE)) {
      client.send(WireRequest.form("POST", "/v3/kv/put", "{}"));
      client.endOutput();
      String response = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
      REQUESTS.take().getOutputStream().write(response.getBytes(US_ASCII));
      assertEquals(200, client.readHead().status());
    }
  }

  @Test
  void aNewGrpcConnectionSkipsAFrozenMemberAndSendsItNoCall() throws Exception {
    FakeMember frozen = firstMember();
    frozen.frozen = true;
    try (Socket client = call()) {
      assertArrayEquals(SETTINGS, client.getInputStream().readNBytes(SETTINGS.length));
      assertTrue(REQUESTS.take().getLocalPort() != frozen.listener.getLocalPort());
      assertTrue(firstMember() != frozen);
      for (Socket skipped : frozen.ignored) {
        assertEquals(-1, skipped.getInputStream().read(), "more than the preface was sent");
      }
    }
  }

  @Test
  void anEstablishedGrpcConnectionEndsWhenItsMemberFreezes() throws Exception {
    try (Socket client = call()) {
      assertArrayEquals(SETTINGS, client.getInputStream().readNBytes(SETTINGS.length));
      int port = REQUESTS.take().getLocalPort();
      MEMBERS.forEach(member -> member.frozen = member.listener.getLocalPort() == port);
      assertEquals(-1, client.getInputStream().read());
      assertTrue(firstMember().listener.getLocalPort() != port);
    }
  }

  @ParameterizedTest
  @CsvSource({"CUT_OFF, SOUND", "FULL, SOUND", "CUT_OFF, FULL"})
  void aNewGrpcConnectionReachesTheHealthierMember(Health first, Health second) throws Exception {
    FakeMember failing = degrade(first, second);
    while (firstMember() == failing) {
      Thread.sleep(50);
    }
    try (Socket client = call()) {
      assertArrayEquals(SETTINGS, client.getInputStream().readNBytes(SETTINGS.length));
      assertTrue(REQUESTS.take().getLocalPort() != failing.listener.getLocalPort());
    }
  }

  @ParameterizedTest
  @CsvSource({"CUT_OFF", "FULL"})
  void theOrderStaysIfAllMembersFailAlike(Health health) throws Exception {
    FakeMember first = degrade(health, health);
    for (int checks = first.checks.get() + 5; first.checks.get() < checks; Thread.sleep(50)) {
      assertEquals(first, firstMember());
    }
  }

  /** Changes the first member last, so that the order cannot change meanwhile. */
  private static FakeMember degrade(Health ofFirst, Health ofSecond) {
    FakeMember first = firstMember();
    MEMBERS.get(1 - MEMBERS.indexOf(first)).health = ofSecond;
    first.health = ofFirst;
    return first;
  }

  @Test
  void aWebSocketUpgradeIsRefusedWithTheRemedy() throws Exception {
    var upgrade =
        List.of(new WireHeader("Connection", "Upgrade"), new WireHeader("Upgrade", "WebSocket"));
    var request = new WireRequest("GET", "/v3/watch", upgrade, Optional.empty());
    WireResponse response =
        WireConnection.exchange(proxy.clientUrl(), request, ProcessCluster.PATIENCE);
    assertEquals(501, response.head().status());
    assertTrue(response.body().utf8().contains("connect to a member"), response.body()::utf8);
  }

  private static Socket call() throws IOException {
    Socket client = new Socket(InetAddress.getLoopbackAddress(), proxy.clientUrl().getPort());
    client.setSoTimeout((int) ProcessCluster.PATIENCE.toMillis());
    client.getOutputStream().write(PREFACE);
    client.getOutputStream().write(CALL);
    return client;
  }

  private static String endpoints() {
    return ProcessCluster.ask(proxy, "/v2/config/local/proxy");
  }

  private static FakeMember firstMember() {
    String endpoints = endpoints();
    return MEMBERS.stream()
        .min(Comparator.comparing(member -> endpoints.indexOf(member.url() + '"')))
        .orElseThrow();
  }

  enum Health {
    SOUND,
    FULL,
    CUT_OFF
  }

  /**
   * Responds to checks of its health, and to the preface of HTTP/2 unless it is frozen. It leaves
   * the rest to the test.
   */
  private static final class FakeMember {
    final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    final List<Socket> ignored = new CopyOnWriteArrayList<>();
    final List<Socket> accepted = new CopyOnWriteArrayList<>();
    final AtomicInteger checks = new AtomicInteger();
    volatile boolean frozen;
    volatile Health health = Health.SOUND;

    FakeMember() throws IOException {
      Thread.startVirtualThread(this::accept);
    }

    String url() {
      return "http://127.0.0.1:" + listener.getLocalPort();
    }

    private void accept() {
      try {
        while (true) {
          Socket socket = listener.accept();
          accepted.add(socket);
          socket.setSoTimeout((int) ProcessCluster.PATIENCE.toMillis());
          Thread.startVirtualThread(() -> serve(socket));
        }
      } catch (IOException closed) {
        // The tests have ended.
      }
    }

    private void serve(Socket socket) {
      try {
        InputStream in = socket.getInputStream();
        byte[] start = in.readNBytes(PREFACE.length);
        if (new String(start, US_ASCII).startsWith("GET /health")) {
          reportHealth(socket, new String(start, US_ASCII).contains("?exclude=NO"));
          return;
        }
        if (frozen) {
          ignored.add(socket);
          return;
        }
        if (Arrays.equals(PREFACE, start)) {
          socket.getOutputStream().write(SETTINGS);
          if (in.read() != CALL) {
            return; // a probe
          }
        }
        REQUESTS.add(socket);
      } catch (IOException closed) {
        // The proxy has given up this connection.
      }
    }

    private void reportHealth(Socket socket, boolean ignoresSpace) throws IOException {
      checks.incrementAndGet();
      boolean passes = health == Health.SOUND || (health == Health.FULL && ignoresSpace);
      String head = "HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n".formatted(passes ? 200 : 503);
      try (socket) {
        socket.getOutputStream().write(head.getBytes(US_ASCII));
        socket.getInputStream().readAllBytes();
      }
    }

    void close() throws IOException {
      listener.close();
      for (Socket socket : accepted) {
        socket.close();
      }
    }
  }
}
