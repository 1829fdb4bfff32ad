package io.conclave.net.tls;

import io.conclave.net.transport.IpLiteral;
import java.net.InetAddress;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.slf4j.LoggerFactory;

/**
 * Restricts trusted certificates to those that have one of some names. If both lists are empty,
 * every certificate is allowed.
 *
 * @param commonNames names that are compared exactly with the subject's common name
 * @param hosts host names and IP addresses that are matched against {@code subjectAltName}
 */
public record AllowedNames(List<String> commonNames, List<String> hosts) {
  public static final AllowedNames ANY = new AllowedNames(List.of(), List.of());

  /** The types of {@code subjectAltName} entries (RFC 5280, 4.2.1.6). */
  static final Integer DNS_NAME = 2;

  private static final Integer IP_ADDRESS = 7;

  public AllowedNames {
    commonNames = List.copyOf(commonNames);
    hosts = List.copyOf(hosts);
  }

  /** Returns whether some certificates are excluded. */
  public boolean restricts() {
    return !commonNames.isEmpty() || !hosts.isEmpty();
  }

  /**
   * Checks the names of a certificate that is otherwise trusted.
   *
   * @throws CertificateException if it has none of the allowed names
   */
  public void check(X509Certificate certificate) throws CertificateException {
    if (!commonNames.isEmpty() && !commonNames.contains(commonName(certificate))) {
      throw new CertificateException(
          "the certificate of %s has none of the allowed common names %s"
              .formatted(certificate.getSubjectX500Principal(), commonNames));
    }
    if (!hosts.isEmpty() && !hasAllowedHost(certificate.getSubjectAlternativeNames())) {
      throw new CertificateException(
          "the certificate of %s is valid for none of the allowed hosts %s: see its subjectAltName"
              .formatted(certificate.getSubjectX500Principal(), hosts));
    }
  }

  private boolean hasAllowedHost(Collection<List<?>> entries) {
    return entries != null
        && entries.stream()
            .anyMatch(entry -> hosts.stream().anyMatch(host -> matches(entry, host)));
  }

  /**
   * Matches as Go's {@code VerifyHostname} does: an address only against addresses, and a name
   * without regard to case. A {@code *} in the certificate stands for the whole first label.
   */
  static boolean matches(List<?> entry, String host) {
    if (!(entry.get(1) instanceof String value)) {
      return false;
    }
    Optional<InetAddress> address = IpLiteral.parse(host);
    if (address.isPresent()) {
      return IP_ADDRESS.equals(entry.getFirst()) && address.equals(IpLiteral.parse(value));
    }
    String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    int dot = name.indexOf('.');
    return DNS_NAME.equals(entry.getFirst())
        && (value.equalsIgnoreCase(name)
            || dot > 0 && value.equalsIgnoreCase("*" + name.substring(dot)));
  }

  /** Returns the subject's common name: the last one if there are several, as in Go. */
  static String commonName(X509Certificate certificate) {
    String name = "";
    try {
      for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        Attribute common = part.toAttributes().get("CN");
        if (common != null && common.get() instanceof String text) {
          name = text;
        }
      }
    } catch (NamingException unreadable) {
      // A static logger would make every command of conclavectl wait for the start of Logback.
      LoggerFactory.getLogger(AllowedNames.class)
          .atDebug()
          .setCause(unreadable)
          .log("could not read the name in a certificate");
    }
    return name;
  }
}
