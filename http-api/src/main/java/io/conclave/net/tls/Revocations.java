package io.conclave.net.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the open connections whose other side has a certificate that a reloaded list revokes.
 *
 * <p>A handshake may end just after a reload, or resume a session without verifying it. So a
 * connection must be watched first, and pass {@link #check} after its handshake. Thread-safe.
 */
public final class Revocations {
  private static final Logger LOG = LoggerFactory.getLogger(Revocations.class);

  /** The keys are weak, because Artery does not report the end of a connection. */
  private final Map<SSLEngine, Consumer<SSLEngine>> closers =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** Empty if the files include no revocation list. */
  private volatile Optional<Trust> trust = Optional.empty();

  Revocations() {}

  /** Watches a connection whose pipeline has a TLS handler, and checks it after its handshake. */
  @SuppressWarnings("FutureReturnValueIgnored") // Nothing remains to do if closing fails.
  public void watch(Channel connection) {
    ChannelHandlerContext context = connection.pipeline().context(SslHandler.class);
    if (trust.isEmpty() || context == null) {
      return;
    }
    SslHandler tls = (SslHandler) context.handler();
    // This skips the handlers of the protocols, which would let running requests finish.
    watch(tls.engine(), engine -> context.close());
    connection.closeFuture().addListener(closed -> closers.remove(tls.engine()));
    tls.handshakeFuture()
        .addListener(
            done -> revokedSubject(tls.engine().getSession()).ifPresent(name -> context.close()));
  }

  /**
   * Watches the connection of an engine.
   *
   * @param close is called on any thread, and must hold no reference to the engine
   */
  public void watch(SSLEngine engine, Consumer<SSLEngine> close) {
    if (trust.isPresent()) {
      closers.put(engine, close);
    }
  }

  /** Rejects a session whose certificate the current lists revoke. */
  public void check(SSLSession session) throws CertificateException {
    Optional<String> subject = revokedSubject(session);
    if (subject.isPresent()) {
      throw new CertificateException("the certificate of " + subject.get() + " is revoked");
    }
  }

  /** Applies the lists of this material to the open connections, and to all later checks. */
  void use(TlsMaterial material) {
    if (material.revoked().isEmpty()) {
      return;
    }
    trust = Optional.of(material.trust(AllowedNames.ANY));
    Map<SSLEngine, Consumer<SSLEngine>> open;
    synchronized (closers) {
      open = new HashMap<>(closers);
    }
    Map<String, Integer> closed = new TreeMap<>();
    open.forEach((engine, close) ->
        revokedSubject(engine.getSession())
            .ifPresent(subject -> {
              closers.remove(engine);
              close.accept(engine);
              closed.merge(subject, 1, Integer::sum);
            }));
    closed.forEach((subject, count) ->
        LOG.atWarn()
            .addKeyValue("subject", subject)
            .addKeyValue("connections", count)
            .log("closed the connections of a revoked certificate: its owner needs a new one"));
  }

  private Optional<String> revokedSubject(SSLSession session) {
    try {
      var presented = session.getPeerCertificates();
      var chain = Arrays.copyOf(presented, presented.length, X509Certificate[].class);
      return trust
          .filter(current -> current.revokes(chain))
          .map(current -> chain[0].getSubjectX500Principal().toString());
    } catch (SSLPeerUnverifiedException noCertificate) {
      return Optional.empty();
    }
  }
}
