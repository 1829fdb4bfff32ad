package io.conclave.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Credentials;
import io.conclave.client.ClusterClient.NoResponse;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Settings;
import io.conclave.loopback.FreePort;
import io.conclave.net.http.MemberUrl;
import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the client against servers that send scripted responses. */
final class ClusterClientTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Settings SETTINGS = Settings.plain(PATIENCE, 100);
  private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

  /** First lines and headers of the requests that came. */
  private final BlockingQueue<String> heads = new LinkedBlockingQueue<>();

  private final List<ServerSocket> servers = new ArrayList<>();

  @AfterEach
  void close() throws IOException {
    for (ServerSocket server : servers) {
      server.close();
    }
  }

  @Test
  void theTargetTravelsAsItIs() throws Exception {
    assertEquals("ok", ask(serve(OK), Request.get("//v2/keys/a%2Fb/../c?q=%20")).body().utf8());
    assertTrue(heads.take().startsWith("GET //v2/keys/a%2Fb/../c?q=%20 HTTP/1.1\r\n"));
    assertThrows(IllegalArgumentException.class, () -> Request.get("/a b"));
    assertThrows(
        IllegalArgumentException.class,
        () -> new Request("GET", "/", Map.of("A", "b\r\nC: d"), Bytes.EMPTY));
  }

  @Test
  void aMisdirectedRequestFailsWithTheMessageOfTheServer() throws Exception {
    MemberUrl url =
        serve("HTTP/1.1 421 No\r\nContent-Length: 23\r\n\r\n{\"message\":\"only\ngRPC\"}");
    var failure = assertThrows(ClusterClient.NoResponse.class, () -> ask(url, Request.get("/")));
    assertTrue(failure.getMessage().endsWith("status 421, only gRPC"), failure.getMessage());
  }

  @Test
  void credentialsHeadersAndBodyAreSent() throws Exception {
    var settings =
        new Settings(
            PATIENCE, PATIENCE, 100, Optional.empty(), Optional.of(new Credentials("root", "ä")));
    var put = new Request("PUT", "/a", Map.of("Content-Type", "text/plain"), Bytes.utf8("x=1"));
    new ClusterClient(List.of(serve(OK)), settings).send(put);
    String head = heads.take();
    assertTrue(head.contains("\r\nAuthorization: Basic cm9vdDrDpA==\r\n"), head);
    assertTrue(head.contains("\r\nContent-Type: text/plain\r\nContent-Length: 3\r\n"), head);
    assertEquals("root", settings.credentials().get().toString());
  }

  @Test
  void aProxyGetsTheWholeUrlAndItsOwnCredentials() throws Exception {
    MemberUrl behind = MemberUrl.parseList("http://behind.example:2379").getFirst();
    var proxy = new HttpProxy(serve(OK), Optional.of(new Credentials("root", "ä")));
    var client = new ClusterClient(List.of(behind), SETTINGS, Optional.of(proxy));
    assertEquals("ok", client.send(Request.get("/a")).body().utf8());
    String head = heads.take();
    assertTrue(head.startsWith("GET http://behind.example:2379/a HTTP/1.1\r\n"), head);
    assertTrue(head.contains("\r\nHost: behind.example:2379\r\n"), head);
    assertTrue(head.contains("\r\nProxy-Authorization: Basic cm9vdDrDpA==\r\n"), head);
  }

  @Test
  void aProxyOnlyConnectsToWhatHasTls() throws Exception {
    MemberUrl behind = MemberUrl.parseList("https://behind.example:443").getFirst();
    var proxy = new HttpProxy(serve("HTTP/1.1 403 No\r\n\r\n"), Optional.empty());
    var client = new ClusterClient(List.of(behind), SETTINGS, Optional.of(proxy));
    String problem =
        assertThrows(NoResponse.class, () -> client.send(Request.get("/a"))).getMessage();
    assertTrue(problem.contains("does not connect to behind.example:443: status 403"), problem);
    assertTrue(heads.take().startsWith("CONNECT behind.example:443 HTTP/1.1\r\n"));
  }

  @Test
  void anAnswerIsWhatCame() throws Exception {
    var moved =
        ask(
            serve("HTTP/1.1 307 \r\nlocation: http://b:1/\r\nX-A: 1\r\nx-a: 2\r\n\r\ntext"),
            Request.get("/"));
    assertEquals(307, moved.status());
    assertEquals(Map.of("location", "http://b:1/", "x-a", "1, 2"), moved.headers());
    assertEquals("text", moved.body().utf8());
    String early = "HTTP/1.1 100 Continue\r\n\r\n";
    assertEquals("ok", ask(serve(early + OK), Request.get("/")).body().utf8());
    assertEquals(0, ask(serve(OK), head()).body().length());
  }

  @Test
  void chunksAreJoined() throws Exception {
    String chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    String body = "3;x=y\r\nabc\r\nA\r\n0123456789\r\n0\r\nTrailer: 1\r\n\r\n";
    assertEquals("abc0123456789", ask(serve(chunked + body), Request.get("/")).body().utf8());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "hello\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nab",
        "HTTP/1.1 200 OK\r\nContent-Length: -5\r\n\r\nab",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nab",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\nab",
        "HTTP/1.1 200 OK\r\nno header\r\n\r\n",
      })
  void whatIsNoWholeAnswerIsNone(String said) throws Exception {
    MemberUrl endpoint = serve(said);
    var refused = assertThrows(NoResponse.class, () -> ask(endpoint, Request.get("/")));
    assertTrue(refused.getMessage().startsWith(endpoint + ": the response "), refused.getMessage());
  }

  @Test
  void longAnswersAndEndlessHeadsAreRefused() throws Exception {
    String body = "HTTP/1.1 200 OK\r\n\r\n" + "x".repeat(101);
    var refused = assertThrows(NoResponse.class, () -> ask(serve(body), Request.get("/")));
    assertTrue(refused.getMessage().endsWith("the response is longer than 100 bytes"));
    String head = "HTTP/1.1 200 OK\r\n" + "a: b\r\n".repeat(20_000);
    refused = assertThrows(NoResponse.class, () -> ask(serve(head), Request.get("/")));
    assertTrue(refused.getMessage().endsWith("the response headers are too long"));
  }

  @Test
  void theNextEndpointIsAskedAndKept() throws Exception {
    MemberUrl gone = nobody();
    MemberUrl broken = serve("");
    MemberUrl good = serve(OK);
    var client = new ClusterClient(List.of(gone, broken, good), SETTINGS);
    assertEquals(good, client.send(Request.get("/1")).endpoint());
    assertEquals(good, client.send(Request.get("/2")).endpoint());
    assertEquals(3, heads.size(), "the second request went to one endpoint only");
  }

  @Test
  void whatMayHaveBeenDoneIsNotSentAgain() throws Exception {
    MemberUrl gone = nobody();
    var client = new ClusterClient(List.of(gone, serve(""), serve(OK)), SETTINGS);
    var post = new Request("POST", "/v2/keys/queue", Map.of(), Bytes.utf8("value=1"));
    var unknown = assertThrows(NoResponse.class, () -> client.send(post));
    assertTrue(unknown.maybeDone());
    assertEquals(1, heads.size());
    var refused = assertThrows(NoResponse.class, () -> ask(gone, post));
    assertFalse(refused.maybeDone());
    assertTrue(refused.getMessage().startsWith(gone + ": Connection refused"), refused::getMessage);
  }

  @Test
  void aSilentEndpointIsGivenUp() throws Exception {
    ServerSocket silent = keep(ServerSocketFactory.getDefault());
    var settings =
        new Settings(PATIENCE, Duration.ofMillis(1), 9, Optional.empty(), Optional.empty());
    var client = new ClusterClient(List.of(url("http", silent)), settings);
    var refused = assertThrows(NoResponse.class, () -> client.send(Request.get("/")));
    assertTrue(refused.getMessage().endsWith(": the request timed out"), refused.getMessage());
  }

  /** Each byte arrives in time, but the response or the TLS record never ends. */
  @ParameterizedTest
  @CsvSource({
    "http,  'HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n'",
    "https, '\u0016\u0003\u0003@ '"
  })
  void anEndpointThatDripsIsGivenUp(String scheme, String begin) throws Exception {
    ServerSocket dripping = keep(ServerSocketFactory.getDefault());
    Thread.ofVirtual()
        .start(() -> {
          try (Socket client = dripping.accept()) {
            client.getOutputStream().write(begin.getBytes(ISO_8859_1));
            while (true) {
              client.getOutputStream().write(' ');
              Thread.sleep(1);
            }
          } catch (IOException | InterruptedException gone) {
            // As it should be.
          }
        });
    var settings = new Settings(PATIENCE, PATIENCE, 1 << 20, Optional.empty(), Optional.empty());
    var client = new ClusterClient(List.of(url(scheme, dripping)), settings);
    Duration whole = Duration.ofMillis(200);
    var refused = assertThrows(NoResponse.class, () -> client.send(Request.get("/"), whole));
    assertTrue(refused.getMessage().endsWith(": the request timed out"), refused.getMessage());
  }

  @Test
  void aStreamGoesOnAfterASilence() throws Exception {
    ServerSocket server = keep(ServerSocketFactory.getDefault());
    CountDownLatch next = new CountDownLatch(1);
    Thread.ofVirtual()
        .start(() -> {
          try (Socket watch = server.accept()) {
            readHead(watch);
            String head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n";
            watch.getOutputStream().write(head.getBytes(ISO_8859_1));
            next.await();
            watch.getOutputStream().write("3\r\ntwo\r\n".getBytes(ISO_8859_1));
            watch.getInputStream().read();
          } catch (IOException | InterruptedException gone) {
            // The test's assertions report the failure.
          }
        });
    var client = new ClusterClient(List.of(url("http", server)), SETTINGS);
    Duration silence = Duration.ofMillis(100);
    try (Exchange watch = client.open(Request.get("/v2/keys/?wait=true&stream=true"), silence)) {
      assertEquals("one", new String(watch.body().readNBytes(3), ISO_8859_1));
      assertThrows(SocketTimeoutException.class, () -> watch.body().read());
      assertThrows(SocketTimeoutException.class, () -> watch.body().read());
      next.countDown();
      watch.startStreaming(PATIENCE);
      assertEquals("two", new String(watch.body().readNBytes(3), ISO_8859_1));
    }
  }

  @Test
  void aStreamGivesWhatThereIsAndEndsWhenItIsClosed() throws Exception {
    ServerSocket server = keep(ServerSocketFactory.getDefault());
    Thread.ofVirtual()
        .start(() -> {
          for (int client = 0; client < 2; client++) {
            try (Socket watch = server.accept()) {
              readHead(watch);
              String head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n";
              watch.getOutputStream().write(head.getBytes(ISO_8859_1));
              watch.getInputStream().read(); // until the client ends it
              heads.add("ended");
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        });
    var client = new ClusterClient(List.of(url("http", server)), SETTINGS);
    try (Exchange watch = client.open(Request.get("/v2/keys/?wait=true&stream=true"))) {
      assertEquals(200, watch.status());
      assertEquals("one", new String(watch.body().readNBytes(3), ISO_8859_1));
    }
    heads.take();
    assertEquals("ended", heads.take());
    Duration silence = Duration.ofMillis(1);
    try (Exchange watch = client.open(Request.get("/v2/keys/?wait=true&stream=true"), silence)) {
      assertThrows(SocketTimeoutException.class, () -> watch.body().readNBytes(4));
    }
    heads.take();
    assertEquals("ended", heads.take());
  }

  @Test
  @Tag("gate")
  void httpsTakesTheContextGivenAndChecksTheName(@TempDir Path directory) throws Exception {
    SSLContext context = selfSigned(directory.resolve("store"));
    var settings = new Settings(PATIENCE, PATIENCE, 9, Optional.of(context), Optional.empty());
    ServerSocket server = keep(context.getServerSocketFactory());
    answer(server, OK);
    MemberUrl url = url("https", server);
    assertEquals(
        "ok", new ClusterClient(List.of(url), settings).send(Request.get("/")).body().utf8());
    var refused = assertThrows(NoResponse.class, () -> ask(url, Request.get("/")));
    assertTrue(refused.getMessage().startsWith(url + ": "), refused.getMessage());
    var otherName = new MemberUrl("https", "localhost", url.port());
    var client = new ClusterClient(List.of(otherName), settings);
    assertThrows(NoResponse.class, () -> client.send(Request.get("/")));
  }

  private static Request head() {
    return new Request("HEAD", "/", Map.of(), Bytes.EMPTY);
  }

  private static ClusterClient.Response ask(MemberUrl endpoint, Request request) throws NoResponse {
    return new ClusterClient(List.of(endpoint), SETTINGS).send(request);
  }

  private MemberUrl serve(String answer) throws IOException {
    ServerSocket server = keep(ServerSocketFactory.getDefault());
    answer(server, answer);
    return url("http", server);
  }

  /**
   * Returns a URL that refuses connections. A closed socket's port would not do: it may be reused.
   */
  private static MemberUrl nobody() {
    return new MemberUrl("http", "127.0.0.1", Integer.toString(FreePort.take()));
  }

  private ServerSocket keep(ServerSocketFactory sockets) throws IOException {
    ServerSocket server = sockets.createServerSocket(0, 9, InetAddress.getByName("127.0.0.1"));
    servers.add(server);
    return server;
  }

  private static MemberUrl url(String scheme, ServerSocket server) {
    return new MemberUrl(scheme, "127.0.0.1", Integer.toString(server.getLocalPort()));
  }

  /** Sends the same response on every connection, until the server is closed. */
  private void answer(ServerSocket server, String text) {
    Thread.ofVirtual()
        .start(() -> {
          while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
              readHead(socket);
              socket.getOutputStream().write(text.getBytes(ISO_8859_1));
            } catch (IOException ended) {
              // By the client, or by the test.
            }
          }
        });
  }

  private void readHead(Socket socket) throws IOException {
    var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
    var head = new StringBuilder();
    for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
      head.append(line).append("\r\n");
    }
    for (int left = head.indexOf("Content-Length: 3") < 0 ? 0 : 3; left > 0; left--) {
      in.read();
    }
    heads.add(head.toString());
  }

  /** With a certificate for 127.0.0.1 that trusts itself. */
  private static SSLContext selfSigned(Path store) throws Exception {
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    String flags =
        "-genkeypair -alias a -keyalg EC -dname CN=a -ext san=ip:127.0.0.1 -storepass secret"
            + " -storetype PKCS12 -keystore ";
    List<String> command = new ArrayList<>(List.of(keytool));
    command.addAll(List.of((flags + store).split(" ")));
    assertEquals(0, new ProcessBuilder(command).inheritIO().start().waitFor());
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (var file = new FileInputStream(store.toFile())) {
      keys.load(file, "secret".toCharArray());
    }
    var own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    own.init(keys, "secret".toCharArray());
    var trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trusted.init(keys);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(own.getKeyManagers(), trusted.getTrustManagers(), null);
    return context;
  }
}
