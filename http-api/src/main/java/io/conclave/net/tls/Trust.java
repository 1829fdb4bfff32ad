package io.conclave.net.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Verifies the other side's certificates by the rules of Go, which etcd 2 uses: a chain must lead
 * from the certificate to a trusted CA, and {@code extendedKeyUsage} must allow the use. {@code
 * keyUsage} is checked only for CAs. The JDK's own trust manager also requires {@code
 * digitalSignature} in it, which many recipes for certificates leave out.
 *
 * <p>The JDK's PKIX validator checks each chain. This class finds the chains, and adds the limits
 * of the trusted CA itself, which that validator ignores (ADR 8).
 *
 * <p>{@link ServerNames} verifies the host name, if the connection's parameters ask for that.
 *
 * @see <a href="https://go.dev/src/crypto/x509/verify.go">Go, verify.go</a>
 */
final class Trust extends X509ExtendedTrustManager {
  private static final String ANY_USE = "2.5.29.37.0";
  private static final Set<String> CLIENT = Set.of("1.3.6.1.5.5.7.3.2", ANY_USE);

  /** Extended key usages that allow server authentication, including two legacy equivalents. */
  private static final Set<String> SERVER =
      Set.of("1.3.6.1.5.5.7.3.1", ANY_USE, "2.16.840.1.113730.4.1", "1.3.6.1.4.1.311.10.3.3");

  /** Maximum number of presented certificates. It bounds the work an untrusted peer can cause. */
  private static final int CERTIFICATES_MAX = 10;

  private static final int KEY_CERT_SIGN = 5;

  private final List<X509Certificate> authorities;
  private final List<X509CRL> revoked;
  private final AllowedNames allowedNames;

