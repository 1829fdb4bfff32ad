package io.conclave.net.tls;

import static io.conclave.net.tls.TlsPolicy.TLS_1_2;
import static io.conclave.net.tls.TlsPolicy.TLS_1_3;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Versions, cipher suites and allowed names in real handshakes, with both engines. */
@Tag("slow")
@Needs(Program.ANY_OPENSSL)
final class TlsPolicyTest {
  private static final String GCM = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
  private static final String CBC = "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA";
  private static final int PATIENCE_MILLIS = 60_000;

  @TempDir private static Path directory;
  private static Certificates made;
  private static EventLoopGroup loop;

  @BeforeAll
  static void start() throws Exception {
    made = new Certificates(directory);
    made.make("--member", "m1", "--client", "alice", "--client", "bob");
    loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  }

  @AfterAll
  static void stop() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyTheEnabledVersionIsSpoken(boolean demandsCertificate) throws Exception {
    for (String version : List.of(TLS_1_2, TLS_1_3)) {
      try (Echo server = Echo.of(files("m1"), demandsCertificate, only(version))) {
        assertEquals(version.equals(TLS_1_2), server.serves("alice", only(TLS_1_2)));
        assertEquals(version.equals(TLS_1_3), server.serves("alice", only(TLS_1_3)));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyTheListedCipherSuiteIsSpoken(boolean demandsCertificate) throws Exception {
    for (String suite : List.of(GCM, CBC)) {
      try (Echo server = Echo.of(files("m1"), demandsCertificate, only(TLS_1_2, suite))) {
        assertEquals(suite.equals(GCM), server.serves("alice", only(TLS_1_2, GCM)));
        assertEquals(suite.equals(CBC), server.serves("alice", only(TLS_1_2, CBC)));
      }
    }
  }

  /** The second connection of each client offers the session of the first, if it got one. */
  @ParameterizedTest
  @ValueSource(strings = {TLS_1_2, TLS_1_3})
  void aClientWithAnotherNameIsRefusedEveryTime(String version) throws Exception {
    try (Echo server = Echo.of(files("m1"), true, allowing("carol", "alice"))) {
      SSLContext alice = files("alice").read().context();
      SSLContext bob = files("bob").read().context();
      for (int connection = 0; connection < 2; connection++) {
        assertTrue(server.serves(alice, only(version)));
        assertFalse(server.serves(bob, only(version)));
      }
    }
  }

  @Test
  void outgoingConnectionsCheckTheServersName() throws Exception {
    try (Echo server = Echo.of(files("m1"), false, TlsPolicy.DEFAULT)) {
      assertTrue(server.serves("alice", allowing("m1")));
      assertFalse(server.serves("alice", allowing("m2")));
    }
  }

  @Test
  void aSelfSignedServerIsAcceptedOnlyWithoutVerification() throws Exception {
    try (Echo server = Echo.of(selfSigned("server", "elsewhere"), false, TlsPolicy.DEFAULT)) {
      assertFalse(server.serves("alice", TlsPolicy.DEFAULT));
      assertTrue(server.serves("alice", TlsPolicy.DEFAULT.checking(AllowedNames.ANY, false)));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "db.example.org, true",
    "DB.Example.org., true",
    "a.pool.example.org, true",
    "*.pool.example.org, true",
    "a.b.pool.example.org, false",
    "pool.example.org, false",
    "*.example.org, false",
    "10.0.0.1, true",
    "10.0.0.2, false",
    "[fd00::1], true",
    "fd00:0::1, true"
  })
  void hostsAreMatchedAsInGo(String host, boolean allowed) throws Exception {
    TlsFiles files =
        selfSigned("hosts", "db.example.org", "*.pool.example.org", "10.0.0.1", "fd00::1");
    assertEquals(allowed, hasHost(files, host));
  }

  @Test
  void theCommonNameIsNoHostName() throws Exception {
    assertFalse(hasHost(files("alice"), "alice"));
  }

  private static boolean hasHost(TlsFiles files, String host) throws UnusableFile {
    try {
      new AllowedNames(List.of(), List.of("other", host)).check(files.read().chain().getFirst());
      return true;
    } catch (CertificateException refused) {
      return false;
    }
  }

  private static TlsFiles selfSigned(String name, String... hosts) throws IOException {
    Instant now = Instant.now();
    Duration year = Duration.ofDays(365);
    SelfSigned own = SelfSigned.generate(List.of(hosts), now.minus(year), now.plus(year));
    return TlsFiles.of(
        made.write(name + ".crt", own.certificate()), made.write(name + ".key", own.key()), "");
  }

  private static TlsFiles files(String name) {
    return TlsFiles.of(made.file(name + ".crt"), made.file(name + ".key"), made.file("ca.crt"));
  }

  private static TlsPolicy only(String version, String... suites) {
    return new TlsPolicy(List.of(version), List.of(suites), AllowedNames.ANY, true);
  }

  private static TlsPolicy allowing(String... commonNames) {
    return TlsPolicy.DEFAULT.checking(new AllowedNames(List.of(commonNames), List.of()), true);
  }

  /** A TLS server that sends back what it receives. */
  private record Echo(ServerTls tls, Channel listener) implements AutoCloseable {
    static Echo of(TlsFiles files, boolean demandsCertificate, TlsPolicy policy)
        throws UnusableFile {
      ServerTls tls = ServerTls.open(files, demandsCertificate, policy, ServerTls.Preferred.HTTP_2);
      var echo =
          new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel connection) {
              connection.pipeline().addLast(new Repeater());
              tls.secure(connection);
            }
          };
      var server =
          new ServerBootstrap()
              .group(loop)
              .channel(NioServerSocketChannel.class)
              .childHandler(echo);
      return new Echo(tls, server.bind("127.0.0.1", 0).syncUninterruptibly().channel());
    }

    boolean serves(String client, TlsPolicy policy) throws UnusableFile {
      return serves(files(client).read().context(policy), policy);
    }

    boolean serves(SSLContext client, TlsPolicy policy) {
      int port = ((InetSocketAddress) listener.localAddress()).getPort();
      try (var socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", port)) {
        socket.setSoTimeout(PATIENCE_MILLIS);
        SSLParameters parameters = socket.getSSLParameters();
        policy.configureClient(parameters);
        socket.setSSLParameters(parameters);
        socket.getOutputStream().write(1);
        return socket.getInputStream().read() == 1;
      } catch (IOException refused) {
        return false;
      }
    }

    @Override
    public void close() {
      listener.close().syncUninterruptibly();
      tls.close();
    }
  }

  private static final class Repeater extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      context.writeAndFlush(message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      context.close();
    }
  }
}
