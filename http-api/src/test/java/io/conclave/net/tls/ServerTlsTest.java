package io.conclave.net.tls;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.ConfigFactory;
import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.NoResponse;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.loopback.FreePort;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.HttpServer;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.MemberUrl;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.waiting.Deadline;
import io.netty.handler.ssl.OpenSsl;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** HTTPS with client certificates, as our server speaks it with either engine. */
@Order(1)
@Tag("slow")
@Needs(Program.ANY_OPENSSL)
final class ServerTlsTest {
  private static final int PATIENCE_MILLIS = 60_000;

  /** A ClientHello's first bytes: a record of 512 bytes that begins a handshake. */
  private static final byte[] HELLO_BEGUN = {22, 3, 1, 2, 0, 1, 0, 1, (byte) 0xfc, 3, 3};

  /** The ClientHello of a client that supports at most TLS 1.1, with three of its cipher suites. */
  private static final byte[] TLS_1_1_HELLO =
      HexFormat.of()
          .parseHex(
              "1603010031" + "0100002d0302" + "19".repeat(32) + "00" + "0006c013c014002f" + "0100");

  private static final int PROTOCOL_VERSION_ALERT = 70;

  @TempDir private static Path directory;
  private static ActorTestKit kit;
  private static Certificates made;
  private static Certificates strangers;

  @BeforeAll
  static void start() throws Exception {
    kit = ActorTestKit.create("tls", ConfigFactory.load("test-server"));
    made = new Certificates(directory);
    made.make("--member", "m1", "--client", "alice", "--client", "carol");
    made.make("--revoke", "carol");
    strangers = new Certificates(directory.resolve("strangers").toAbsolutePath());
    Files.createDirectory(strangers.directory());
    strangers.make("--client", "mallory");
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
  }

  private static TlsFiles filesIn(Certificates of) {
    return new TlsFiles(
        of.file("m1.crt"),
        of.file("m1.key"),
        List.of(of.file("ca.crt")),
        List.of(of.file("revoked.crl")));
  }

  @Test
  @Tag("gate")
  void aClientKeepsFewOfItsSessions() throws Exception {
    SSLContext client = filesIn(made).read().context();
    try (Served served = Served.by(true)) {
      for (int i = 0; i < TlsMaterial.CLIENT_SESSIONS_MAX + 5; i++) {
        // A session is resumed only for the same name.
        var plain = new Socket(InetAddress.getLoopbackAddress(), served.port());
        try (var socket =
            (SSLSocket)
                client.getSocketFactory().createSocket(plain, "host" + i, served.port(), true)) {
          socket.startHandshake();
        }
      }
    }
    assertEquals(
        TlsMaterial.CLIENT_SESSIONS_MAX,
        Collections.list(client.getClientSessionContext().getIds()).size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"h2", "h2,http/1.1"})
  void anHttp2RequestHasANameOnlyIfHttp11WasOfferedToo(String offer) throws Exception {
    SSLContext alice =
        new TlsFiles(
                made.file("alice.crt"),
                made.file("alice.key"),
                List.of(made.file("ca.crt")),
                List.of())
            .read()
            .context();
    try (Served served = Served.by(true);
        var socket =
            (SSLSocket)
                alice
                    .getSocketFactory()
                    .createSocket(InetAddress.getLoopbackAddress(), served.port())) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(offer.split(","));
      socket.setSSLParameters(parameters);
      socket.setSoTimeout(PATIENCE_MILLIS);
      var out = socket.getOutputStream();
      out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      // Empty SETTINGS, and the HEADERS of GET https://a/ on stream 1.
      out.write(HexFormat.of().parseHex("000000040000000000" + "000006010500000001828784010161"));
      var in = new DataInputStream(socket.getInputStream());
      String name = "";
      for (boolean ended = false; !ended; ) {
        int lengthAndType = in.readInt();
        int flags = in.readByte();
        ended = in.readInt() == 1 && (flags & 1) != 0;
        byte[] payload = in.readNBytes(lengthAndType >>> 8);
        name += (byte) lengthAndType == 0 ? new String(payload, StandardCharsets.UTF_8) : "";
      }
      assertEquals(1, served.handled().get());
      assertEquals(offer.equals("h2") ? "" : "alice", name);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneAddressServesHttpAndHttps(boolean demandsCertificate) throws Exception {
    String urls = "http://127.0.0.1:%1$d,https://127.0.0.1:%1$d".formatted(FreePort.take());
    byte[] request = "GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    try (Served served = Served.at(urls, demandsCertificate, made);
        Socket plain = served.connect(request)) {
      assertEquals(
          "HTTP/1.1 200",
          new String(plain.getInputStream().readNBytes(12), StandardCharsets.US_ASCII));
      assertEquals(
          demandsCertificate ? "alice" : "", served.ask("127.0.0.1", made, "alice").body().utf8());
    }
  }

