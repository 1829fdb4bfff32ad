package io.conclave.net.tls;

import io.conclave.log.Causes;
import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.util.Locale;
import java.util.Objects;

/** Explains to an operator why the TLS handshake of an incoming connection has failed. */
public final class HandshakeFailure {
  private static final String NEEDS_CERTIFICATE =
      "give the client or peer a certificate of the CA in --trusted-ca-file or"
          + " --peer-trusted-ca-file, or admit it without one: set --conventions etcd2, and neither"
          + " --client-cert-auth nor --peer-client-cert-auth";

  private HandshakeFailure() {}

  /**
   * Describes the root cause, with the remedy for a refused certificate. OpenSSL's codes, such as
   * PEER_DID_NOT_RETURN_A_..., become words.
   */
  public static String reason(Throwable failure) {
    Throwable first = Causes.root(failure);
    String text = Objects.toString(first.getMessage(), first.getClass().getSimpleName());
    return switch (first) {
      case ClosedChannelException gone -> "the client closed the connection";
      case NotSslRecordException garbage -> "the client does not use TLS";
      case Throwable empty when EmptyName.isCauseOf(empty) ->
          "the client's certificate " + EmptyName.PROBLEM;
      case Throwable none when text.contains("Empty client certificate chain") ->
          "no certificate of the trusted CA was presented: " + NEEDS_CERTIFICATE;
      case Throwable foreign when text.contains("not signed by a trusted CA") ->
          text + ": " + NEEDS_CERTIFICATE;
      case Throwable misused when text.contains("not valid for clients") ->
          text + ", and issue it again with clientAuth";
      case Throwable alert when text.contains("Received fatal alert: certificate_unknown") ->
          text + ": the other side refuses this member's certificate, and its log has the reason";
      default ->
          text.startsWith("error:")
              ? text.substring(text.lastIndexOf(':') + 1).replace('_', ' ').toLowerCase(Locale.ROOT)
              : text;
    };
  }
}
