package io.conclave.net.tls;

import io.conclave.log.LogInterval;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Security;
import java.security.interfaces.ECPublicKey;
import java.security.spec.NamedParameterSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.crypto.KeyAgreement;
import org.bouncycastle.jcajce.provider.asymmetric.edec.KeyAgreementSpi;
import org.bouncycastle.jcajce.provider.asymmetric.edec.KeyPairGeneratorSpi;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Gives the JDK's TLS the X25519 and the ECDSA verification of Bouncy Castle, which are two to four
 * times as fast as its own. Loading and compiling them takes time and memory, so only a member
 * whose clients often connect installs this provider (ADR 8). Thread-safe.
 */
public final class FastCurves extends Provider {
  static final String NAME = "ConclaveFastCurves";

  /** This many handshakes in a minute soon repay the loading. */
  static final int BUSY_HANDSHAKES = 1_000;

  /** A smaller member could not spare the memory, least of all during a flood of connections. */
  private static final long HEAP_BYTES_MIN = 256 << 20;

  private static final long serialVersionUID = 1;
  private static final LogInterval MINUTE = new LogInterval(Duration.ofMinutes(1));
  private static final AtomicInteger HANDSHAKES = new AtomicInteger();
  private static final AtomicBoolean MAY_INSTALL = new AtomicBoolean();

  FastCurves() {
    super(NAME, "1", "X25519, X448 and the verification of ECDSA, by Bouncy Castle");
    offer("KeyPairGenerator", "XDH", Map.of(), KeyPairGeneratorSpi.XDH::new);
    offer("KeyAgreement", "XDH", Map.of(), KeyAgreementSpi.XDH::new);
    var onlyToVerify = Map.of("SupportedKeyClasses", ECPublicKey.class.getName());
    for (String hash : List.of("SHA256", "SHA384", "SHA512")) {
      offer("Signature", hash + "withECDSA", onlyToVerify, () -> new EcdsaVerifier(hash));
    }
  }

  /** Allows the installation. It affects the whole JVM, so an embedded member must not call it. */
  public static void allow() {
    MAY_INSTALL.set(Runtime.getRuntime().maxMemory() >= HEAP_BYTES_MIN);
  }

  /** Counts a handshake of the JDK's engine. Does not block. */
  static void noteHandshake() {
    if (MINUTE.isDue()) {
      HANDSHAKES.set(0);
    }
    if (HANDSHAKES.incrementAndGet() == BUSY_HANDSHAKES && MAY_INSTALL.getAndSet(false)) {
      Thread.ofVirtual().name("fast-curves").start(FastCurves::install);
    }
  }

  /** Takes only the place of the JDK's provider: one that an operator has put first stays first. */
  static void install() {
    int jdk = List.of(Security.getProviders()).indexOf(Security.getProvider("SunEC"));
    try {
      if (jdk >= 0) {
        Security.insertProviderAt(new FastCurves().loaded(), jdk + 1); // positions begin at 1
      }
    } catch (GeneralSecurityException | SecurityException refused) {
      LoggerFactory.getLogger(FastCurves.class)
          .atDebug()
          .setCause(refused)
          .log("this JVM accepts no unsigned provider, so TLS keeps the JDK's curves");
    }
  }

  /** Loads the classes and tables, so that no event loop waits for them. */
  private FastCurves loaded() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("XDH", this);
    generator.initialize(NamedParameterSpec.X25519);
    KeyPair keys = generator.generateKeyPair();
    KeyAgreement agreement = KeyAgreement.getInstance("XDH", this);
    agreement.init(keys.getPrivate());
    agreement.doPhase(keys.getPublic(), true);
    EcdsaVerifier.load();
    return this;
  }

  private void offer(
      String type, String algorithm, Map<String, String> attributes, Supplier<?> engine) {
    putService(
        new Service(this, type, algorithm, NAME, List.of(), attributes) {
          @Override
          public Object newInstance(@Nullable Object unused) {
            return engine.get();
          }
        });
  }
}