  /** Serves until it is closed. */
  private record Served(ServerTls tls, HttpServer http, int port, AtomicInteger handled)
      implements AutoCloseable {
    /** Also chooses the engine: the JDK's if certificates are demanded, else OpenSSL. */
    static Served by(boolean demandsCertificate) throws UnusableFile {
      return by(demandsCertificate, made);
    }

    static Served by(boolean demandsCertificate, Certificates own) throws UnusableFile {
      return at("https://0.0.0.0:0,http://127.0.0.1:0", demandsCertificate, own);
    }

    static Served at(String urls, boolean demandsCertificate, Certificates own)
        throws UnusableFile {
      ServerTls tls =
          ServerTls.open(
              filesIn(own), demandsCertificate, TlsPolicy.DEFAULT, ServerTls.Preferred.HTTP_2);
      AtomicInteger handled = new AtomicInteger();
      HttpServer http =
          HttpServer.start(
                  kit.system(),
                  HttpSettings.from(kit.system().settings().config()),
                  Stream.of(urls.split(",")).map(URI::create).toList(),
                  Optional.of(tls),
                  (request, target) -> {
                    handled.incrementAndGet();
                    return CompletableFuture.completedFuture(
                        HttpResponse.create().withEntity(ClientAddress.from(request).commonName()));
                  },
                  Optional.empty())
              .toCompletableFuture()
              .join();
      return new Served(tls, http, http.addresses().getFirst().getPort(), handled);
    }

    Response ask(String host, Certificates of, String name) throws UnusableFile, NoResponse {
      TlsFiles files =
          name.isEmpty()
              ? TlsFiles.of("", "", made.file("ca.crt"))
              : TlsFiles.of(of.file(name + ".crt"), of.file(name + ".key"), made.file("ca.crt"));
      return ask(host, files.read().context());
    }

    Response ask(String host, SSLContext tls) throws NoResponse {
      Duration patience = Duration.ofMillis(PATIENCE_MILLIS);
      var settings =
          new ClusterClient.Settings(patience, patience, 99, Optional.of(tls), Optional.empty());
      List<MemberUrl> url = MemberUrl.parseList("https://" + host + ":" + port);
      return new ClusterClient(url, settings).send(Request.get("/"));
    }

    String refused(Certificates of, String name) {
      return assertThrows(NoResponse.class, () -> ask("127.0.0.1", of, name)).getMessage();
    }

    Socket connect(byte[] first) throws IOException {
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setSoTimeout(PATIENCE_MILLIS);
      socket.getOutputStream().write(first);
      return socket;
    }

    @Override
    public void close() {
      http.stop().toCompletableFuture().join();
      tls.close();
    }
  }

