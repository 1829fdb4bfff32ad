package io.conclave.net.tls;

import io.conclave.log.Causes;
import io.conclave.log.LogInterval;
import io.conclave.net.transport.HandshakeQueue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Server-side TLS for the connections that Netty accepts. It uses OpenSSL if there is a native
 * library for the machine, and the JDK's engine otherwise. Client certificates always need the
 * JDK's engine, because OpenSSL refuses some that etcd accepts (ADR 8). {@link LiveTls} reloads the
 * files when they change. Thread-safe.
 */
public final class ServerTls implements AutoCloseable {
  /**
   * The ALPN name that our proxy offers beside "h2" for a connection that it passes on. The
   * protocol is HTTP/2, but the certificate is that of the proxy and names no user.
   */
  public static final String FORWARDED_HTTP_2 = "conclave-forwarded-h2";

  /** The protocol that a client gets which offers both with ALPN. The other one is offered too. */
  public enum Preferred {
    HTTP_1_1(FORWARDED_HTTP_2, "http/1.1", "h2"),
    /** Lets a load balancer pass on gRPC calls and other requests alike. */
    HTTP_2(FORWARDED_HTTP_2, "h2", "http/1.1");

    @SuppressWarnings("ImmutableEnumChecker") // List.of returns an immutable list
    private final List<String> protocols;

    Preferred(String... inOrder) {
      this.protocols = List.of(inOrder);
    }

