package io.conclave.ctl.operator;

import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.http.Cluster;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Explains a request that reached a server but failed because of TLS. Each text begins with the
 * URL, and names the cause and the remedy. The JDK distinguishes most causes only by its messages.
 */
final class TlsAdvice {
  private static final String ALERT = "Received fatal alert: ";
  private static final String CLIENT_CERTIFICATE =
      "give --cert and --key with a valid certificate from a CA in the member's --trusted-ca-file.";
  private static final String SEE_LOG = " The member's log has the reason.";
  private static final String OTHER_NAME = "No subject alternative";
  private static final Pattern CLOSED =
      Pattern.compile(
          "Broken pipe|Connection reset|terminated the handshake|closed the connection");

  private TlsAdvice() {}

  /** Returns advice if an https port has refused a request without TLS. */
  static Optional<String> of(String url, Response response) {
    return Cluster.wantsHttps(response)
        ? Optional.of(url + " requires TLS: begin the URL with https://, and give --cacert.")
        : Optional.empty();
  }

  /** Returns advice, unless the failure has nothing to do with TLS. */
  static Optional<String> of(String url, Throwable failure) {
    List<Throwable> causes =
        Stream.iterate(failure, Objects::nonNull, Throwable::getCause).toList();
    if (!url.startsWith("https:") || message(causes, SocketTimeoutException.class).isPresent()) {
      return Optional.empty();
    }
    // A reset can discard the server's alert, but a proxy without a backend also closes like this.
    if (CLOSED.matcher(String.valueOf(failure.getMessage())).find()) {
      return Optional.of(
          url
              + " closes the connection. If the member runs, it probably refuses this client: "
              + CLIENT_CERTIFICATE);
    }
    return message(causes, CertificateException.class)
        .map(TlsAdvice::ofServerCertificate)
        .or(() -> message(causes, SSLException.class).map(TlsAdvice::ofHandshake))
        .map(advice -> url + " " + advice);
  }

  private static Optional<String> message(List<Throwable> causes, Class<? extends Throwable> type) {
    return causes.stream()
        .filter(type::isInstance)
        .findFirst()
        .map(cause -> String.valueOf(cause.getMessage()));
  }

  private static String ofServerCertificate(String reason) {
    if (reason.contains(OTHER_NAME)) {
      return "has a certificate for other hosts: use a name or address from its subjectAltName,"
          + " or give the member a certificate that includes this one.";
    }
    String remedy =
        reason.contains("trusted CA")
            ? "give --cacert with the CA that signed it."
            : "check this machine's clock, and replace the member's --cert-file.";
    return "has a certificate that is not trusted here (%s): %s".formatted(reason, remedy);
  }

  private static String ofHandshake(String reason) {
    if (reason.contains("unrecognized SSL message")) {
      return "does not use TLS: begin the URL with http://.";
    }
    if (reason.startsWith("the server's certificate")) {
      return "fails the TLS handshake, because " + reason + ".";
    }
    int at = reason.indexOf(ALERT);
    String alert = at < 0 ? reason : reason.substring(at + ALERT.length());
    if (alert.startsWith("certificate_required")) {
      // The JDK withholds a certificate whose issuer the server does not ask for.
      return "requires a client certificate, and got none from a CA that it trusts: "
          + CLIENT_CERTIFICATE;
    }
    if (alert.contains("certificate") || alert.startsWith("unknown_ca")) {
      return "refuses the client certificate (%s): %s%s"
          .formatted(alert, CLIENT_CERTIFICATE, SEE_LOG);
    }
    return "fails the TLS handshake (%s): check --cert and --key, and the member's TLS versions and cipher suites.%s"
        .formatted(alert, SEE_LOG);
  }
}
