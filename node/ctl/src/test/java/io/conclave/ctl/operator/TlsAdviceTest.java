package io.conclave.ctl.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The advice for the failures that the JDK reports. No request is sent. */
final class TlsAdviceTest {
  private static final String URL = "https://a.test:2379";

  @ParameterizedTest
  @CsvSource({
    "Received fatal alert: certificate_required, requires a client certificate",
    "(certificate_required) Received fatal alert: certificate_required, requires a client",
    "Received fatal alert: certificate_unknown, refuses the client certificate",
    "Received fatal alert: protocol_version, TLS versions",
    "the server's certificate has an empty issuer, because the server's certificate",
    "Unsupported or unrecognized SSL message, does not use TLS",
  })
  void aFailedHandshakeIsExplained(String message, String expected) {
    assertAdvice(expected, new SSLException(message));
  }

  @ParameterizedTest
  @CsvSource({
    "it is not signed by a trusted CA, give --cacert",
    "No subject alternative DNS name matching a.test found., subjectAltName",
    "validity check failed, --cert-file",
  })
  void aRefusedServerCertificateIsExplained(String message, String expected) {
    assertAdvice(expected, new SSLException(new CertificateException(message)));
  }

  @Test
  void aResetSuggestsAClientCertificateOnlyWithHttps() {
    SocketException reset = new SocketException("Connection reset by peer");
    assertAdvice("give --cert and --key", reset);
    assertEquals(Optional.empty(), TlsAdvice.of("http://a.test:2379", reset));
  }

  @Test
  void aStoppedOrHungMemberGetsNoAdvice() {
    assertEquals(Optional.empty(), TlsAdvice.of(URL, new ConnectException("Connection refused")));
    assertEquals(
        Optional.empty(), TlsAdvice.of(URL, new SSLException(new SocketTimeoutException())));
  }

  private static void assertAdvice(String expected, IOException cause) {
    String advice = TlsAdvice.of(URL, new IOException(cause)).orElseThrow();
    assertTrue(advice.contains(expected), advice);
  }
}
