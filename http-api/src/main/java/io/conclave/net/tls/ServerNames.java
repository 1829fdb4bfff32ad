package io.conclave.net.tls;

import io.conclave.net.transport.IpLiteral;
import java.net.IDN;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * Compares a server's certificate with the host that a client has connected to. The JDK's own check
 * refuses every name with an underscore, such as those of Docker Swarm.
 *
 * <p>The rules are those of {@link AllowedNames#matches}, and two more that Go has dropped: the
 * common name counts if there is no DNS name, and a {@code *} may stand for a part of the first
 * label (RFC 6125, 6.4.3 and 6.4.4).
 */
final class ServerNames {
  private ServerNames() {}

  /** Throws unless the certificate is valid for {@code host}, which is a name or an address. */
  static void check(X509Certificate certificate, String host) throws CertificateException {
    List<List<?>> entries =
        new ArrayList<>(
            Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.of()));
    boolean isName = IpLiteral.parse(host).isEmpty();
    if (isName && entries.stream().noneMatch(ServerNames::isDnsName)) {
      entries.add(List.of(AllowedNames.DNS_NAME, AllowedNames.commonName(certificate)));
    }
    String wanted = isName ? canonical(host) : host;
    for (List<?> entry : entries) {
      if (!wanted.isEmpty()
          && (AllowedNames.matches(entry, wanted)
              || (isName && isDnsName(entry) && matchesInPart(entry.get(1).toString(), wanted)))) {
        return;
      }
    }
    throw new CertificateException(
        "No subject alternative name matching %s found in the certificate of %s"
            .formatted(host, certificate.getSubjectX500Principal()));
  }

  private static boolean isDnsName(List<?> entry) {
    return AllowedNames.DNS_NAME.equals(entry.getFirst());
  }

  /** Returns the name in lower-case ASCII and without a final dot, or "" if it is invalid. */
  private static String canonical(String name) {
    try {
      String ascii = IDN.toASCII(name).toLowerCase(Locale.ROOT);
      return ascii.endsWith(".") ? ascii.substring(0, ascii.length() - 1) : ascii;
    } catch (IllegalArgumentException invalid) {
      return "";
    }
  }

  /** Matches a pattern such as {@code etcd-*.example.com}. */
  private static boolean matchesInPart(String pattern, String name) {
    String[] parts = pattern.toLowerCase(Locale.ROOT).split("\\*", -1);
    if (parts.length != 2 || parts[0].contains(".") || !parts[1].contains(".")) {
      return false;
    }
    int end = name.length() - parts[1].length();
    return name.startsWith(parts[0])
        && name.endsWith(parts[1])
        && parts[0].length() <= end
        && name.indexOf('.') >= end;
  }
}
