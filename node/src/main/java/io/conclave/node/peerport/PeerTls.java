package io.conclave.node.peerport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.conclave.raft.peer.PeerAddress;
import io.conclave.tls.LiveTls;
import io.conclave.tls.TlsFiles;
import io.conclave.tls.TlsMaterial;
import io.conclave.tls.UnusableFile;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslHandler;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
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
 * TLS between members, which Artery speaks from end to end: what stands between, also on the
 * loopback address behind a {@link PeerPort}, sees no plain text and is trusted with nothing.
 *
 * <p>A member may have peers that are still at {@code http}, or already at {@code https}: each URL
 * says how it is reached. Any thread.
 */
public final class PeerTls implements AutoCloseable {
  /** Members speak nothing older: all of them are ours. */
  private static final String[] VERSIONS = {"TLSv1.3"};

  /** The name for ALPN (RFC 7301) that leads to Artery; without it a client wants HTTPS. */
  static final byte[] PROTOCOL = "conclave-peer/1".getBytes(US_ASCII);

  /** Extended key usages (RFC 5280, 4.2.1.12). */
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

  private static final String ANY_USE = "2.5.29.37.0";

  /** Where a ClientHello has its 32 random bytes, behind the headers of record and message. */
  private static final int RANDOM_AT = 11;

  private static final int RANDOM_BYTES = 32;

  /** Of Artery to one peer. */
  private static final int STREAMS = 3;

  /** One call in so many, where plain text should do. */
  private static final int CALLS_WITH_TLS = 4;

  private static final int GREETING_BYTES_MAX = 1 << 18;
  private static final int GREETING_STEPS_MAX = 1000;

  private final LiveTls<SSLContext> live;
  private final boolean demandsCertificate;
  private final boolean takesPlain;
  private final Map<ByteBuffer, Incoming> incoming = new ConcurrentHashMap<>();
  private volatile Predicate<String> isPlain = address -> false;

  /** How often a peer was called without TLS, by its address. */
  private final Map<String, Integer> plainCalls = new ConcurrentHashMap<>();

  /** A connection whose TLS ends in Artery; told on Artery's threads. */
  interface Incoming {
    /**
     * The other side is let in, and has sent something.
     *
     * @param wholeFrame whether the end of a frame was in it
     * @param unfinishedBytes of the frame that Artery has in part
     */
    void received(boolean wholeFrame, long unfinishedBytes);

    /** The connection is about to end. */
    void failed(PeerPort.Refused why, String reason);
  }

  private PeerTls(TlsFiles files, boolean demandsCertificate, boolean takesPlain)
      throws UnusableFile {
    this.live = LiveTls.open(files, TlsMaterial::context);
    this.demandsCertificate = demandsCertificate;
    this.takesPlain = takesPlain;
  }

  /**
   * @param demandsCertificate whether a peer without one that {@code files} trust is refused
   * @param takesPlain whether a peer URL of this member is {@code http}
   */
  public static PeerTls open(TlsFiles files, boolean demandsCertificate, boolean takesPlain)
      throws UnusableFile {
    return new PeerTls(files, demandsCertificate, takesPlain);
  }

  /**
   * Tells how peers are reached; until then all with TLS.
   *
   * @param isPlain whether the peer at this {@code host:port} has an {@code http} URL
   */
  public void reach(Predicate<String> isPlain) {
    this.isPlain = isPlain;
  }

  /** For Artery. */
  public SSLEngineProvider engines(FrameGuard.Limits frames) {
    return new Engines(frames);
  }

  /** For a connection to the member there, unless it is at {@code http}. */
  Optional<ChannelHandler> clientHandler(String address, String host, int port) {
    return isPlain.test(address)
        ? Optional.empty()
        : Optional.of(new SslHandler(engine(host, port, true, MessageStreams.PROTOCOL)));
  }

  /** For a connection that a member has made; {@link #checkMember} must follow. */
  SslHandler serverHandler() {
    return new SslHandler(engine("", 0, false, MessageStreams.PROTOCOL));
  }

