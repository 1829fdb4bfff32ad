package io.conclave.net.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of a PEM file (RFC 7468); text outside its blocks is ignored. The JDK parses
 * certificates, revocation lists and PKCS#8 keys. The older RSA and EC keys that OpenSSL and cfssl
 * write are wrapped as PKCS#8, because loading Bouncy Castle would take half a second (ADR 7).
 */
public record PemFile(String name, String text) {
  private static final int BYTES_MAX = 4 << 20;
  private static final int DER_SEQUENCE = 0x30;
  private static final int DER_OCTETS = 0x04;

  /** The tag of the curve in an EC key (RFC 5915, 3). */
  private static final int DER_CURVE = 0xa0;

  // The version of PKCS#8, and the contents of its field for the algorithm (RFC 5208, 5).
  private static final byte[] VERSION_0 = HexFormat.of().parseHex("020100");
  private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d0101010500");
  private static final byte[] EC_WITHOUT_CURVE = HexFormat.of().parseHex("06072a8648ce3d0201");

  /**
   * Matches a PEM block, even one without an END line, so that a truncated file is not mistaken for
   * a complete one.
   */
  private static final Pattern BLOCK =
      Pattern.compile(
          "-----BEGIN ([A-Z0-9 ]+)-----(.*?)(?:-----END \\1-----|(?=-----BEGIN )|\\z)",
          Pattern.DOTALL);

  record Block(String label, String text) {
    byte[] bytes() {
      return Base64.getMimeDecoder().decode(text);
    }

    /**
     * Parses this block as a certificate.
     *
     * @throws IllegalArgumentException if the block is not valid Base64
     */
    X509Certificate certificate() throws GeneralSecurityException {
      return (X509Certificate) x509().generateCertificate(in(this));
    }
  }

  /**
   * Reads the file {@code name}.
   *
   * @throws UnusableFile with etcd's message if the file cannot be opened
   */
  public static PemFile read(String name) throws UnusableFile {
    return read(Path.of(name), name);
  }

