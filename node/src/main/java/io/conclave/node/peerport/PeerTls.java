package io.conclave.node.peerport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.conclave.member.peer.PeerAddress;
import io.conclave.net.tls.AllowedNames;
import io.conclave.net.tls.LiveTls;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.TlsMaterial;
import io.conclave.net.tls.TlsPolicy;
import io.conclave.net.tls.UnusableFile;
import io.conclave.net.transport.HandshakeQueue;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import scala.Option;

/**
 * Provides TLS for connections between members. Artery's TLS is end to end: anything in between,
 * including the loopback connection behind a {@link PeerPort}, sees no plain text and is not
 * trusted.
 *
 * <p>A member may have both {@code http} and {@code https} peers: each peer's URL determines how it
 * is reached. Thread-safe.
 */
public final class PeerTls implements AutoCloseable {
  /**
   * The enabled TLS versions, whatever the policy says. All members run Conclave, and its earlier
   * releases accept no other version here.
   */
  private static final String[] VERSIONS = {TlsPolicy.TLS_1_3};

  /**
   * The ALPN protocol name (RFC 7301) that selects Artery. Clients that offer no member protocol
   * get HTTPS.
   */
  static final byte[] PROTOCOL = "conclave-peer/1".getBytes(US_ASCII);

  /** Extended key usages (RFC 5280, 4.2.1.12). */
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

  private static final String ANY_USE = "2.5.29.37.0";

  /** Offset of the 32 random bytes in a ClientHello, after the record and message headers. */
  private static final int RANDOM_AT = 11;

  private static final int RANDOM_BYTES = 32;

  /** Number of connections that Artery opens to one peer. */
  private static final int STREAMS = 3;

  /**
   * One in this many reconnections to an {@code http} peer tries TLS; see {@link
   * #connectsInPlainText}.
   */
  private static final int TLS_ATTEMPT_ONE_IN = 4;

  private static final int HANDSHAKE_BYTES_MAX = 1 << 18;
  private static final int HANDSHAKE_STEPS_MAX = 1000;

  private final LiveTls<SSLContext> accepting;

  /**
   * The TLS for outgoing connections: {@link #accepting}, unless they have their own certificate.
   */
  private final LiveTls<SSLContext> connecting;

  private final AllowedNames allowedNames;
  private final boolean demandsCertificate;
  private final AddressCheck addressCheck;
  private final boolean acceptsPlain;
  private final Map<ByteBuffer, PeerConnection> incoming = new ConcurrentHashMap<>();
  private volatile Predicate<String> isPlain = address -> false;

  /** Number of Artery connections opened to each {@code http} peer, by address. */
  private final Map<String, Integer> plainConnects = new ConcurrentHashMap<>();

  private PeerTls(
      LiveTls<SSLContext> accepting,
      LiveTls<SSLContext> connecting,
      AllowedNames allowedNames,
      boolean demandsCertificate,
      AddressCheck addressCheck,
      boolean acceptsPlain) {
    this.addressCheck = addressCheck;
    this.accepting = accepting;
    this.connecting = connecting;
    this.allowedNames = allowedNames;
    this.demandsCertificate = demandsCertificate;
    this.acceptsPlain = acceptsPlain;
  }

  /**
   * Loads the certificates and keys in {@code files}.
   *
   * @param outgoing the files for outgoing connections, if these have their own certificate
   * @param policy the certificate checks for both directions
   * @param demandsCertificate whether peers must present a certificate that {@code files} trust
   * @param checksAddress whether that certificate must name the address of its connection
   * @param acceptsPlain whether one of this member's peer URLs is {@code http}
   */
  public static PeerTls open(
      TlsFiles files,
      Optional<TlsFiles> outgoing,
      TlsPolicy policy,
      boolean demandsCertificate,
      boolean checksAddress,
      boolean acceptsPlain)
      throws UnusableFile {
    Function<TlsMaterial, SSLContext> context = material -> material.context(policy);
    LiveTls<SSLContext> accepting = LiveTls.open(files, context);
    try {
      LiveTls<SSLContext> connecting =
          outgoing.isPresent() ? LiveTls.open(outgoing.get(), context) : accepting;
      return new PeerTls(
          accepting,
          connecting,
          policy.allowedNames(),
          demandsCertificate,
          new AddressCheck(checksAddress, CertifiedHosts.SYSTEM_DNS),
          acceptsPlain);
    } catch (UnusableFile unusable) {
      accepting.close();
      throw unusable;
    }
  }

