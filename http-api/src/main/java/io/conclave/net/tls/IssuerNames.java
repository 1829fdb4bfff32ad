package io.conclave.net.tls;

import io.netty.util.NetUtil;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PKIXNameConstraintValidator;

/**
 * Enforces the name constraints of a CA with Bouncy Castle, because the JDK's path validation
 * ignores those of a trust anchor, and applies the others to users' names. The class is loaded only
 * for a CA that has such constraints.
 */
final class IssuerNames {
  /** The object identifier of the extension {@code nameConstraints}. */
  static final String CONSTRAINTS = "2.5.29.30";

  private IssuerNames() {}

  /**
   * Throws if {@code issued} has a name that the constraints of {@code authority} do not allow.
   *
   * @param isServer whether a client compares {@code issued} with the host that it connects to
   */
  static void check(X509Certificate authority, X509Certificate issued, boolean isServer)
      throws CertificateException {
    try {
      var constraints =
          NameConstraints.getInstance(content(authority.getExtensionValue(CONSTRAINTS)));
      var validator = new PKIXNameConstraintValidator();
      if (constraints.getPermittedSubtrees() != null) {
        validator.intersectPermittedSubtree(constraints.getPermittedSubtrees());
      }
      if (constraints.getExcludedSubtrees() != null) {
        List.of(constraints.getExcludedSubtrees()).forEach(validator::addExcludedSubtree);
      }
      for (GeneralName name : names(issued, isServer)) {
        validator.checkPermitted(name);
        validator.checkExcluded(name);
      }
    } catch (NameConstraintValidatorException | RuntimeException refusedOrMalformed) {
      throw new CertificateException(
          "the certificate of %s violates the nameConstraints of the CA %s: %s"
              .formatted(
                  issued.getSubjectX500Principal(),
                  authority.getSubjectX500Principal(),
                  refusedOrMalformed.getMessage()));
    }
  }

  private static List<GeneralName> names(X509Certificate certificate, boolean isServer)
      throws CertificateException {
    List<GeneralName> names = new ArrayList<>();
    byte[] alternatives = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
    if (alternatives != null) {
      names.addAll(List.of(GeneralNames.getInstance(content(alternatives)).getNames()));
    }
    String commonName = AllowedNames.commonName(certificate);
    if (isServer && isHostName(commonName, names)) {
      names.add(new GeneralName(GeneralName.dNSName, commonName));
    }
    X500Name subject = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    if (subject.getRDNs().length > 0) {
      names.add(new GeneralName(subject));
    }
    return names;
  }

  /**
   * Returns whether a server's common name stands for its host, which it can do only without DNS
   * names. Beside IP addresses, a name without a dot is usually a mere label, such as "server".
   */
  private static boolean isHostName(String commonName, List<GeneralName> alternatives) {
    return alternatives.stream().noneMatch(name -> name.getTagNo() == GeneralName.dNSName)
        && !NetUtil.isValidIpV4Address(commonName)
        && (alternatives.isEmpty() || commonName.contains("."));
  }

  private static byte[] content(byte[] extension) {
    return ASN1OctetString.getInstance(extension).getOctets();
  }
}
