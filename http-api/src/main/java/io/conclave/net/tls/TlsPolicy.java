package io.conclave.net.tls;

import java.util.List;
import javax.net.ssl.SSLParameters;

/**
 * The rules for one side's TLS connections that do not come from its {@link TlsFiles}.
 *
 * @param versions the enabled TLS versions, by their names in the JDK
 * @param cipherSuites the enabled cipher suites of all versions; empty for the defaults
 * @param allowedNames the names of which the other side's certificate must have one
 * @param verifiesServers whether outgoing connections verify the server's certificate
 */
public record TlsPolicy(
    List<String> versions,
    List<String> cipherSuites,
    AllowedNames allowedNames,
    boolean verifiesServers) {
  public static final String TLS_1_2 = "TLSv1.2";
  public static final String TLS_1_3 = "TLSv1.3";

  /** Allows TLS 1.2 and 1.3 with the default cipher suites, and every trusted certificate. */
  public static final TlsPolicy DEFAULT =
      new TlsPolicy(List.of(TLS_1_3, TLS_1_2), List.of(), AllowedNames.ANY, true);

  public TlsPolicy {
    versions = List.copyOf(versions);
    cipherSuites = List.copyOf(cipherSuites);
  }

  /** Returns a policy with the same versions and cipher suites, and other certificate checks. */
  public TlsPolicy checking(AllowedNames names, boolean verifies) {
    return new TlsPolicy(versions, cipherSuites, names, verifies);
  }

  /** Sets the versions, the cipher suites and host name verification of an outgoing connection. */
  public void configureClient(SSLParameters parameters) {
    parameters.setProtocols(versions.toArray(String[]::new));
    if (!cipherSuites.isEmpty()) {
      parameters.setCipherSuites(cipherSuites.toArray(String[]::new));
    }
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
  }
}
