package io.conclave.net.tls;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toUnmodifiableMap;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.security.interfaces.ECPublicKey;
import java.util.Map;
import java.util.stream.Stream;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.crypto.params.ECDomainParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.signers.ECDSASigner;
import org.bouncycastle.crypto.signers.StandardDSAEncoding;
import org.jspecify.annotations.Nullable;

/**
 * Verifies ECDSA signatures for {@link FastCurves}, and accepts exactly those that the JDK accepts.
 * Bouncy Castle knows more curves and fewer encodings than the JDK. So it gets only the JDK's
 * curves, and the JDK decides on every signature that it does not confirm.
 */
final class EcdsaVerifier extends SignatureSpi {
  /** The curves by their order, which tells named curves apart. The JDK reads no others. */
  private static final Map<BigInteger, ECDomainParameters> CURVES =
      Stream.of("P-256", "P-384", "P-521")
          .map(name -> new ECDomainParameters(CustomNamedCurves.getByName(name)))
          .collect(toUnmodifiableMap(ECDomainParameters::getN, curve -> curve));

  /** The longest signature on P-521. It also limits the nesting that the parser can meet. */
  private static final int SIGNATURE_BYTES_MAX = 139;

  private final String hash;
  private final ByteArrayOutputStream message = new ByteArrayOutputStream();
  private @Nullable ECPublicKey key;

  EcdsaVerifier(String hash) {
    this.hash = hash;
  }

  /** Loads the classes of a verification. */
  static void load() {
    for (ECDomainParameters curve : CURVES.values()) {
      var signer = new ECDSASigner();
      signer.init(false, new ECPublicKeyParameters(curve.getG(), curve));
      signer.verifySignature(new byte[] {1}, BigInteger.TWO, BigInteger.TEN);
    }
  }

  @Override
  protected void engineInitVerify(PublicKey signer) throws InvalidKeyException {
    if (!(signer instanceof ECPublicKey onCurve)) {
      throw new InvalidKeyException("ECDSA needs an EC key, not " + signer.getAlgorithm());
    }
    key = onCurve;
    message.reset();
  }

  @Override
  protected void engineUpdate(byte next) {
    message.write(next);
  }

  @Override
  protected void engineUpdate(byte[] bytes, int offset, int length) {
    message.write(bytes, offset, length);
  }

  @Override
  protected boolean engineVerify(byte[] signature) throws SignatureException {
    byte[] signed = message.toByteArray();
    message.reset();
    try {
      if (confirms(
          requireNonNull(key), MessageDigest.getInstance(hash).digest(signed), signature)) {
        return true;
      }
      Signature jdk = Signature.getInstance(hash + "withECDSA", "SunEC");
      jdk.initVerify(key);
      jdk.update(signed);
      return jdk.verify(signature);
    } catch (GeneralSecurityException refused) {
      throw new SignatureException(refused.getMessage(), refused);
    }
  }

  /** Returns whether Bouncy Castle finds the signature valid. */
  static boolean confirms(ECPublicKey key, byte[] digest, byte[] signature) {
    ECDomainParameters curve = CURVES.get(key.getParams().getOrder());
    if (curve == null || signature.length > SIGNATURE_BYTES_MAX) {
      return false;
    }
    try {
      BigInteger[] numbers = StandardDSAEncoding.INSTANCE.decode(curve.getN(), signature);
      var point = curve.getCurve().createPoint(key.getW().getAffineX(), key.getW().getAffineY());
      var signer = new ECDSASigner();
      signer.init(false, new ECPublicKeyParameters(point, curve));
      return signer.verifySignature(digest, numbers[0], numbers[1]);
    } catch (IOException | RuntimeException malformed) {
      return false;
    }
  }

  @Override
  protected void engineInitSign(PrivateKey own) throws InvalidKeyException {
    throw new InvalidKeyException("only the JDK signs, because it does so in constant time");
  }

  @Override
  protected byte[] engineSign() throws SignatureException {
    throw new SignatureException("this engine only verifies");
  }

  @Override
  @Deprecated
  protected void engineSetParameter(String name, Object value) {
    throw new InvalidParameterException("ECDSA has no parameters");
  }

  @Override
  @Deprecated
  protected Object engineGetParameter(String name) {
    throw new InvalidParameterException("ECDSA has no parameters");
  }
}
