package io.conclave.node.flags;

import static io.conclave.net.tls.TlsPolicy.TLS_1_2;
import static io.conclave.net.tls.TlsPolicy.TLS_1_3;

import io.conclave.net.tls.AllowedNames;
import io.conclave.net.tls.CipherSuites;
import io.conclave.net.tls.TlsPolicy;
import io.conclave.node.log.StartupLog;
import java.util.List;
import java.util.stream.Stream;

/** Reads the flags for TLS versions and cipher suites, which apply to clients and peers alike. */
final class TlsProtocolFlags {
  private TlsProtocolFlags() {}

  /**
   * Returns the policy with the versions and cipher suites that the flags allow.
   *
   * @throws StartRefused if a name is unknown, or the flags allow no connection
   */
  static TlsPolicy read(FlagValues values, StartupLog log) throws StartRefused {
    String min = version(values, Flag.TLS_MIN_VERSION, TLS_1_2);
    String max = version(values, Flag.TLS_MAX_VERSION, TLS_1_3);
    if (min.equals(TLS_1_3) && max.equals(TLS_1_2)) {
      throw StartRefused.flags("min version (TLS1.3) is greater than max version (TLS1.2)");
    }
    List<String> versions = Stream.of(max, min).distinct().toList();
    List<String> listed =
        values.list(Flag.CIPHER_SUITES).stream().map(CipherSuites::standardName).toList();
    if (listed.isEmpty()) {
      return policy(versions, List.of());
    }
    checkNames(listed, log);
    if (min.equals(TLS_1_3)) {
      throw StartRefused.flags(
          "cipher suites cannot be configured when only TLS1.3 is enabled",
          "Remove --cipher-suites, which applies only to TLS 1.2.");
    }
    if (max.equals(TLS_1_3)
        && listed.stream().anyMatch(CipherSuites.TLS_1_3::contains)
        && !listed.containsAll(CipherSuites.TLS_1_3)) {
      log.warn("--cipher-suites restricts only TLS 1.2: as in etcd, TLS 1.3 keeps all its suites");
    }
    List<String> usable = listed.stream().filter(CipherSuites::isUsableWithTls12).toList();
    if (!usable.isEmpty()) {
      return policy(
          versions,
          Stream.concat(CipherSuites.TLS_1_3.stream(), usable.stream()).distinct().toList());
    }
    if (max.equals(TLS_1_2)) {
      throw StartRefused.flags(
          "--tls-max-version is TLS1.2, but --cipher-suites has no usable suite for that version",
          "Add one, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256.");
    }
    log.warn("--cipher-suites has no usable suite for TLS 1.2, so only TLS 1.3 is enabled");
    return policy(List.of(TLS_1_3), List.of());
  }

  private static TlsPolicy policy(List<String> versions, List<String> suites) {
    return new TlsPolicy(versions, suites, AllowedNames.ANY, true);
  }

  private static String version(FlagValues values, Flag flag, String ifEmpty) throws StartRefused {
    return switch (values.text(flag)) {
      case "" -> ifEmpty;
      case "TLS1.2" -> TLS_1_2;
      case "TLS1.3" -> TLS_1_3;
      default ->
          throw StartRefused.flags(
              "--%s has the unexpected TLS version \"%s\" (must be one of: TLS1.2, TLS1.3)"
                  .formatted(flag.flagName(), values.text(flag)));
    };
  }

  private static void checkNames(List<String> listed, StartupLog log) throws StartRefused {
    for (String name : listed) {
      if (!CipherSuites.TLS_1_3.contains(name)
          && !CipherSuites.isUsableWithTls12(name)
          && !CipherSuites.isInsecure(name)) {
        throw StartRefused.flags(
            "--cipher-suites has the unexpected TLS cipher suite \"%s\"".formatted(name),
            "Use the names of Go's crypto/tls, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256.");
      }
    }
    List<String> insecure = listed.stream().filter(CipherSuites::isInsecure).toList();
    if (!insecure.isEmpty()) {
      log.warn(
          "--cipher-suites lists insecure suites, which are not offered: "
              + String.join(", ", insecure));
    }
  }
}