  /**
   * Sets which peers are reached in plain text. Until this is called, all are reached with TLS.
   *
   * @param isPlain whether the peer at this {@code host:port} has an {@code http} URL
   */
  public void setPlainTextPeers(Predicate<String> isPlain) {
    this.isPlain = isPlain;
  }

  AddressCheck addressCheck() {
    return addressCheck;
  }

  /** Returns the provider from which Artery gets its TLS engines. */
  public SSLEngineProvider engines(FrameGuard.Limits frames, PeerRoutes routes) {
    return new Engines(frames, routes);
  }

  /** Adds TLS to an outgoing message stream, unless the peer's URL is {@code http}. */
  void secureOutgoing(Channel stream, String address, String host, int port) {
    if (!isPlain.test(address)) {
      stream.pipeline().addLast(new SslHandler(engine(host, port, true, MessageStreams.PROTOCOL)));
      connecting.revocations().watch(stream);
    }
  }

  /** Adds TLS to an incoming message stream. {@link #checkMember} must follow the handshake. */
  void secureIncoming(Channel stream) {
    HandshakeQueue.secure(stream, new SslHandler(engine("", 0, false, MessageStreams.PROTOCOL)));
    accepting.revocations().watch(stream);
  }

  /**
   * Closes an incoming connection of Artery when its certificate is revoked. {@link #checkMember}
   * must follow.
   *
   * @param connection empty if the connection has not come through the peer port
   */
  void watchIncoming(SSLEngine engine, Optional<PeerConnection> connection) {
    accepting
        .revocations()
        .watch(
            engine,
            revoked -> {
              shutDown(revoked);
              connection.ifPresent(PeerConnection::reset);
            });
  }

  /** Lets no more data through an engine. Artery closes the connection at its next use. */
  private static void shutDown(SSLEngine engine) {
    engine.closeOutbound();
    try {
      engine.closeInbound();
    } catch (SSLException withoutCloseNotify) {
      // The engine is closed nevertheless.
    }
  }

  /**
   * Rejects a certificate that is not currently valid, is revoked, has no allowed name, or is meant
   * only for clients. One CA often signs for both clients and members. Members also act as servers,
   * so their certificates allow server authentication; a client certificate must not pass as a
   * member's. That rule is dropped if members are identified by allowed names, or connect with
   * separate client certificates.
   *
   * @param session a session in which the peer has presented its certificate, if one is required
   */
  void checkMember(SSLSession session) throws SSLException {
    try {
      X509Certificate certificate = (X509Certificate) session.getPeerCertificates()[0];
      certificate.checkValidity(); // a resumed session was verified only at its start
      accepting.revocations().check(session);
      allowedNames.check(certificate);
      boolean needsServerAuth = connecting == accepting && !allowedNames.restricts();
      List<String> uses = certificate.getExtendedKeyUsage();
      if (needsServerAuth
          && uses != null
          && !uses.contains(SERVER_AUTH)
          && !uses.contains(ANY_USE)) {
        throw new SSLException(
            "the peer presented a client certificate: its extendedKeyUsage lacks serverAuth");
      }
    } catch (SSLPeerUnverifiedException noCertificate) {
      // No certificate is required, so anyone may connect as a member.
    } catch (CertificateException odd) {
      throw new SSLException(odd);
    }
  }

