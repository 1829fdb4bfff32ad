package io.conclave.net.tls;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Makes the JVM compile AES-GCM before the first connection. The JDK uses the processor's
 * instructions for it only in optimized code, and is some 25 times slower until then. Under load,
 * these methods would wait for the compiler behind thousands of others (ADR 8).
 */
public final class CipherWarmUp {
  /** This suffices with the low thresholds that {@code deploy/tuning-jvm.options} sets. */
  private static final int RECORDS = 300;

  private static final int RECORD_BYTES = 48;
  private static final int NONCE_BYTES = 12;
  private static final int KEY_BYTES = 16;
  private static final int TAG_BITS = 128;

  private CipherWarmUp() {}

  /** Encrypts zeros with a key that serves no other purpose, on a thread of its own. */
  public static void start() {
    Thread.ofPlatform().name("cipher-warm-up").daemon().start(CipherWarmUp::run);
  }

  private static void run() {
    var key = new SecretKeySpec(new byte[KEY_BYTES], "AES");
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      for (int record = 0; record < RECORDS; record++) {
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putInt(record).array();
        cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, nonce));
        cipher.doFinal(new byte[RECORD_BYTES]);
      }
    } catch (GeneralSecurityException refused) {
      // A provider that refuses this has its own implementation, or TLS reports the cause.
    }
  }
}
