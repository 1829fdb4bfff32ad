package io.conclave.net.tls;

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
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import javax.net.ssl.X509TrustManager;

/**
 * Verifies the other side's certificates by the rules of Go, which etcd 2 uses: a chain must lead
 * from the certificate to a trusted CA, and {@code extendedKeyUsage} must allow the use. {@code
 * keyUsage} is checked only for CAs. The JDK's own trust manager also requires {@code
 * digitalSignature} in it, which many recipes for certificates leave out.
 *
 * <p>The JDK wraps a plain {@link X509TrustManager} to add host name verification, if that is
 * enabled.
 *
 * @see <a href="https://go.dev/src/crypto/x509/verify.go">Go, verify.go</a>
 */
final class Trust implements X509TrustManager {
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
  }

  @Override
  public void checkServerTrusted(X509Certificate[] presented, String type)
      throws CertificateException {
    verify(presented, SERVER, "servers");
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
    Deque<X509Certificate> chain = new ArrayDeque<>(List.of(presented[0]));
    if (!trusted.contains(presented[0])) {
      if (!extendToAuthority(chain, new ArrayList<>(Arrays.asList(presented)), trusted)) {
        throw new CertificateException(
            "%s: it is not signed by a trusted CA; its issuer is %s"
                .formatted(name(presented[0]), presented[0].getIssuerX500Principal()));
      }
      validate(chain);
    }
    for (X509Certificate one : chain) {
      List<String> allowed = one.getExtendedKeyUsage();
      if (allowed != null && allowed.stream().noneMatch(uses::contains)) {
        throw new CertificateException(
            "%s is not valid for %s: see its extendedKeyUsage".formatted(name(one), whom));
      }
    }
    allowedNames.check(presented[0]);
  }

  private static String name(X509Certificate certificate) {
    return "the certificate of " + certificate.getSubjectX500Principal();
  }

  private boolean isRevoked(X509Certificate certificate) {
    return revoked.stream().anyMatch(list -> list.isRevoked(certificate));
  }

  /**
   * Extends {@code chain} to a trusted CA through the other presented certificates, in any order,
   * and returns whether that succeeded. Each certificate is tried only once, so that a malicious
   * set cannot make the search slow.
   */
  private static boolean extendToAuthority(
      Deque<X509Certificate> chain,
      List<X509Certificate> untried,
      Collection<X509Certificate> authorities) {
    X509Certificate last = chain.getLast();
    for (X509Certificate authority : authorities) {
      if (maySign(authority) && TlsFiles.isSignedBy(last, authority)) {
        chain.addLast(authority);
        return true;
      }
    }
    for (X509Certificate next : List.copyOf(untried)) {
      if (untried.contains(next)
          && maySign(next)
          && TlsFiles.isValidNow(next)
          && TlsFiles.isSignedBy(last, next)) {
        untried.remove(next);
        chain.addLast(next);
        if (extendToAuthority(chain, untried, authorities)) {
          return true;
        }
        chain.removeLast();
      }
    }
    return false;
  }

  /**
   * Returns whether the certificate may act as a CA. Old ones, before version 3, cannot declare
   * that and are accepted.
   */
  private static boolean maySign(X509Certificate certificate) {
    boolean[] usage = certificate.getKeyUsage();
    return certificate.getVersion() < 3
        || certificate.getBasicConstraints() >= 0 && (usage == null || usage[KEY_CERT_SIGN]);
  }

  /**
   * Validates the chain by RFC 5280, and rejects revoked certificates and SHA-1 or MD signatures.
   */
  private void validate(Deque<X509Certificate> chain) throws CertificateException {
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