  @Test
  @Tag("gate")
  void aCertificateThatOpenSslRefusesGetsInAfterManyHandshakesOfOthers() throws Exception {
    made.write("odd.ext", "keyUsage=keyEncipherment\n");
    made.openssl("req -new -key alice.key -subj /CN=odd -out odd.csr");
    made.openssl(
        "x509 -req -in odd.csr -CA ca.crt -CAkey ca.key -set_serial 77 -extfile odd.ext -out"
            + " odd.crt");
    SSLContext odd =
        TlsFiles.of(made.file("odd.crt"), made.file("alice.key"), made.file("ca.crt"))
            .read()
            .context();
    SSLSocketFactory alice = socketsOfAlice();
    try (Served served = Served.by(true)) {
      for (int i = 0; i < 250; i++) {
        try (var client =
            (SSLSocket) alice.createSocket(InetAddress.getLoopbackAddress(), served.port())) {
          client.setEnabledProtocols(new String[] {"TLSv1.2"}); // resumes without a key exchange
          client.setTcpNoDelay(true);
          client.setSoTimeout(PATIENCE_MILLIS);
          client.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
          String response =
              new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
          assertTrue(response.endsWith("alice"), response);
        }
      }
      assertEquals("odd", served.ask("127.0.0.1", odd).body().utf8());
      assertEquals(0, served.tls().refused());
    }
  }

  @Test
  @Tag("gate")
  void onlyWhoHasACertificateGetsIn() throws Exception {
    made.make("--client", "bob");
    try (Served served = Served.by(true)) {
      assertEquals("alice", served.ask("127.0.0.1", made, "alice").body().utf8());
      assertEquals("bob", served.ask("localhost", made, "bob").body().utf8());
      served.refused(made, "");
      served.refused(made, "carol");
      served.refused(strangers, "mallory");
      awaitRefused(served, 3);

      made.make("--revoke", "bob");
      Deadline.after(Duration.ofMillis(PATIENCE_MILLIS))
          .await("the new list to count", () -> !isIn(served, "bob"));
      assertEquals("alice", served.ask("127.0.0.1", made, "alice").body().utf8());
    }
  }

  /** A failed renewal of the server's certificate does not keep a revoked client admitted. */
  @Test
  void aRevocationCountsThoughTheServersKeyDoesNotFit() throws Exception {
    Certificates own = new Certificates(directory.resolve("renewed").toAbsolutePath());
    Files.createDirectory(own.directory());
    own.make("--member", "m1", "--client", "alice", "--client", "bob");
    own.make("--revoke", "bob");
    try (LiveTls<TlsMaterial> live = LiveTls.open(filesIn(own), Function.identity())) {
      TlsMaterial before = live.context();
      byte[] key = Files.readAllBytes(Path.of(own.file("m1.key")));
      byte[] revoked = Files.readAllBytes(Path.of(own.file("revoked.crl")));
      Files.copy(Path.of(own.file("alice.key")), Path.of(own.file("m1.key")), REPLACE_EXISTING);
      own.make("--revoke", "alice");
      live.checkFiles();
      assertEquals(before.chain(), live.context().chain());
      assertEquals(2, live.context().revoked().getFirst().getRevokedCertificates().size());

      Files.write(Path.of(own.file("m1.key")), key);
      Files.write(Path.of(own.file("revoked.crl")), revoked);
      live.checkFiles();
      assertEquals(before, live.context(), "what was there before counts again");
    }
  }

  @Test
  void aBrokenFileHoldsUpNoneOfTheOthers() throws Exception {
    Certificates own = new Certificates(directory.resolve("broken").toAbsolutePath());
    Files.createDirectory(own.directory());
    own.make("--member", "m1", "--client", "bob");
    try (LiveTls<TlsMaterial> live = LiveTls.open(filesIn(own), Function.identity())) {
      TlsMaterial before = live.context();
      own.write("revoked.crl", "<html>");
      own.make("--member", "m1");
      live.checkFiles();
      assertNotEquals(before.chain(), live.context().chain());
      assertEquals(before.revoked(), live.context().revoked());

      Files.delete(Path.of(own.file("m1.key")));
      own.make("--revoke", "bob");
      live.checkFiles();
      assertEquals(1, live.context().revoked().getFirst().getRevokedCertificates().size());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"genpkey -algorithm ed25519", "ecparam -name secp521r1 -genkey -noout"})
  @Tag("gate")
  void unusualKeysGetIn(String newKey) throws Exception {
    Certificates own = new Certificates(Files.createTempDirectory(directory, "unusual"));
    own.make("--client", "somebody");
    own.write("extensions", "subjectAltName=IP:127.0.0.1");
    for (String name : List.of("m1", "alice")) {
      own.openssl(newKey + " -out " + name + ".key");
      own.openssl("req -new -key %s.key -subj /CN=%s -out request".formatted(name, name));
      own.openssl(
          "x509 -req -in request -CA ca.crt -CAkey ca.key -set_serial 7 -extfile extensions -out "
              + name
              + ".crt");
    }
    var alice = TlsFiles.of(own.file("alice.crt"), own.file("alice.key"), own.file("ca.crt"));
    try (Served served = Served.by(true, own)) {
      assertEquals("alice", served.ask("127.0.0.1", alice.read().context()).body().utf8());
    }
  }

