package io.conclave.net.tls;

import java.math.BigInteger;
import java.net.Socket;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Client certificates with which something is wrong, and the chains that come with them. */
final class OddCertificates {
  private static final String ALICE = "CN=alice";
  private static final Duration DAY = Duration.ofDays(1);
  private static final int CHAIN_MAX = 60;

  private final KeyPair alice;
  private final KeyPair authority;
  private final X509Certificate root;

  private OddCertificates(Certificates made) throws Exception {
    TlsMaterial ca = TlsFiles.of(made.file("ca.crt"), made.file("ca.key"), "").read();
    this.root = ca.chain().getFirst();
    this.authority = new KeyPair(root.getPublicKey(), ca.key().orElseThrow());
    this.alice = keys();
  }

  /** Returns the certificates by the name of their defect. */
  static Map<String, ClientCertificate> of(Certificates made) throws Exception {
    OddCertificates odd = new OddCertificates(made);
    Instant now = Instant.now();
    String ca = odd.root.getSubjectX500Principal().getName();
    KeyPair stranger = keys();
    Map<String, ClientCertificate> all = new LinkedHashMap<>();
    all.put("expired", odd.alone(ca, odd.authority, now.minus(DAY), 0, "SHA256"));
    all.put(
        "not yet valid", odd.alone(ca, odd.authority, now.plus(DAY.multipliedBy(3)), 0, "SHA256"));
    all.put("SHA-1", odd.alone(ca, odd.authority, now.plus(DAY), 0, "SHA1"));
    all.put("signed by a stranger", odd.alone(ca, stranger, now.plus(DAY), 0, "SHA256"));
    all.put("huge", odd.alone(ca, odd.authority, now.plus(DAY), 2 << 20, "SHA256"));
    all.put("its own authority", odd.alone(ALICE, odd.alice, now.plus(DAY), 0, "SHA256"));
    all.put("cyclic", odd.cyclic(now.plus(DAY)));
    all.put("longest", odd.longest(ca, now.plus(DAY)));
    return all;
  }

  /** Returns a certificate that is valid until {@code end}. */
  static ClientCertificate until(Instant end, Certificates made) throws Exception {
    OddCertificates odd = new OddCertificates(made);
    String ca = odd.root.getSubjectX500Principal().getName();
    return odd.alone(ca, odd.authority, end, 0, "SHA256");
  }

  /** A certificate chain and key that a client presents to every server. */
  record ClientCertificate(List<X509Certificate> chain, PrivateKey key) {
    SSLContext context(String authority) throws Exception {
      TlsMaterial trust = TlsFiles.of("", "", authority).read();
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          new KeyManager[] {new Always(this)},
          new TrustManager[] {trust.trust(AllowedNames.ANY)},
          null);
      return context;
    }
  }

  /**
   * @param end a day and a half after its beginning
   */
  private ClientCertificate alone(String issuer, KeyPair by, Instant end, int padding, String hash)
      throws Exception {
    X509Certificate leaf = signed(ALICE, alice, issuer, by, end, padding, hash);
    return new ClientCertificate(List.of(leaf, root), alice.getPrivate());
  }

  /** Two authorities that confirm each other. */
  private ClientCertificate cyclic(Instant end) throws Exception {
    KeyPair one = keys();
    KeyPair two = keys();
    return new ClientCertificate(
        List.of(
            signed(ALICE, alice, "CN=one", one, end, 0, "SHA256"),
            signed("CN=one", one, "CN=two", two, end, 0, "SHA256"),
            signed("CN=two", two, "CN=one", one, end, 0, "SHA256")),
        alice.getPrivate());
  }

  /** Returns a chain that is valid except for its length. */
  private ClientCertificate longest(String ca, Instant end) throws Exception {
    List<X509Certificate> chain = new ArrayList<>(List.of(root));
    KeyPair above = authority;
    String name = ca;
    for (int i = 0; i < CHAIN_MAX; i++) {
      KeyPair next = keys();
      chain.addFirst(signed("CN=a" + i, next, name, above, end, 0, "SHA256"));
      above = next;
      name = "CN=a" + i;
    }
    chain.addFirst(signed(ALICE, alice, name, above, end, 0, "SHA256"));
    return new ClientCertificate(List.copyOf(chain), alice.getPrivate());
  }

  private static X509Certificate signed(
      String subject, KeyPair own, String issuer, KeyPair by, Instant end, int padding, String hash)
      throws Exception {
    Instant begin = end.minus(DAY).minus(DAY.dividedBy(2));
    var builder =
        new JcaX509v3CertificateBuilder(
            new X500Name(issuer),
            BigInteger.valueOf(begin.toEpochMilli()),
            Date.from(begin),
            Date.from(end),
            new X500Name(subject),
            own.getPublic());
    builder.addExtension(
        Extension.basicConstraints, true, new BasicConstraints(!subject.equals(ALICE)));
    if (padding > 0) {
      var unknown = new ASN1ObjectIdentifier("1.3.6.1.4.1.99999.1");
      builder.addExtension(unknown, false, new DEROctetString(new byte[padding]));
    }
    String algorithm = by.getPrivate().getAlgorithm().equals("RSA") ? "withRSA" : "withECDSA";
    return new JcaX509CertificateConverter()
        .getCertificate(
            builder.build(new JcaContentSignerBuilder(hash + algorithm).build(by.getPrivate())));
  }

  private static KeyPair keys() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    return generator.generateKeyPair();
  }

  /**
   * Always presents the chain. The JDK's key manager would withhold one that none of the server's
   * CAs signed.
   */
  private static final class Always extends X509ExtendedKeyManager {
    private static final String ALIAS = "alice";
    private final ClientCertificate shown;

    Always(ClientCertificate shown) {
      this.shown = shown;
    }

    @Override
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
      return ALIAS;
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return ALIAS;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return shown.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return shown.key();
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return new String[0];
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return null;
    }
  }
}