    /** Returns "" if the client offers none of the protocols, which is no error. */
    private String choose(List<String> offered) {
      return protocols.stream().filter(offered::contains).findFirst().orElse("");
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(ServerTls.class);

  /** The failure cause of a plain HTTP connection, whose client was told to use {@code https}. */
  private static final Exception PLAIN = new NotSslRecordException("HTTP");

  private static final AttributeKey<String> COMMON_NAME = AttributeKey.valueOf("common-name");
  private static final AttributeKey<Boolean> OFFERED_HTTP_1 =
      AttributeKey.valueOf("offered-http-1");

  private static final int DIGITAL_SIGNATURE = 0;
  private static final byte HANDSHAKE_RECORD = 22;

  private final LongAdder refused = new LongAdder();
  private final LogInterval refusals = new LogInterval(Duration.ofMinutes(1));

  /** Health checks that only connect must not hide the refusals of real clients. */
  private final LogInterval abandoned = new LogInterval(Duration.ofMinutes(1));

  private final boolean demandsCertificate;
  private final TlsPolicy policy;
  private final Preferred preferred;
  private final LiveTls<Function<ByteBufAllocator, SslHandler>> live;

  /**
   * The previous context of OpenSSL, kept because a connection that fetched it just now may need
   * it.
   */
  private Optional<SslContext> replaced = Optional.empty();

  private Optional<SslContext> present = Optional.empty();
  private boolean closed;

  private ServerTls(
      TlsFiles files, boolean demandsCertificate, TlsPolicy policy, Preferred preferred)
      throws UnusableFile {
    this.demandsCertificate = demandsCertificate;
    this.policy = policy;
    this.preferred = preferred;
    this.live = LiveTls.open(files, this::replace);
  }

  /**
   * Loads the TLS files of a server.
   *
   * @param demandsCertificate whether clients must present a certificate that {@code files} trust
   * @throws UnusableFile for the first problem in any of the files
   */
  public static ServerTls open(
      TlsFiles files, boolean demandsCertificate, TlsPolicy policy, Preferred preferred)
      throws UnusableFile {
    return new ServerTls(files, demandsCertificate, policy, preferred);
  }

  /** Adds TLS at the front of a new connection's pipeline. */
  public void secure(Channel connection) {
    SslHandler tls = live.context().apply(connection.alloc());
    PlainText plain = new PlainText();
    tls.handshakeFuture()
        .addListener(done -> {
          if (!done.isSuccess()) {
            failed(connection.remoteAddress(), plain.responded ? PLAIN : done.cause());
          } else if (demandsCertificate) {
            recordOffer(connection);
            verifyClient(connection, tls.engine().getSession());
          }
        });
    HandshakeQueue.secure(connection, tls);
    live.revocations().watch(connection);
    String name = connection.pipeline().context(tls).name();
    connection.pipeline().addBefore(name, null, new LingeringClose(tls.handshakeFuture()));
    if (demandsCertificate) {
      connection.pipeline().addFirst(new Http1Offer());
    }
    connection.pipeline().addFirst(plain);
  }

  /** Adds TLS to a new connection only if its first byte begins a handshake. */
  public void secureOnDemand(Channel connection) {
    connection
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                ByteBuf first = (ByteBuf) message;
                connection.pipeline().remove(this);
                if (first.getByte(first.readerIndex()) == HANDSHAKE_RECORD) {
                  secure(connection);
                }
                connection.pipeline().fireChannelRead(first);
              }
            });
  }

  private static void recordOffer(Channel connection) {
    Http1Offer offer = connection.pipeline().get(Http1Offer.class);
    if (offer != null) {
      connection.attr(OFFERED_HTTP_1).set(offer.isFound());
      connection.pipeline().remove(offer);
    }
  }

  /** Returns whether a client with a certificate has offered {@code http/1.1} with ALPN. */
  public static boolean hasOfferedHttp1(Channel connection) {
    return Boolean.TRUE.equals(connection.attr(OFFERED_HTTP_1).get());
  }

  /**
   * Returns the common name of the client's certificate; "" if there is none, if it is not verified
   * yet, or if it is that of our proxy.
   */
  public static String commonName(Channel connection) {
    String name = connection.attr(COMMON_NAME).get();
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    return name == null
            || tls == null
            || FORWARDED_HTTP_2.equals(tls.engine().getApplicationProtocol())
        ? ""
        : name;
  }

  /**
   * Records the client's common name after the handshake. Validity, revocation and names are
   * checked again, because a resumed session does not pass through {@link Trust}.
   */
  private void verifyClient(Channel connection, SSLSession session) {
    try {
      X509Certificate certificate = (X509Certificate) session.getPeerCertificates()[0];
      certificate.checkValidity();
      live.revocations().check(session);
      policy.allowedNames().check(certificate);
      connection.attr(COMMON_NAME).set(AllowedNames.commonName(certificate));
    } catch (SSLPeerUnverifiedException | CertificateException refusal) {
      failed(connection.remoteAddress(), refusal);
      // Discard any request that arrived with the end of the handshake, or it would be executed.
      String tls = connection.pipeline().context(SslHandler.class).name();
      connection.pipeline().addAfter(tls, null, new DiscardInput());
      connection.close();
    }
  }

  private static final class DiscardInput extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ReferenceCountUtil.release(message);
    }
  }

  /** Returns the number of connections whose TLS handshake or certificate check has failed. */
  public long refused() {
    return refused.sum();
  }

  private void failed(SocketAddress remote, Throwable cause) {
    refused.increment();
    boolean isAbandoned = Causes.root(cause) instanceof ClosedChannelException;
    if ((isAbandoned ? abandoned : refusals).isDue()) {
      LOG.atWarn()
          .addKeyValue("remote", remote)
          .addKeyValue("reason", HandshakeFailure.reason(cause))
          .addKeyValue("refused", refused())
          .log("refused a connection: TLS failed");
    }
  }

  /** Reloads the files now, instead of at the next periodic check. */
  void checkFiles() {
    live.checkFiles();
  }

  /** Returns the seconds until the certificates expire; see {@link LiveTls#secondsLeft}. */
  public long secondsLeft() {
    return live.secondsLeft();
  }

  /**
   * Stops reloading the files, and frees the native memory of OpenSSL. Open connections are not
   * affected, but new ones may fail.
   */
  @Override
  public synchronized void close() {
    live.close();
    closed = true;
    replaced.ifPresent(ReferenceCountUtil::release);
    present.ifPresent(ReferenceCountUtil::release);
    replaced = Optional.empty();
    present = Optional.empty();
  }

  private synchronized Function<ByteBufAllocator, SslHandler> replace(TlsMaterial material) {
    if (closed) {
      return live.context(); // a reload was under way
    }
    if (demandsCertificate
        || !OpenSsl.isAvailable()
        || !suitsOpenSsl(material.chain().getFirst())) {
      return withJdk(material);
    }
    try {
      SslContext next = withOpenSsl(material);
      replaced.ifPresent(ReferenceCountUtil::release);
      replaced = present;
      present = Optional.of(next);
      return next::newHandler;
    } catch (SSLException refused) {
      throw new IllegalStateException(
          "cannot set up TLS with these files: " + refused.getMessage(), refused);
    }
  }

  private SslContext withOpenSsl(TlsMaterial material) throws SSLException {
    return SslContextBuilder.forServer(material.key().orElseThrow(), material.chain())
        .sslProvider(SslProvider.OPENSSL_REFCNT)
        .sessionCacheSize(TlsMaterial.SERVER_SESSIONS_MAX)
        .protocols(policy.versions())
        .ciphers(cipherSuites())
        .applicationProtocolConfig(
            new ApplicationProtocolConfig(
                Protocol.ALPN,
                SelectorFailureBehavior.NO_ADVERTISE,
                SelectedListenerFailureBehavior.ACCEPT,
                preferred.protocols))
        .build();
  }

  /** Netty's context for the JDK would load Bouncy Castle and all CAs of the machine. */
  private Function<ByteBufAllocator, SslHandler> withJdk(TlsMaterial material) {
    SSLContext context =
        demandsCertificate
            ? material.contextWith(material.trust(policy.allowedNames()))
            : material.contextWith();
    String[] versions = policy.versions().toArray(String[]::new);
    String[] suites = cipherSuites().toArray(String[]::new);
    return unused -> {
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(false);
      engine.setEnabledProtocols(versions);
      engine.setEnabledCipherSuites(suites);
      engine.setNeedClientAuth(demandsCertificate);
      engine.setHandshakeApplicationProtocolSelector((same, offered) -> preferred.choose(offered));
      return new SslHandler(engine);
    };
  }

  private List<String> cipherSuites() {
    return policy.cipherSuites().isEmpty() ? CipherSuites.DEFAULT : policy.cipherSuites();
  }

  /** OpenSSL does not present a certificate with an elliptic-curve key that may not sign. */
  private static boolean suitsOpenSsl(X509Certificate own) {
    boolean[] usage = own.getKeyUsage();
    return own.getPublicKey() instanceof RSAPublicKey || usage == null || usage[DIGITAL_SIGNATURE];
  }

  /** Responds with an explanation to plain HTTP, whose client would otherwise only see a close. */
  private static final class PlainText extends ChannelInboundHandlerAdapter {
    private static final String RESPONSE =
        """
        HTTP/1.1 400 Bad Request\r
        Content-Type: text/plain; charset=utf-8\r
        Connection: close\r
        \r
        This port speaks HTTPS: the URL must begin with https://
        """;

    private boolean responded;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf first = (ByteBuf) message;
      if (Character.isUpperCase(first.getByte(first.readerIndex()))) {
        first.release();
        responded = true;
        context
            .writeAndFlush(ByteBufUtil.writeAscii(context.alloc(), RESPONSE))
            .addListener(ChannelFutureListener.CLOSE);
      } else {
        context.pipeline().remove(this);
        context.fireChannelRead(message);
      }
    }
  }
}
