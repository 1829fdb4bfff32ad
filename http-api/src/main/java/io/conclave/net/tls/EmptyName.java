package io.conclave.net.tls;

import io.conclave.log.Causes;
import java.io.IOException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;

/**
 * Explains a certificate or a revocation list with an empty issuer or subject, which Go accepts.
 * RFC 5280 forbids the first, and allows the second only beside a critical {@code subjectAltName},
 * so the JDK cannot parse them.
 */
public final class EmptyName {
  /** Follows the words that name the certificate or the list. */
  static final String PROBLEM =
      "has an empty issuer or subject: issue it again, with a subject such as a commonName for"
          + " each certificate and CA";

  private static final Pattern MESSAGE =
      Pattern.compile("Empty (issuer|subject) DN|subject field is empty");

  private EmptyName() {}

  /** Runs a client's handshake, and explains a server's certificate with an empty name. */
  public static void explainInHandshake(SSLSocket socket) throws IOException {
    try {
      socket.startHandshake();
    } catch (IOException failed) {
      throw isCauseOf(failed)
          ? new SSLHandshakeException("the server's certificate " + PROBLEM)
          : failed;
    }
  }

  static boolean isCauseOf(Throwable failure) {
    return MESSAGE.matcher(String.valueOf(Causes.root(failure).getMessage())).find();
  }
}