  @Test
  void aReloadedListClosesOnlyTheConnectionsThatItRevokes() throws Exception {
    Certificates own = new Certificates(Files.createTempDirectory(directory, "revoking"));
    own.make("--member", "m1", "--client", "alice", "--client", "bob");
    SSLSocketFactory bobs = socketsOf(own, "bob");
    try (Served served = Served.by(true, own);
        Socket alice = socketsOf(own, "alice").createSocket("127.0.0.1", served.port());
        Socket bob = bobs.createSocket("127.0.0.1", served.port())) {
      assertTrue(isServed(alice));
      own.make("--revoke", "bob");
      String list = own.text("revoked.crl");
      own.write("revoked.crl", list.substring(0, list.length() / 2));
      served.tls().checkFiles();
      assertTrue(isServed(bob));

      own.write("revoked.crl", list);
      served.tls().checkFiles();
      assertEquals(-1, bob.getInputStream().read());
      assertTrue(isServed(alice));
      try (Socket resumed = bobs.createSocket("127.0.0.1", served.port())) {
        assertFalse(isServed(resumed));
      }
    }
  }

  private static SSLSocketFactory socketsOf(Certificates of, String name) throws UnusableFile {
    return TlsFiles.of(of.file(name + ".crt"), of.file(name + ".key"), of.file("ca.crt"))
        .read()
        .context()
        .getSocketFactory();
  }

