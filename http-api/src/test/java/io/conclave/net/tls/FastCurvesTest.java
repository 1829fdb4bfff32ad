package io.conclave.net.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.waiting.Deadline;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.interfaces.ECPublicKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.NamedParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.security.spec.XECPublicKeySpec;
import java.time.Duration;
import java.util.Arrays;
import javax.crypto.KeyAgreement;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares {@link FastCurves} with the JDK's provider, whose results it must not change. */
@ResourceLock(FastCurves.NAME)
final class FastCurvesTest {
  private static final Provider JDK = Security.getProvider("SunEC");
  private static final Provider FAST = new FastCurves();
  private static final byte[] MESSAGE = {1, 2, 3};

  /** This generator repeats its numbers if it gets a seed before its first use. */
  private final SecureRandom random = SecureRandom.getInstance("SHA1PRNG");

  FastCurvesTest() throws GeneralSecurityException {
    random.setSeed(Long.getLong("conclave.seed", 1));
  }

  @AfterEach
  void uninstall() {
    Security.removeProvider(FastCurves.NAME);
  }

  @Test
  void manyHandshakesInstallItButTheJdkStillSigns() throws Exception {
    FastCurves.allow();
    Deadline.after(Duration.ofMinutes(1))
        .await(
            () -> "the provider",
            () -> {
              for (int handshake = 0; handshake < FastCurves.BUSY_HANDSHAKES; handshake++) {
                FastCurves.noteHandshake();
              }
              return Security.getProvider(FastCurves.NAME) != null;
            });
    KeyPair keys = keys("EC", new ECGenParameterSpec("secp256r1"), JDK);
    Signature verifier = Signature.getInstance("SHA256withECDSA");
    verifier.initVerify(keys.getPublic());
    Signature signer = Signature.getInstance("SHA256withECDSA");
    signer.initSign(keys.getPrivate());

    assertEquals(FastCurves.NAME, verifier.getProvider().getName());
    assertEquals(FastCurves.NAME, KeyAgreement.getInstance("XDH").getProvider().getName());
    assertEquals(JDK, signer.getProvider());
  }

  @ParameterizedTest
  @CsvSource({"secp256r1,SHA256", "secp256r1,SHA512", "secp384r1,SHA384", "secp521r1,SHA256"})
  void validSignaturesNeedNoJdkAndDamagedOnesAreRefused(String curve, String hash)
      throws Exception {
    byte[] digest = MessageDigest.getInstance(hash).digest(MESSAGE);
    for (int round = 0; round < 10; round++) {
      KeyPair keys = keys("EC", new ECGenParameterSpec(curve), JDK);
      byte[] signature = sign(hash, keys.getPrivate(), JDK);
      assertTrue(EcdsaVerifier.confirms((ECPublicKey) keys.getPublic(), digest, signature));
      assertBothFind(true, hash, keys.getPublic(), signature);

      assertBothFind(false, hash, keys.getPublic(), Arrays.copyOf(signature, signature.length + 1));
      signature[random.nextInt(signature.length)] ^= (byte) (1 << random.nextInt(8));
      assertBothFind(false, hash, keys.getPublic(), signature);
    }
  }

  @Test
  void aNumberWithoutItsSignByteIsStillAccepted() throws Exception {
    KeyPair keys = keys("EC", new ECGenParameterSpec("secp256r1"), JDK);
    byte[] strict;
    do {
      strict = sign("SHA256", keys.getPrivate(), JDK);
    } while (strict[3] != 33); // the length of the first number, with a leading zero
    byte[] lax = Arrays.copyOfRange(strict, 1, strict.length);
    System.arraycopy(new byte[] {strict[0], (byte) (strict[1] - 1), strict[2], 32}, 0, lax, 0, 4);

    assertBothFind(true, "SHA256", keys.getPublic(), lax);
  }

  @Test
  void aCurveThatTheJdkLacksIsStillRefused() throws Exception {
    var library = new BouncyCastleProvider();
    KeyPair keys = keys("EC", new ECGenParameterSpec("secp256k1"), library);
    var encoded = new X509EncodedKeySpec(keys.getPublic().getEncoded());
    PublicKey key = KeyFactory.getInstance("EC", JDK).generatePublic(encoded);

    assertBothFind(false, "SHA256", key, sign("SHA256", keys.getPrivate(), library));
  }

  @Test
  void aKeyBesideItsCurveIsRefused() throws Exception {
    KeyPair keys = keys("EC", new ECGenParameterSpec("secp256r1"), JDK);
    var valid = (ECPublicKey) keys.getPublic();
    var beside = new ECPoint(valid.getW().getAffineX(), BigInteger.TEN);
    PublicKey key =
        KeyFactory.getInstance("EC", JDK)
            .generatePublic(new ECPublicKeySpec(beside, valid.getParams()));

    assertBothFind(false, "SHA256", key, sign("SHA256", keys.getPrivate(), JDK));
    assertFalse(EcdsaVerifier.confirms(valid, MESSAGE, new byte[0]));
  }

  /** One of 256 secrets begins with a zero, which must not be dropped. */
  @ParameterizedTest
  @CsvSource({"X25519,600", "X448,5"})
  void bothSidesFindTheSameSecret(String group, int rounds) throws Exception {
    KeyPair client = keys("XDH", new NamedParameterSpec(group), JDK);
    for (int round = 0; round < rounds; round++) {
      KeyPair server = keys("XDH", new NamedParameterSpec(group), FAST);
      assertArrayEquals(
          secret(client.getPrivate(), server.getPublic(), JDK),
          secret(server.getPrivate(), client.getPublic(), FAST));
    }
  }

  @Test
  void aPointOfSmallOrderGivesNoSecret() throws Exception {
    KeyPair server = keys("XDH", NamedParameterSpec.X25519, FAST);
    PublicKey weak =
        KeyFactory.getInstance("XDH", JDK)
            .generatePublic(new XECPublicKeySpec(NamedParameterSpec.X25519, BigInteger.ONE));

    assertThrows(Exception.class, () -> secret(server.getPrivate(), weak, FAST));
  }

  private KeyPair keys(String algorithm, AlgorithmParameterSpec curve, Provider provider)
      throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm, provider);
    generator.initialize(curve, random);
    return generator.generateKeyPair();
  }

  private byte[] sign(String hash, PrivateKey key, Provider provider)
      throws GeneralSecurityException {
    Signature signer = Signature.getInstance(hash + "withECDSA", provider);
    signer.initSign(key, random);
    signer.update(MESSAGE);
    return signer.sign();
  }

  private static void assertBothFind(boolean valid, String hash, PublicKey key, byte[] signature)
      throws GeneralSecurityException {
    assertEquals(valid, accepts(JDK, hash, key, signature), "the JDK");
    assertEquals(valid, accepts(FAST, hash, key, signature), "FastCurves");
  }

  private static boolean accepts(Provider provider, String hash, PublicKey key, byte[] signature)
      throws GeneralSecurityException {
    Signature verifier = Signature.getInstance(hash + "withECDSA", provider);
    verifier.initVerify(key);
    verifier.update(MESSAGE);
    try {
      return verifier.verify(signature);
    } catch (SignatureException refused) {
      return false;
    }
  }

  private static byte[] secret(PrivateKey own, PublicKey other, Provider provider)
      throws GeneralSecurityException {
    KeyAgreement agreement = KeyAgreement.getInstance("XDH", provider);
    agreement.init(own);
    agreement.doPhase(other, true);
    return agreement.generateSecret("TlsPremasterSecret").getEncoded();
  }
}
