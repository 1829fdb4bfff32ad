package io.conclave.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Makes the certificates of {@code certificates.txt}, and shows each to a server and a client. */
@Needs(Program.OPENSSL)
@Tag("gate")
final class CertificateRecipesTest {
  private static final int PATIENCE_MILLIS = 60_000;

  /** How OpenSSL makes them; an authority has a key of its own. */
  private static final Map<String, String> KEYS =
      Map.of(
          "rsa", "RSA -pkeyopt rsa_keygen_bits:2048",
          "rsaCa", "RSA -pkeyopt rsa_keygen_bits:2048",
          "rsa1024", "RSA -pkeyopt rsa_keygen_bits:1024",
          "rsa4096", "RSA -pkeyopt rsa_keygen_bits:4096",
          "p256", "EC -pkeyopt ec_paramgen_curve:P-256",
          "p256Ca", "EC -pkeyopt ec_paramgen_curve:P-256",
          "p384", "EC -pkeyopt ec_paramgen_curve:P-384",
          "p521", "EC -pkeyopt ec_paramgen_curve:P-521");

  @TempDir private static Path directory;
  private static final Map<String, String> keyOf = new HashMap<>();
  private static Certificates made;
  private static EventLoopGroup loops;

  @BeforeAll
  static void makeCertificates() throws Exception {
    loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    made = new Certificates(directory);
    for (var key : KEYS.entrySet()) {
      made.openssl("genpkey -algorithm " + key.getValue() + " -out " + key.getKey() + ".key");
    }
    for (String[] row : rows("CERTIFICATE").toList()) {
      make(row[0], row[1], row[2], row[3]);
    }
  }

  @AfterAll
  static void stop() {
    loops.shutdownGracefully();
  }

  /** Returns the rows of the table whose first word is {@code kind}, without that word. */
  private static Stream<String[]> rows(String kind) throws IOException {
    Path table = Path.of("src", "test", "resources", "certificates.txt");
    return Files.readAllLines(table).stream()
        .filter(line -> line.startsWith(kind + " "))
        .map(line -> line.split(" *\\| *", -1))
        .map(columns -> Arrays.copyOfRange(columns, 1, columns.length));
  }

  private static void make(String name, String key, String issuer, String words) throws Exception {
    keyOf.put(name, made.file(key + ".key"));
    String subject = name;
    String options = "-sha256 -days 99";
    List<String> extensions = new ArrayList<>();
    for (String word : words.split("; +")) {
      String value = word.substring(word.indexOf('=') + 1);
      switch (word.substring(0, word.length() - value.length())) {
        case "CN=" -> subject = value;
        case "days=" -> options = "-sha256 -days " + value;
        case "hash=" -> options = "-days 99 -" + value;
        default -> extensions.add(word);
      }
    }
    made.openssl("req -new -key %s.key -subj /CN=%s -out request".formatted(key, subject));
    options +=
        issuer.equals("itself")
            ? " -signkey " + key + ".key"
            : " -set_serial 7 -CA %s.crt -CAkey %s".formatted(issuer, keyOf.get(issuer));
    if (!words.isEmpty() && !extensions.isEmpty()) {
      options += " -extfile " + made.write("extensions", String.join("\n", extensions));
    }
    made.openssl("x509 -req -in request -out " + name + ".crt " + options);
  }

  static Stream<String[]> handshakes() throws IOException {
    return rows("HANDSHAKE");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("handshakes")
  void whatEtcdTakesIsTaken(
      String recipe, String shown, String trusted, String host, String asServer, String asClient)
      throws Exception {
    String file = bundle(shown);
    String own = keyOf.get(recipe.contains("wrong order") ? "step" : shown.split("\\+")[0]);
    List<String> authorities = List.of(bundle(trusted));
    SSLContext asking = new TlsFiles("", "", authorities, List.of()).read().context();
    var server = new TlsFiles(file, own, List.of(), List.of());
    assertEquals(asServer, outcome(server, false, asking, host), "as a server");

    TlsMaterial client = new TlsFiles(file, own, List.of(), List.of()).read();
    SSLContext showing =
        new OddCertificates.ClientCertificate(client.chain(), client.key().orElseThrow())
            .context(made.file("root.crt"));
    var judge = new TlsFiles(made.file("make.crt"), keyOf.get("make"), authorities, List.of());
    assertEquals(asClient, outcome(judge, true, showing, "localhost"), "as a client");
  }

  private static String bundle(String names) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String name : names.split("\\+")) {
      text.append(made.text(name + ".crt"));
    }
    return made.write(names + ".pem", text.toString());
  }

  /** Returns whether a client gets a response, or one side refuses the other. */
  private static String outcome(
      TlsFiles served, boolean demandsCertificate, SSLContext client, String host)
      throws Exception {
    try (ServerTls tls =
        ServerTls.open(served, demandsCertificate, TlsPolicy.DEFAULT, ServerTls.Preferred.HTTP_2)) {
      Channel listening = listen(tls);
      try (Socket socket = new Socket()) {
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.connect(listening.localAddress());
        return ask(client, socket, host) ? "taken" : "refused";
      } finally {
        listening.close().sync();
      }
    }
  }

  private static boolean ask(SSLContext client, Socket socket, String host) {
    int port = socket.getPort();
    try (var secured =
        (SSLSocket) client.getSocketFactory().createSocket(socket, host, port, true)) {
      SSLParameters parameters = secured.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      secured.setSSLParameters(parameters);
      secured.getOutputStream().write('?');
      return secured.getInputStream().read() == '!';
    } catch (IOException refused) {
      return false;
    }
  }

  private static Channel listen(ServerTls tls) throws InterruptedException {
    return new ServerBootstrap()
        .group(loops)
        .channel(NioServerSocketChannel.class)
        .childHandler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel connection) {
                connection.pipeline().addLast(new Responder());
                tls.secure(connection);
              }
            })
        .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .sync()
        .channel();
  }

  private static final class Responder extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object question) {
      ReferenceCountUtil.release(question);
      context
          .writeAndFlush(Unpooled.copiedBuffer("!", US_ASCII))
          .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable refused) {
      context.close();
    }
  }
}
