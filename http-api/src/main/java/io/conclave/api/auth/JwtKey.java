package io.conclave.api.auth;

import io.conclave.api.auth.TokenOptions.Invalid;
import io.conclave.net.tls.KeyFiles;
import io.conclave.net.tls.UnusableFile;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.interfaces.ECKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A signing method of RFC 7518 or RFC 8037 with its keys. The JDK computes the signatures. */
sealed interface JwtKey {
  Pattern METHODS = Pattern.compile("(HS|RS|PS|ES)(256|384|512)|EdDSA");

  /** Returns the method's name, as in the header of a token. */
  String method();

  /** Returns the signature of {@code text}, or empty if there is only a public key. */
  Optional<byte[]> sign(byte[] text);

  boolean verifies(byte[] text, byte[] signature);

  /**
   * Reads the keys, and checks that they suit the method and each other.
   *
   * @param privateFile the file of the private key or the shared secret; may be empty
   * @param publicFile the file of the public key or its certificate; may be empty
   */
  static JwtKey read(String method, String privateFile, String publicFile) throws Invalid {
    if (!METHODS.matcher(method).matches()) {
      throw new Invalid(
          "sign-method must be HS, RS, PS or ES followed by 256, 384 or 512, or EdDSA");
    }
    try {
      return method.startsWith("HS")
          ? Secret.read(method, privateFile)
          : Pair.read(method, privateFile, publicFile);
    } catch (UnusableFile unusable) {
      throw new Invalid(unusable);
    }
  }

  /** A shared secret for HMAC: all bytes of its file. */
  record Secret(String method, SecretKeySpec secret) implements JwtKey {
    private static JwtKey read(String method, String file) throws Invalid, UnusableFile {
      byte[] secret = file.isEmpty() ? new byte[0] : KeyFiles.secret(file);
      if (secret.length == 0) {
        throw new Invalid(method + " needs priv-key, a file with the secret");
      }
      return new Secret(method, new SecretKeySpec(secret, "HmacSHA" + method.substring(2)));
    }

    @Override
    public Optional<byte[]> sign(byte[] text) {
      try {
        Mac mac = Mac.getInstance(secret.getAlgorithm());
        mac.init(secret);
        return Optional.of(mac.doFinal(text));
      } catch (GeneralSecurityException impossible) {
        throw new IllegalStateException(impossible);
      }
    }

    @Override
    public boolean verifies(byte[] text, byte[] signature) {
      return MessageDigest.isEqual(sign(text).orElseThrow(), signature);
    }
  }

  /** A public key, and its private key if this member issues tokens. */
  record Pair(String method, Optional<PrivateKey> privateKey, PublicKey publicKey)
      implements JwtKey {
    private static JwtKey read(String method, String privateFile, String publicFile)
        throws Invalid, UnusableFile {
      if (privateFile.isEmpty() && publicFile.isEmpty()) {
        throw new Invalid(method + " needs priv-key, or pub-key to only verify tokens");
      }
      var pair =
          new Pair(
              method,
              privateFile.isEmpty()
                  ? Optional.empty()
                  : Optional.of(KeyFiles.privateKey(privateFile)),
              publicFile.isEmpty()
                  ? KeyFiles.publicKeyOfPrivate(privateFile)
                  : KeyFiles.publicKey(publicFile));
      pair.check();
      return pair;
    }

    private void check() throws Invalid {
      byte[] text = {1};
      try {
        algorithm().initVerify(publicKey);
        if (publicKey instanceof ECKey curve
            && curve.getParams().getOrder().bitLength() != (bits() == 512 ? 521 : bits())) {
          throw new Invalid("the curve of the key does not suit sign-method=" + method);
        }
        if (privateKey.isPresent() && !verifies(text, signature(privateKey.get(), text))) {
          throw new Invalid("pub-key does not belong to priv-key");
        }
      } catch (GeneralSecurityException unsuitable) {
        throw new Invalid("the type or size of a key does not suit sign-method=" + method);
      }
    }

    private int bits() {
      return Integer.parseInt(method.substring(2));
    }

    private Signature algorithm() throws GeneralSecurityException {
      return switch (method.substring(0, 2)) {
        case "RS" -> Signature.getInstance("SHA" + bits() + "withRSA");
        case "ES" -> Signature.getInstance("SHA" + bits() + "withECDSAinP1363Format");
        case "PS" -> {
          String hash = "SHA-" + bits();
          Signature pss = Signature.getInstance("RSASSA-PSS");
          pss.setParameter(
              new PSSParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), bits() / 8, 1));
          yield pss;
        }
        default -> Signature.getInstance("Ed25519");
      };
    }

    private byte[] signature(PrivateKey key, byte[] text) throws GeneralSecurityException {
      Signature signer = algorithm();
      signer.initSign(key);
      signer.update(text);
      return signer.sign();
    }

    @Override
    public Optional<byte[]> sign(byte[] text) {
      try {
        return privateKey.isEmpty()
            ? Optional.empty()
            : Optional.of(signature(privateKey.get(), text));
      } catch (GeneralSecurityException checkedAtStart) {
        throw new IllegalStateException(checkedAtStart);
      }
    }

    @Override
    public boolean verifies(byte[] text, byte[] signature) {
      try {
        Signature verifier = algorithm();
        verifier.initVerify(publicKey);
        verifier.update(text);
        return verifier.verify(signature);
      } catch (SignatureException malformed) {
        return false;
      } catch (GeneralSecurityException checkedAtStart) {
        throw new IllegalStateException(checkedAtStart);
      }
    }

    /** Omits the keys, which must never appear in a log. */
    @Override
    public String toString() {
      return method;
    }
  }
}
