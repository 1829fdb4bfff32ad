package io.conclave.ctl.connection;

import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;

/**
 * Initializes the slowest parts of the JDK's TLS on another thread, while the command reads its
 * flags and certificates. Only the speed of a command depends on it.
 */
public final class TlsWarmUp {
  private TlsWarmUp() {}

  /** Starts the thread. */
  public static void start() {
    Thread.ofPlatform().daemon().name("tls-warm-up").start(TlsWarmUp::run);
  }

  private static void run() {
    try {
      // Every handshake offers a P-256 key, and the first such key needs a table of points.
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      generator.generateKeyPair();
    } catch (GeneralSecurityException unsupported) {
      // The handshake then uses another group, or reports the problem.
    }
  }
}