  /**
   * Returns whether a ClientHello contains this ALPN name. The result is only for routing, and
   * authenticates nothing.
   */
  static boolean offersProtocol(byte[] protocol, byte[] hello) {
    if (!hasRandom(ByteBuffer.wrap(hello))) {
      return false;
    }
    for (int at = 0; at + protocol.length <= hello.length; at++) {
      if (Arrays.equals(hello, at, at + protocol.length, protocol, 0, protocol.length)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Registers a connection that is about to be forwarded to Artery. {@link #forget} must follow.
   */
  void expect(byte[] hello, PeerConnection connection) {
    incoming.put(random(ByteBuffer.wrap(hello)), connection);
  }

  /** Returns the connection that has sent a ClientHello, if it has come through the peer port. */
  Optional<PeerConnection> senderOf(ByteBuffer hello) {
    return Optional.ofNullable(incoming.get(random(hello)));
  }

  void forget(byte[] hello) {
    incoming.remove(random(ByteBuffer.wrap(hello)));
  }

  static boolean hasRandom(ByteBuffer hello) {
    return hello.remaining() >= RANDOM_AT + RANDOM_BYTES;
  }

  private static ByteBuffer random(ByteBuffer hello) {
    byte[] random = new byte[RANDOM_BYTES];
    hello.get(hello.position() + RANDOM_AT, random);
    return ByteBuffer.wrap(random);
  }

  /**
   * Runs a TLS handshake of this member with itself. Returns the reason why peers that trust the
   * same CAs would refuse it, or empty if the handshake succeeds.
   *
   * @param host the host name by which peers reach this member
   */
  public Optional<String> selfTestFailure(String host) {
    SSLEngine client = engine(host, 1, true, PROTOCOL);
    SSLEngine server = engine(host, 1, false, PROTOCOL);
    ByteBuffer toServer = ByteBuffer.allocate(HANDSHAKE_BYTES_MAX);
    ByteBuffer toClient = ByteBuffer.allocate(HANDSHAKE_BYTES_MAX);
    try {
      client.beginHandshake();
      server.beginHandshake();
      boolean isOver = false;
      for (int step = 0; !isOver && step < HANDSHAKE_STEPS_MAX; step++) {
        isOver =
            stepHandshake(client, toClient, toServer) & stepHandshake(server, toServer, toClient);
      }
      return Optional.empty();
    } catch (SSLException refused) {
      return Optional.of(String.valueOf(refused.getMessage()));
    }
  }

  /**
   * Returns true if this side has finished the handshake. Otherwise performs one step and returns
   * false.
   */
  private static boolean stepHandshake(SSLEngine side, ByteBuffer inbound, ByteBuffer outbound)
      throws SSLException {
    switch (side.getHandshakeStatus()) {
      case NEED_WRAP -> side.wrap(ByteBuffer.allocate(0), outbound);
      case NEED_TASK -> side.getDelegatedTask().run();
      case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
        side.unwrap(inbound.flip(), ByteBuffer.allocate(HANDSHAKE_BYTES_MAX));
        inbound.compact();
      }
      case NOT_HANDSHAKING, FINISHED -> {
        return true;
      }
    }
    return false;
  }

  /** Returns the seconds until the first of this member's peer certificates expires. */
  public long secondsLeft() {
    return Math.min(accepting.secondsLeft(), connecting.secondsLeft());
  }

  @Override
  public void close() {
    accepting.close();
    connecting.close();
  }

  private SSLEngine engine(String host, int port, boolean client, byte[] protocol) {
    SSLEngine engine = (client ? connecting : accepting).context().createSSLEngine(host, port);
    engine.setUseClientMode(client);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setProtocols(VERSIONS);
    parameters.setApplicationProtocols(new String[] {new String(protocol, US_ASCII)});
    if (client) {
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
    } else {
      parameters.setNeedClientAuth(demandsCertificate);
    }
    engine.setSSLParameters(parameters);
    return engine;
  }

  /**
   * Decides whether the next Artery connection to a peer uses plain text. The known URL may be
   * stale: the peer may have moved to {@code https} while this member was down. This member would
   * learn that from the log, but gets the log from that peer. So after the first few connections,
   * some attempts use TLS.
   */
  private boolean connectsInPlainText(String address) {
    return isPlain.test(address)
        && (plainConnects.merge(address, 1, Integer::sum) <= STREAMS
            || ThreadLocalRandom.current().nextInt(TLS_ATTEMPT_ONE_IN) > 0);
  }

  private final class Engines implements SSLEngineProvider {
    private final FrameGuard.Limits frames;

    private final PeerRoutes routes;

    Engines(FrameGuard.Limits frames, PeerRoutes routes) {
      this.routes = routes;
      this.frames = frames;
    }

    /** Strips the brackets of an IPv6 host, because certificates name it without them. */
    @Override
    public SSLEngine createClientSSLEngine(String peerHost, int peerPort) {
      InetSocketAddress route = routes.to(peerHost, peerPort);
      String host = route.getHostString();
      int port = route.getPort();
      String name = PeerAddress.hostName(host).replaceAll("[\\[\\]]", "");
      SSLEngine tls = engine(name, port, true, PROTOCOL);
      connecting.revocations().watch(tls, PeerTls::shutDown);
      return PeerEngine.ofClient(tls, connectsInPlainText(host + ":" + port));
    }

    @Override
    public SSLEngine createServerSSLEngine(String host, int port) {
      return PeerEngine.ofServer(
          engine(host, port, false, PROTOCOL), acceptsPlain, new FrameGuard(frames), PeerTls.this);
    }

    @Override
    public Option<Throwable> verifyClientSession(String host, SSLSession session) {
      try {
        connecting.revocations().check(session);
        return Option.empty();
      } catch (CertificateException revoked) {
        return Option.apply(revoked);
      }
    }

    @Override
    public Option<Throwable> verifyServerSession(String host, SSLSession session) {
      return Option.empty();
    }
  }
}
