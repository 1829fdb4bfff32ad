package io.conclave.node.peerport;

import io.conclave.client.ReverseNames;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The hosts in a certificate's {@code subjectAltName}, and etcd 3's rules for matching them with
 * the address of a peer.
 *
 * @param names the DNS names in lower case, which may begin with a wildcard
 */
record CertifiedHosts(List<String> addresses, List<String> names) {
  /** The types of {@code subjectAltName} entries (RFC 5280, 4.2.1.6). */
  private static final int DNS_NAME = 2;

  private static final int IP_ADDRESS = 7;

  /** Blocking lookups, whose result is empty if they fail. */
  interface Dns {
    List<InetAddress> addressesOf(String name);

    List<String> namesOf(InetAddress address);
  }

  static final Dns SYSTEM_DNS =
      new Dns() {
        @Override
        public List<InetAddress> addressesOf(String name) {
          try {
            return List.of(InetAddress.getAllByName(name));
          } catch (UnknownHostException unknown) {
            return List.of();
          }
        }

        @Override
        public List<String> namesOf(InetAddress address) {
          return ReverseNames.of(address);
        }
      };

  static CertifiedHosts of(X509Certificate certificate) throws CertificateParsingException {
    Collection<List<?>> entries =
        Optional.ofNullable(certificate.getSubjectAlternativeNames()).orElse(List.of());
    return new CertifiedHosts(values(entries, IP_ADDRESS), values(entries, DNS_NAME));
  }

  private static List<String> values(Collection<List<?>> entries, int type) {
    return entries.stream()
        .filter(entry -> entry.getFirst().equals(type))
        .map(entry -> entry.get(1).toString().toLowerCase(Locale.ROOT))
        .toList();
  }

  /** Whether the address is listed. A certificate that names no host is valid everywhere. */
  boolean matchWithoutDns(InetAddress address) {
    return (addresses.isEmpty() && names.isEmpty())
        || addresses.stream()
            .map(NetUtil::createInetAddressFromIpAddressString)
            .anyMatch(address::equals);
  }

  /** Whether one of the names resolves to the address, or the address to one of the names. */
  boolean matchInDns(InetAddress address, Dns dns) {
    return names.stream()
            .anyMatch(name -> !isWildcard(name) && dns.addressesOf(name).contains(address))
        || dns.namesOf(address).stream().anyMatch(this::cover);
  }

  /** Unlike in the check of a server's name, a wildcard stands for any number of labels. */
  private boolean cover(String host) {
    String plain = host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    return names.stream()
        .anyMatch(
            name -> isWildcard(name) ? plain.endsWith(name.substring(1)) : plain.equals(name));
  }

  private static boolean isWildcard(String name) {
    return name.startsWith("*.");
  }

  @Override
  public String toString() {
    return String.join(", ", Stream.concat(addresses.stream(), names.stream()).toList());
  }
}
