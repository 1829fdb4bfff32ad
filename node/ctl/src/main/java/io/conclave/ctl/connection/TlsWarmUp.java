package io.conclave.ctl.connection;

import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.util.List;
import java.util.Map;

/**
 * Initializes the slowest parts of the JDK's TLS on another thread, while the command reads its
 * flags and certificates. Only the speed of a command depends on it.
 */
public final class TlsWarmUp {
  private TlsWarmUp() {}

  /** Starts the thread if the words or the variables of a command suggest that it will use TLS. */
  public static void startIfLikely(List<String> words, Map<String, String> variables) {
    if (variables.containsKey("ETCDCTL_CACERT")
        || variables.getOrDefault("ETCDCTL_ENDPOINTS", "").contains("https://")
        || words.stream()
            .anyMatch(word -> word.contains("https://") || word.startsWith("--cacert"))) {
      Thread.ofPlatform().daemon().name("tls-warm-up").start(TlsWarmUp::run);
    }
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