  /**
   * One authority often signs for clients and members. Members are also asked, so their
   * certificates are good for servers; what a client shows itself with must not make it a member.
   *
   * @param greeted once the other side has shown what it has to
   */
  static void checkMember(SSLSession greeted) throws SSLException {
    try {
      X509Certificate shown = (X509Certificate) greeted.getPeerCertificates()[0];
      shown.checkValidity(); // a session that goes on was let in before
      List<String> uses = shown.getExtendedKeyUsage();
      if (uses != null && !uses.contains(SERVER_AUTH) && !uses.contains(ANY_USE)) {
        throw new SSLException("a client's certificate: its extendedKeyUsage lacks serverAuth");
      }
    } catch (SSLPeerUnverifiedException nobodyIsAsked) {
      // Then anybody may speak as a member.
    } catch (CertificateException odd) {
      throw new SSLException(odd);
    }
  }

  /**
   * Whether a ClientHello names this protocol of members. What it says proves nothing, it only
   * shows the way.
   */
  static boolean isFor(byte[] protocol, byte[] hello) {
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

  /** Tells of a connection that is about to reach Artery; {@link #forget} must follow. */
  void expect(byte[] hello, Incoming connection) {
    incoming.put(random(ByteBuffer.wrap(hello)), connection);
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
   * Why others would refuse this member, if they trust whom it trusts: it shows itself to itself.
   *
   * @param host by which they reach it
   */
  public Optional<String> refusal(String host) {
    SSLEngine client = engine(host, 1, true, PROTOCOL);
    SSLEngine server = engine(host, 1, false, PROTOCOL);
    ByteBuffer question = ByteBuffer.allocate(GREETING_BYTES_MAX);
    ByteBuffer answer = ByteBuffer.allocate(GREETING_BYTES_MAX);
    try {
      client.beginHandshake();
      server.beginHandshake();
      boolean isOver = false;
      for (int step = 0; !isOver && step < GREETING_STEPS_MAX; step++) {
        isOver = isDone(client, answer, question) & isDone(server, question, answer);
      }
      return Optional.empty();
    } catch (SSLException refused) {
      return Optional.of(String.valueOf(refused.getMessage()));
    }
  }

  /** Takes one step of a handshake, unless this side has done its part. */
  private static boolean isDone(SSLEngine side, ByteBuffer heard, ByteBuffer said)
      throws SSLException {
    switch (side.getHandshakeStatus()) {
      case NEED_WRAP -> side.wrap(ByteBuffer.allocate(0), said);
      case NEED_TASK -> side.getDelegatedTask().run();
      case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
        side.unwrap(heard.flip(), ByteBuffer.allocate(GREETING_BYTES_MAX));
        heard.compact();
      }
      case NOT_HANDSHAKING, FINISHED -> {
        return true;
      }
    }
    return false;
  }

  /** Until the certificate that members are shown ends, in seconds. */
  public long secondsLeft() {
    return live.secondsLeft();
  }

  @Override
  public void close() {
    live.close();
  }

  private SSLEngine engine(String host, int port, boolean client, byte[] protocol) {
    SSLEngine engine = live.context().createSSLEngine(host, port);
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
   * What is known of a peer may be old: it can have moved to {@code https} while this member was
   * down, which learns that from its log, and the log from the peer. So who is called often is also
   * called with TLS now and then.
   */
  private boolean callsPlain(String address) {
    return isPlain.test(address)
        && (plainCalls.merge(address, 1, Integer::sum) <= STREAMS
            || ThreadLocalRandom.current().nextInt(CALLS_WITH_TLS) > 0);
  }

  private final class Engines implements SSLEngineProvider {
    private final FrameGuard.Limits frames;

    Engines(FrameGuard.Limits frames) {
      this.frames = frames;
    }

    /** The host stands in the certificate without the brackets of IPv6. */
    @Override
    public SSLEngine createClientSSLEngine(String host, int port) {
      String name = PeerAddress.hostName(host).replaceAll("[\\[\\]]", "");
      SSLEngine tls = engine(name, port, true, PROTOCOL);
      return PeerEngine.ofClient(tls, callsPlain(host + ":" + port));
    }

    @Override
    public SSLEngine createServerSSLEngine(String host, int port) {
      return PeerEngine.ofServer(
          engine(host, port, false, PROTOCOL),
          takesPlain,
          new FrameGuard(frames),
          hello -> incoming.get(random(hello)));
    }

    @Override
    public Option<Throwable> verifyClientSession(String host, SSLSession session) {
      return Option.empty();
    }

    @Override
    public Option<Throwable> verifyServerSession(String host, SSLSession session) {
      return Option.empty();
    }
  }
}