  /** Sends a request, and reads the whole response, which has no body. */
  private static boolean isServed(Socket socket) throws IOException {
    socket.setSoTimeout(PATIENCE_MILLIS);
    var head = new StringBuilder();
    try {
      socket
          .getOutputStream()
          .write("HEAD / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      var in = new DataInputStream(socket.getInputStream());
      while (!head.toString().endsWith("\r\n\r\n")) {
        head.append((char) in.readByte());
      }
      return true;
    } catch (IOException closed) {
      return false;
    }
  }

  @Test
  void aRefusedClientFindsItsRemedy() {
    var refusal = new SSLException("(certificate_required) Empty client certificate chain");
    assertTrue(HandshakeFailure.reason(refusal).contains("--conventions etcd2"));
  }

  @Test
  void aRevokedAuthorityIsNotBelieved() throws Exception {
    List<String> revoked = List.of(made.file("revoked.crl"));
    var both = new TlsFiles("", "", List.of(made.file("ca.crt"), made.file("carol.crt")), revoked);
    assertEquals(1, both.read().trust(AllowedNames.ANY).getAcceptedIssuers().length);
    var one = new TlsFiles("", "", List.of(made.file("carol.crt")), revoked).read();
    X509Certificate[] chain = one.authorities().toArray(X509Certificate[]::new);
    assertThrows(
        CertificateException.class,
        () -> one.trust(AllowedNames.ANY).checkClientTrusted(chain, "RSA"));
  }

  @Test
  void openSslIsThereOnTheMachinesThatWeBuildFor() {
    assertTrue(OpenSsl.isAvailable(), () -> String.valueOf(OpenSsl.unavailabilityCause()));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
  void aServerForAnotherHostIsNotBelieved() throws Exception {
    try (Served served = Served.by(true)) {
      var failure = assertThrows(NoResponse.class, () -> served.ask("127.1.1.1", made, "alice"));
      assertTrue(failure.getMessage().contains("127.1.1.1"), failure::getMessage);
    }
  }

  private static SSLSocketFactory socketsOfAlice() throws UnusableFile {
    return socketsOf(made, "alice");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("gate")
  void onlyWhatIsSafeIsSpoken(boolean demandsCertificate) throws Exception {
    SSLSocketFactory tls = socketsOfAlice();
    try (Served served = Served.by(demandsCertificate);
        var client = (SSLSocket) tls.createSocket(InetAddress.getLoopbackAddress(), served.port());
        var weak = (SSLSocket) tls.createSocket(InetAddress.getLoopbackAddress(), served.port());
        Socket old = served.connect(TLS_1_1_HELLO)) {
      SSLParameters offer = client.getSSLParameters();
      offer.setApplicationProtocols(new String[] {"h2", "http/1.1"});
      client.setSSLParameters(offer);
      client.startHandshake();
      assertEquals("h2", client.getApplicationProtocol());

      weak.setEnabledProtocols(new String[] {"TLSv1.2"});
      weak.setEnabledCipherSuites(new String[] {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA"});
      assertThrows(SSLException.class, weak::startHandshake);

      byte[] alert = old.getInputStream().readNBytes(7);
      assertEquals(PROTOCOL_VERSION_ALERT, alert[6], () -> Arrays.toString(alert));
      assertEquals(-1, old.getInputStream().read());
      assertEquals(0, served.handled().get());
    }
  }

  @Test
  @Tag("gate")
  void aRefusedClientCanSendItsRequestAndReadTheAlertButCannotStay() throws Exception {
    SSLSocketFactory anonymous =
        TlsFiles.of("", "", made.file("ca.crt")).read().context().getSocketFactory();
    try (Served served = Served.by(true);
        Socket socket = served.connect(new byte[0]);
        var client =
            (SSLSocket) anonymous.createSocket(socket, "127.0.0.1", served.port(), false)) {
      client.startHandshake();
      awaitRefused(served, 1);
      for (byte next : "GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII)) {
        client.getOutputStream().write(next);
        Thread.sleep(1); // A reset would fail the next write.
      }
      String reason =
          assertThrows(SSLException.class, () -> client.getInputStream().read()).getMessage();
      assertTrue(reason.contains("Received fatal alert"), reason);
      assertThrows(
          IOException.class,
          () -> {
            for (int i = 0; i < PATIENCE_MILLIS / 10; i++) {
              socket.getOutputStream().write(0);
              Thread.sleep(10);
            }
          });
      assertEquals(0, served.handled().get());
    }
  }

  /**
   * TLS 1.2 lets a client renegotiate within a connection, which costs the server more than the
   * client.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSecondHandshakeEndsTheConnection(boolean demandsCertificate) throws Exception {
    SSLSocketFactory tls = socketsOfAlice();
    try (Served served = Served.by(demandsCertificate);
        var client =
            (SSLSocket) tls.createSocket(InetAddress.getLoopbackAddress(), served.port())) {
      client.setSoTimeout(PATIENCE_MILLIS);
      client.setEnabledProtocols(new String[] {"TLSv1.2"});
      client.startHandshake();
      assertThrows(
          SSLException.class,
          () -> {
            client.startHandshake();
            client.getInputStream().read();
          });
      assertEquals(
          demandsCertificate ? "alice" : "", served.ask("127.0.0.1", made, "alice").body().utf8());
    }
  }

  /** The request and its end come while the last step of the handshake waits for its turn. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aClientMayCloseItsSideBehindItsFirstRequest(boolean demandsCertificate) throws Exception {
    SSLSocketFactory tls = socketsOfAlice();
    try (Served served = Served.by(demandsCertificate)) {
      for (int i = 0; i < 20; i++) {
        try (Socket below = served.connect(new byte[0]);
            Socket client = tls.createSocket(below, "localhost", served.port(), false)) {
          client.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
          below.shutdownOutput();
          String status =
              new String(client.getInputStream().readNBytes(12), StandardCharsets.UTF_8);
          assertEquals("HTTP/1.1 200", status);
        }
      }
    }
  }

  @Test
  void plainHttpIsToldSo() throws Exception {
    try (Served served = Served.by(true);
        Socket plain = served.connect("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8))) {
      String answer = new String(plain.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertTrue(answer.startsWith("HTTP/1.1 400 "), answer);
      assertTrue(answer.contains("https://"), answer);
      int port = served.http().addresses().getLast().getPort();
      URI url = URI.create("http://127.0.0.1:" + port);
      var beside = (HttpURLConnection) url.toURL().openConnection();
      assertEquals(200, beside.getResponseCode(), "http and https URLs stand side by side");
    }
  }

  @Test
  void theLogTellsWhyAndFromWhereOnceAMinute() throws Exception {
    try (CapturedLog told = CapturedLog.by(ServerTls.class);
        Served served = Served.by(true)) {
      List<String> clients = new ArrayList<>();
      for (int count = 1; count <= 3; count++) {
        try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), served.port())) {
          clients.add("127.0.0.1:" + plain.getLocalPort());
          plain.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
          plain.getInputStream().readAllBytes();
          awaitRefused(served, count);
        }
        told.await(clients.getFirst(), "the client does not use TLS");
      }
      // Other tests refuse connections, too.
      List<ILoggingEvent> own =
          List.copyOf(told.lines().list).stream()
              .filter(
                  line -> clients.stream().anyMatch(line.getKeyValuePairs().toString()::contains))
              .toList();
      assertEquals(1, own.size(), () -> "lines: " + told.all());
      assertNull(own.getFirst().getThrowableProxy());
    }
  }

  @Test
  void theLogTellsOfAnEndThatIsNearAndOfNewFilesThatAreUnusable() throws Exception {
    Certificates own = new Certificates(directory.resolve("ending").toAbsolutePath());
    Files.createDirectory(own.directory());
    own.make("--days", "20", "--member", "m1", "--client", "alice");
    try (CapturedLog told = CapturedLog.by(LiveTls.class);
        LiveTls<TlsMaterial> live = LiveTls.open(filesIn(own), Function.identity())) {
      told.await("ending", "expires soon");
      Files.copy(Path.of(own.file("alice.key")), Path.of(own.file("m1.key")), REPLACE_EXISTING);
      live.checkFiles();
      live.checkFiles();
      told.await("m1.key", "the old ones stay");
    }
  }

  /** Captures the log lines of a class until it is closed. */
  private record CapturedLog(Logger log, ListAppender<ILoggingEvent> lines)
      implements AutoCloseable {
    static CapturedLog by(Class<?> type) {
      CapturedLog told =
          new CapturedLog((Logger) LoggerFactory.getLogger(type), new ListAppender<>());
      told.lines().start();
      told.log().addAppender(told.lines());
      return told;
    }

    /** Waits for a line that contains both texts. */
    void await(String one, String other) {
      Deadline.after(Duration.ofMillis(PATIENCE_MILLIS))
          .await(
              () -> one + " in " + all(),
              () -> all().stream().anyMatch(line -> line.contains(one) && line.contains(other)));
    }

    private List<String> all() {
      return List.copyOf(lines.list).stream()
          .map(line -> line.getFormattedMessage() + " " + line.getKeyValuePairs())
          .toList();
    }

    @Override
    public void close() {
      log.detachAppender(lines);
    }
  }

  /** As Kubernetes replaces mounted secrets: by one link above all of them. */
  @Test
  void aLinkThatIsSwappedBringsTheNewCertificate() throws Exception {
    Path mounted = Files.createDirectory(directory.resolve("mounted").toAbsolutePath());
    Path link = mounted.resolve("..data");
    for (String version : List.of("one", "two")) {
      Certificates secret = new Certificates(Files.createDirectory(mounted.resolve(version)));
      secret.make("--member", "m1");
    }
    Files.createSymbolicLink(link, Path.of("one"));
    Certificates through = new Certificates(link);
    try (LiveTls<TlsMaterial> live = LiveTls.open(filesIn(through), Function.identity())) {
      X509Certificate before = live.context().chain().getFirst();
      Path next = Files.createSymbolicLink(mounted.resolve("next"), Path.of("two"));
      Files.move(next, link, ATOMIC_MOVE);
      live.checkFiles();
      assertNotEquals(before, live.context().chain().getFirst());
      assertTrue(live.secondsLeft() > 86_400 && live.secondsLeft() <= 366 * 86_400);
    }
  }

  /** Garbage, and handshakes that never end, beside a client that is served. */
  @Execution(ExecutionMode.CONCURRENT)
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("gate")
  void brokenHandshakesDisturbNobodyAndEnd(boolean demandsCertificate) throws Exception {
    Random random = new Random(19);
    List<Socket> halfOpen = new ArrayList<>();
    try (Served served = Served.by(demandsCertificate)) {
      for (int i = 0; i < 300; i++) {
        halfOpen.add(served.connect(HELLO_BEGUN));
        byte[] garbage = new byte[1 + random.nextInt(600)];
        random.nextBytes(garbage);
        System.arraycopy(HELLO_BEGUN, 0, garbage, 0, Math.min(garbage.length, i % 12));
        garbage[0] = HELLO_BEGUN[0];
        try (Socket broken = served.connect(garbage)) {
          broken.shutdownOutput();
        }
      }
      assertEquals(
          demandsCertificate ? "alice" : "", served.ask("127.0.0.1", made, "alice").body().utf8());
      for (Socket one : halfOpen) {
        assertEnds(one);
      }
      awaitRefused(served, 600);
      assertEquals(
          demandsCertificate ? "alice" : "", served.ask("127.0.0.1", made, "alice").body().utf8());
      System.out.println("refused " + served.tls().refused() + " broken handshakes");
    }
  }

  /**
   * All certificates claim to be alice's, and are sent regardless of the CAs that the server names.
   */
  @Test
  @Tag("gate")
  void noOddCertificateGetsIn() throws Exception {
    Map<String, OddCertificates.ClientCertificate> odd = OddCertificates.of(made);
    try (Served served = Served.by(true)) {
      for (var one : odd.entrySet()) {
        SSLContext tls = one.getValue().context(made.file("ca.crt"));
        assertThrows(NoResponse.class, () -> served.ask("127.0.0.1", tls), one.getKey());
        assertEquals("alice", served.ask("127.0.0.1", made, "alice").body().utf8());
      }
      awaitRefused(served, odd.size());
      System.out.println("refused " + odd.keySet());
    }
  }

  /** A client shows its certificate only once, and then goes on with the session. */
  @Test
  @Tag("gate")
  void aSessionEndsWithItsCertificate() throws Exception {
    try (Served served = Served.by(true)) {
      Instant end;
      SSLContext tls;
      int seconds = 2;
      do { // longer if the machine stood still meanwhile
        end = Instant.now().plusSeconds(seconds);
        tls = OddCertificates.until(end, made).context(made.file("ca.crt"));
        seconds *= 2;
      } while (!isIn(served, tls));
      while (Instant.now().isBefore(end)) {
        LockSupport.parkNanos(1_000_000);
      }
      int handled = served.handled().get();
      assertFalse(isIn(served, tls));
      assertEquals(
          handled, served.handled().get(), "it was carried out, and only the answer kept back");
    }
  }

  private static boolean isIn(Served served, SSLContext tls) {
    try {
      served.ask("127.0.0.1", tls);
      return true;
    } catch (NoResponse refused) {
      return false;
    }
  }

  private static boolean isIn(Served served, String name) throws UnusableFile {
    try {
      served.ask("127.0.0.1", made, name);
      return true;
    } catch (NoResponse refused) {
      return false;
    }
  }

  private static void assertEnds(Socket socket) throws IOException {
    try (socket) {
      while (socket.getInputStream().read() >= 0) {
        // An alert may come first.
      }
    } catch (SocketException reset) {
      // A reset also ends the connection.
    }
  }

  private static void awaitRefused(Served served, long count) {
    Deadline.after(Duration.ofMillis(PATIENCE_MILLIS))
        .await(
            () -> "more refusals than " + served.tls().refused(),
            () -> served.tls().refused() >= count);
  }
}
