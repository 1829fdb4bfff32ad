package io.conclave.net.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import org.bouncycastle.asn1.pkcs.RSAPublicKey;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;

/** Reads keys that are used without a certificate, such as those that sign tokens. */
public final class KeyFiles {
  private KeyFiles() {}

  /** Returns all bytes of a file. */
  public static byte[] secret(String file) throws UnusableFile {
    return PemFile.read(file).text().getBytes(ISO_8859_1);
  }

  /** Returns the first private key in a PEM file. */
  public static PrivateKey privateKey(String file) throws UnusableFile {
    return PemFile.read(file).key();
  }

  /** Returns the first public key in a PEM file, or else the key of its first certificate. */
  public static PublicKey publicKey(String file) throws UnusableFile {
    PemFile pem = PemFile.read(file);
    List<PemFile.Block> keys = pem.blocks("PUBLIC KEY");
    if (keys.isEmpty()) {
      if (pem.blocks("CERTIFICATE").isEmpty()) {
        throw new UnusableFile(file, "there is no public key or certificate in it");
      }
      return pem.certificates().getFirst().getPublicKey();
    }
    try {
      if (keys.getFirst().label().startsWith("RSA")) {
        RSAPublicKey pkcs1 = RSAPublicKey.getInstance(keys.getFirst().bytes());
        return decoded(new RSAKeyParameters(false, pkcs1.getModulus(), pkcs1.getPublicExponent()));
      }
      return decoded(keys.getFirst().bytes());
    } catch (GeneralSecurityException | IOException | RuntimeException broken) {
      throw new UnusableFile(file, "the public key is damaged, or not RSA, EC or Ed25519");
    }
  }

  /** Computes the public key of the first private key in a PEM file, which the JDK cannot do. */
  public static PublicKey publicKeyOfPrivate(String file) throws UnusableFile {
    byte[] pkcs8 = privateKey(file).getEncoded();
    try {
      return decoded(
          switch (PrivateKeyFactory.createKey(pkcs8)) {
            case RSAPrivateCrtKeyParameters rsa ->
                new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
            case ECPrivateKeyParameters ec ->
                new ECPublicKeyParameters(
                    ec.getParameters().getG().multiply(ec.getD()), ec.getParameters());
            case Ed25519PrivateKeyParameters ed -> ed.generatePublicKey();
            default -> throw new InvalidKeySpecException("unknown type");
          });
    } catch (GeneralSecurityException | IOException | RuntimeException broken) {
      throw new UnusableFile(file, "the key is damaged, or not RSA, EC or Ed25519");
    }
  }

  private static PublicKey decoded(AsymmetricKeyParameter key)
      throws GeneralSecurityException, IOException {
    return decoded(SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(key).getEncoded());
  }

  private static PublicKey decoded(byte[] x509) throws GeneralSecurityException {
    for (String algorithm : List.of("RSA", "EC", "EdDSA")) {
      try {
        return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(x509));
      } catch (InvalidKeySpecException another) {
        // Try the next algorithm.
      }
    }
    throw new InvalidKeySpecException("unknown type");
  }
}