  Trust(List<X509Certificate> authorities, List<X509CRL> revoked, AllowedNames allowedNames) {
    this.authorities = authorities;
    this.revoked = revoked;
    this.allowedNames = allowedNames;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] presented, String type)
      throws CertificateException {
    verify(presented, CLIENT, "clients");
    allowedNames.check(presented[0]);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] presented, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(presented, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] presented, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(presented, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] presented, String type)
      throws CertificateException {
    verify(presented, SERVER, "servers");
    allowedNames.check(presented[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] presented, String type, Socket socket)
      throws CertificateException {
    checkServerTrusted(presented, type);
    var secured = (SSLSocket) socket;
    checkHost(presented[0], secured.getSSLParameters(), secured.getHandshakeSession());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] presented, String type, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(presented, type);
    checkHost(presented[0], engine.getSSLParameters(), engine.getHandshakeSession());
  }

  private static void checkHost(X509Certificate server, SSLParameters wanted, SSLSession session)
      throws CertificateException {
    if (wanted.getEndpointIdentificationAlgorithm() != null) {
      ServerNames.check(server, Objects.requireNonNullElse(session.getPeerHost(), ""));
    }
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return trustedAuthorities().toArray(X509Certificate[]::new);
  }

  /** Returns the CAs that are valid now and not revoked. Their own issuers are not checked. */
  private List<X509Certificate> trustedAuthorities() {
    return authorities.stream().filter(one -> TlsFiles.isValidNow(one) && !isRevoked(one)).toList();
  }

  private void verify(X509Certificate[] presented, Set<String> uses, String whom)
      throws CertificateException {
    if (presented.length > CERTIFICATES_MAX) {
      throw new CertificateException(
          "the peer presented %d certificates, the limit is %d"
              .formatted(presented.length, CERTIFICATES_MAX));
    }
    List<X509Certificate> trusted = trustedAuthorities();
    if (trusted.isEmpty()) {
      throw new CertificateException(
          "all trusted CA certificates are revoked, expired or not yet valid");
    }
    if (trusted.contains(presented[0])) {
      checkUse(presented[0], uses, whom);
      return;
    }
    Optional<CertificateException> refusal = Optional.empty();
    for (List<X509Certificate> chain : chains(presented, trusted)) {
      try {
        validateInParts(chain);
        checkLimits(chain, uses.equals(SERVER));
        for (X509Certificate one : chain) {
          checkUse(one, uses, whom);
        }
        return;
      } catch (CertificateException refused) {
        refusal = refusal.or(() -> Optional.of(refused));
      }
    }
    throw refusal.orElseGet(() ->
        new CertificateException(
            "%s: it is not signed by a trusted CA; its issuer is %s"
                .formatted(name(presented[0]), presented[0].getIssuerX500Principal())));
  }

  private static void checkUse(X509Certificate certificate, Set<String> uses, String whom)
      throws CertificateException {
    List<String> allowed = certificate.getExtendedKeyUsage();
    if (allowed != null && allowed.stream().noneMatch(uses::contains)) {
      throw new CertificateException(
          "%s is not valid for %s: see its extendedKeyUsage".formatted(name(certificate), whom));
    }
  }

  private static String name(X509Certificate certificate) {
    return "the certificate of " + certificate.getSubjectX500Principal();
  }

  /** Whether the first certificate is revoked, or each of its chains has a revoked CA. */
  boolean revokes(X509Certificate[] presented) {
    if (Stream.concat(Stream.of(presented), authorities.stream()).noneMatch(this::isRevoked)) {
      return false;
    }
    List<List<X509Certificate>> chains = chains(presented, authorities);
    return isRevoked(presented[0])
        || (!chains.isEmpty()
            && chains.stream().allMatch(chain -> chain.stream().anyMatch(this::isRevoked)));
  }

  private boolean isRevoked(X509Certificate certificate) {
    return revoked.stream().anyMatch(list -> list.isRevoked(certificate));
  }

  /**
   * Returns the chains from the first certificate through the others, in any order, to a trusted
   * CA. Each certificate is followed only once, so that a malicious set cannot make the search
   * slow.
   */
  private static List<List<X509Certificate>> chains(
      X509Certificate[] presented, List<X509Certificate> trusted) {
    List<X509Certificate> unused = new ArrayList<>(List.of(presented).subList(1, presented.length));
    unused.removeIf(one -> !isCa(one) || !TlsFiles.isValidNow(one) || trusted.contains(one));
    List<List<X509Certificate>> complete = new ArrayList<>();
    Deque<List<X509Certificate>> partial = new ArrayDeque<>(List.of(List.of(presented[0])));
    while (!partial.isEmpty()) {
      List<X509Certificate> chain = partial.remove();
      for (X509Certificate authority : trusted) {
        if (TlsFiles.isSignedBy(chain.getLast(), authority)
            && (isCa(authority) || isOldRoot(authority))) {
          complete.add(extended(chain, authority));
        }
      }
      for (X509Certificate next : List.copyOf(unused)) {
        if (TlsFiles.isSignedBy(chain.getLast(), next)) {
          unused.remove(next);
          partial.add(extended(chain, next));
        }
      }
    }
    return complete;
  }

  private static List<X509Certificate> extended(
      List<X509Certificate> chain, X509Certificate issuer) {
    return Stream.concat(chain.stream(), Stream.of(issuer)).toList();
  }

  private static boolean isCa(X509Certificate certificate) {
    boolean[] usage = certificate.getKeyUsage();
    return certificate.getBasicConstraints() >= 0 && (usage == null || usage[KEY_CERT_SIGN]);
  }

  /**
   * Before version 3, a certificate cannot declare itself a CA. Only a self-signed one may be one.
   */
  private static boolean isOldRoot(X509Certificate certificate) {
    return certificate.getVersion() < 3 && TlsFiles.isSignedBy(certificate, certificate);
  }

  /**
   * Checks the path lengths, and the name constraints of all CAs. Unlike the JDK, Go also counts an
   * intermediate that has the same subject as its issuer.
   */
  private static void checkLimits(List<X509Certificate> chain, boolean isServer)
      throws CertificateException {

    for (int depth = 0; depth < chain.size() - 1; depth++) {
      X509Certificate issuer = chain.get(depth + 1);
      if (isCa(issuer) && depth > issuer.getBasicConstraints()) {
        throw new CertificateException(
            "%s allows %d intermediate CAs (pathlen), but %s has %d"
                .formatted(
                    name(issuer), issuer.getBasicConstraints(), name(chain.getFirst()), depth));
      }
      for (int below = 0; below <= depth && limitsNames(issuer); below++) {
        IssuerNames.check(issuer, chain.get(below), isServer && below == 0);
      }
    }
  }

  private static boolean limitsNames(X509Certificate authority) {
    return authority.getExtensionValue(IssuerNames.CONSTRAINTS) != null;
  }

  /**
   * Makes each CA with name constraints the trust anchor of the part below it. The JDK then leaves
   * the constraints to {@link #checkLimits}; it would take a user's common name for a host.
   */
  private void validateInParts(List<X509Certificate> chain) throws CertificateException {
    int from = 0;
    for (int to = 1; to < chain.size(); to++) {
      if (to == chain.size() - 1 || limitsNames(chain.get(to))) {
        validate(chain.subList(from, to + 1));
        from = to;
      }
    }
  }

  /**
   * Validates the chain by RFC 5280, and rejects revoked certificates and SHA-1 or MD signatures.
   */
  private void validate(List<X509Certificate> chain) throws CertificateException {
    List<X509Certificate> path = new ArrayList<>(chain);
    TrustAnchor authority = new TrustAnchor(path.removeLast(), null);
    for (X509Certificate one : path) {
      if (isRevoked(one)) {
        throw new CertificateException(name(one) + " is revoked");
      }
      if (one.getSigAlgName().matches("(SHA1|MD\\d)with.*")) {
        throw new CertificateException(name(one) + " is signed with " + one.getSigAlgName());
      }
    }
    try {
      PKIXParameters rules = new PKIXParameters(Set.of(authority));
      rules.setRevocationEnabled(false);
      rules.setPolicyQualifiersRejected(false);
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), rules);
    } catch (CertificateException refused) {
      throw refused;
    } catch (InvalidAlgorithmParameterException broken) {
      throw new IllegalStateException("the trusted CA was rejected as a trust anchor", broken);
    } catch (GeneralSecurityException refused) {
      throw new CertificateException(name(path.getFirst()) + ": " + refused.getMessage(), refused);
    }
  }
}