  /** Reads a file whose name, which is for messages, may not lead back to it in this locale. */
  static PemFile read(Path file, String name) throws UnusableFile {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(BYTES_MAX + 1);
      if (bytes.length > BYTES_MAX) {
        throw new UnusableFile(name, "it is longer than " + BYTES_MAX + " bytes");
      }
      return new PemFile(name, new String(bytes, ISO_8859_1));
    } catch (UnusableFile tooLong) {
      throw tooLong;
    } catch (NoSuchFileException missing) {
      throw new UnusableFile("open " + name, "no such file or directory");
    } catch (AccessDeniedException denied) {
      throw new UnusableFile("open " + name, "permission denied");
    } catch (IOException failed) {
      throw new UnusableFile("read " + name, String.valueOf(failed.getMessage()));
    }
  }

  /** Returns only the file name, because the text may contain a private key. */
  @Override
  public String toString() {
    return name;
  }

  /** Returns all certificates in the file, and throws if there is none. */
  List<X509Certificate> certificates() throws UnusableFile {
    return certificates(false);
  }

  /**
   * Returns the certificates of a file of CAs. One with an empty name does not spoil the others.
   */
  public List<X509Certificate> authorities() throws UnusableFile {
    List<X509Certificate> named = certificates(true);
    return named.isEmpty() ? certificates() : named;
  }

  private List<X509Certificate> certificates(boolean skipsEmptyNames) throws UnusableFile {
    List<X509Certificate> certificates = new ArrayList<>();
    for (Block block : blocks("CERTIFICATE")) {
      try {
        certificates.add(block.certificate());
      } catch (GeneralSecurityException | IllegalArgumentException broken) {
        if (!skipsEmptyNames || !EmptyName.isCauseOf(broken)) {
          throw new UnusableFile(name, "a certificate in it " + problem(broken));
        }
      }
    }
    if (certificates.isEmpty() && !skipsEmptyNames) {
      throw new UnusableFile(name, "there is no certificate in it");
    }
    return certificates;
  }

  /**
   * Describes a parse error. Duplicate extensions get their own advice: OpenSSL 1.1 can create such
   * certificates, but rejects them, as Go does.
   */
  private static String problem(Exception broken) {
    if (EmptyName.isCauseOf(broken)) {
      return EmptyName.PROBLEM;
    }
    String reason = String.valueOf(broken.getMessage());
    return reason.contains("Duplicate extensions")
        ? "has a duplicate extension: issue it again with each extension once"
        : "is damaged: " + reason.replaceFirst(".*Exception: ", "");
  }

  /**
   * Returns all certificate revocation lists in the file, and throws if there is none. The file may
   * also be in DER, which is the only format that etcd 3.6 reads.
   */
  List<X509CRL> revocations() throws UnusableFile {
    List<X509CRL> revocations = new ArrayList<>();
    try {
      for (Block block : blocks("X509 CRL")) {
        revocations.add((X509CRL) x509().generateCRL(in(block)));
      }
      if (revocations.isEmpty() && text.indexOf(DER_SEQUENCE) == 0) {
        x509()
            .generateCRLs(new ByteArrayInputStream(text.getBytes(ISO_8859_1)))
            .forEach(list -> revocations.add((X509CRL) list));
      }
    } catch (GeneralSecurityException | IllegalArgumentException broken) {
      String problem = EmptyName.isCauseOf(broken) ? EmptyName.PROBLEM : "is damaged";
      throw new UnusableFile(name, "a list of revoked certificates in it " + problem);
    }
    if (revocations.isEmpty()) {
      throw new UnusableFile(name, "there is no list of revoked certificates (X509 CRL) in it");
    }
    return revocations;
  }

  /** Returns the first private key in the file. */
  PrivateKey key() throws UnusableFile {
    List<Block> keys = blocks("PRIVATE KEY");
    if (keys.isEmpty()) {
      throw new UnusableFile(name, "there is no private key in it");
    }
    Block key = keys.getFirst();
    if (key.label().startsWith("ENCRYPTED") || key.text().contains("ENCRYPTED")) {
      throw new UnusableFile(
          name, "the key is encrypted; 'openssl pkey -in OLD -out NEW' writes an unencrypted copy");
    }
    try {
      return key(key.label().equals("PRIVATE KEY") ? key.bytes() : toPkcs8(key));
    } catch (GeneralSecurityException | RuntimeException broken) {
      throw new UnusableFile(name, "the key is damaged, or neither RSA nor EC with a named curve");
    }
  }

  List<Block> blocks(String kind) {
    List<Block> blocks = new ArrayList<>();
    for (Matcher at = BLOCK.matcher(text); at.find(); ) {
      if (at.group(1).endsWith(kind)) {
        blocks.add(new Block(at.group(1), at.group(2)));
      }
    }
    return blocks;
  }

  private static InputStream in(Block block) {
    return new ByteArrayInputStream(block.bytes());
  }

  private static CertificateFactory x509() throws CertificateException {
    return CertificateFactory.getInstance("X.509");
  }

  private static PrivateKey key(byte[] pkcs8) throws GeneralSecurityException {
    for (String algorithm : List.of("RSA", "EC", "EdDSA")) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      } catch (InvalidKeySpecException another) {
        // Try the next algorithm.
      }
    }
    throw new InvalidKeySpecException("unknown");
  }

  /** Converts a PKCS#1 or SEC1 key to PKCS#8. */
  private static byte[] toPkcs8(Block old) {
    byte[] key = old.bytes();
    byte[] algorithm =
        old.label().equals("RSA PRIVATE KEY")
            ? der(DER_SEQUENCE, RSA)
            : der(DER_SEQUENCE, EC_WITHOUT_CURVE, curveOf(key));
    return der(DER_SEQUENCE, VERSION_0, algorithm, der(DER_OCTETS, key));
  }

  /** Throws an unchecked exception if the key is malformed or has no curve. */
  private static byte[] curveOf(byte[] sec1) {
    ByteBuffer in = ByteBuffer.wrap(sec1, 1, sec1.length - 1);
    readLength(in);
    while (true) {
      int tag = Byte.toUnsignedInt(in.get());
      byte[] content = new byte[readLength(in)];
      in.get(content);
      if (tag == DER_CURVE) {
        return content;
      }
    }
  }

  private static int readLength(ByteBuffer in) {
    int first = Byte.toUnsignedInt(in.get());
    return switch (first) {
      case 0x81 -> Byte.toUnsignedInt(in.get());
      case 0x82 -> Short.toUnsignedInt(in.getShort());
      default -> first;
    };
  }

  /** Encodes a DER value of up to 64 KiB, which fits keys of all supported sizes. */
  private static byte[] der(int tag, byte[]... parts) {
    var content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    var value = new ByteArrayOutputStream();
    value.write(tag);
    if (content.size() > 0xff) {
      value.write(0x82);
      value.write(content.size() >> Byte.SIZE);
    } else if (content.size() > 0x7f) {
      value.write(0x81);
    }
    value.write(content.size());
    value.writeBytes(content.toByteArray());
    return value.toByteArray();
  }
}
