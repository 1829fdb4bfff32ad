package io.conclave.net.tls;

import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Decides whether a connection that must present a client certificate gets OpenSSL's engine or the
 * JDK's (ADR 8). OpenSSL's handshake is cheaper, but it refuses some certificates that etcd
 * accepts, and the certificate is not known when the engine is chosen. So OpenSSL serves only
 * addresses that reconnect often, and only while no client has ever presented such a certificate.
 * Thread-safe.
 */
final class EngineChoice {
  /** An address is busy after this many handshakes within one {@link #WINDOW}. */
  static final int BUSY_HANDSHAKES = 200;

  static final Duration WINDOW = Duration.ofSeconds(10);

  /** After OpenSSL has refused a client, all clients get the JDK's engine for this time. */
  static final Duration PAUSE = Duration.ofMinutes(10);

  /** Further addresses are not counted in a window, and get the JDK's engine. */
  private static final int ADDRESSES_MAX = 4096;

  private static final Set<Integer> CURVE_BITS = Set.of(256, 384);

  private final LongSupplier nanoTime;
  private Map<InetAddress, Integer> handshakes = new HashMap<>();
  private Map<InetAddress, Integer> handshakesBefore = new HashMap<>();
  private long windowStartNanos;
  private long pausedUntilNanos;
  private boolean hasSeenUnusualCertificate;

  EngineChoice(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.windowStartNanos = nanoTime.getAsLong();
    this.pausedUntilNanos = windowStartNanos;
  }

  /** Whether the certificate's {@code keyUsage} allows signatures, which OpenSSL insists on. */
  static boolean maySign(X509Certificate certificate) {
    boolean[] usage = certificate.getKeyUsage();
    return usage == null || usage[0];
  }

  synchronized boolean prefersOpenSsl(InetAddress client) {
    long now = advanceWindow();
    int count =
        Math.max(handshakes.getOrDefault(client, 0), handshakesBefore.getOrDefault(client, 0));
    return count >= BUSY_HANDSHAKES && !hasSeenUnusualCertificate && now - pausedUntilNanos >= 0;
  }

  /** Records a handshake in which either engine has accepted {@code certificate}. */
  synchronized void accepted(InetAddress client, X509Certificate certificate) {
    advanceWindow();
    hasSeenUnusualCertificate |= !maySign(certificate) || !hasUsualKey(certificate);
    if (handshakes.size() < ADDRESSES_MAX || handshakes.containsKey(client)) {
      handshakes.merge(client, 1, Integer::sum);
    }
  }

  /**
   * Records a failed handshake with OpenSSL, so that the client's next attempt gets the JDK's
   * engine.
   *
   * @param isRefusal whether either side sent a TLS alert, rather than just disconnecting
   */
  synchronized void failedWithOpenSsl(InetAddress client, boolean isRefusal) {
    handshakes.remove(client);
    handshakesBefore.remove(client);
    if (isRefusal) {
      pausedUntilNanos = nanoTime.getAsLong() + PAUSE.toNanos();
    }
  }

  private long advanceWindow() {
    long now = nanoTime.getAsLong();
    long windows = (now - windowStartNanos) / WINDOW.toNanos();
    if (windows > 0) {
      handshakesBefore = windows == 1 ? handshakes : new HashMap<>();
      handshakes = new HashMap<>();
      windowStartNanos += windows * WINDOW.toNanos();
    }
    return now;
  }

  private static boolean hasUsualKey(X509Certificate certificate) {
    return switch (certificate.getPublicKey()) {
      case RSAPublicKey rsa -> rsa.getAlgorithm().equals("RSA"); // not a key for RSA-PSS only
      case ECPublicKey ec -> CURVE_BITS.contains(ec.getParams().getOrder().bitLength());
      default -> false;
    };
  }
}
