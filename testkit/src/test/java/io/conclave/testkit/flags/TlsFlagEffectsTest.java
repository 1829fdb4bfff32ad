package io.conclave.testkit.flags;

import static io.conclave.testkit.process.ProcessCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.tls.TlsFiles;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Observes whom a member admits under each TLS flag, at its client URL and its peer URL. */
@Tag("slow")
@Timeout(600)
@Needs(Program.ANY_OPENSSL)
final class TlsFlagEffectsTest {
  private static final String ANONYMOUS = "";
  private static final String AES_128 = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
  private static final String AES_256 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";

  @TempDir private static Path home;
  private static Certificates files;

  @BeforeAll
  static void generate() throws Exception {
    String options =
        "--member member=member.test --member other=other.test --member lost --revoke lost --client"
            + " elsewhere";
    files = Certificates.generate(home.resolve("tls"), List.of(options.split(" ", -1)));
    // This CA has the same name as the first, so clients offer its certificate.
    Certificates.generate(home.resolve("tls/foreign"));
  }

  @Test
  @Tag("gate")
  void onlyCertificatesOfTheCaAreAdmitted() throws Exception {
    try (var member = trusting("--conventions=etcd2", "--client-cert-auth")) {
      assertAdmits(member.client, "lost", ANONYMOUS, "foreign/member");
      assertAdmits(member.peer, ANONYMOUS);
    }
    try (var member = trusting("--conventions=etcd2", "--peer-client-cert-auth")) {
      assertAdmits(member.client, ANONYMOUS);
      assertAdmits(member.peer, "lost", ANONYMOUS, "foreign/member");
    }
  }

  @Test
  void theOldCaFlagsDemandCertificates() throws Exception {
    try (var member =
        secured(List.of(file("--ca-file", "ca.crt"), file("--peer-ca-file", "ca.crt")))) {
      assertAdmits(member.client, "other", ANONYMOUS, "foreign/member");
      assertAdmits(member.peer, "other", ANONYMOUS, "foreign/member");
    }
  }

  @Test
  @Tag("gate")
  void eachRevocationListAppliesToItsOwnSide() throws Exception {
    try (var member = trusting(file("--peer-crl-file", "revoked.crl"))) {
      assertAdmits(member.peer, "other", "lost");
      assertAdmits(member.client, "lost");
    }
    try (var member = trusting(file("--client-crl-file", "revoked.crl"))) {
      assertAdmits(member.client, "other", "lost");
      assertAdmits(member.peer, "lost");
    }
  }

  @Test
  @Tag("gate")
  void onlyAllowedNamesAreAdmitted() throws Exception {
    try (var member =
        trusting("--client-cert-allowed-cn=other", "--peer-cert-allowed-hostname=member.test")) {
      assertAdmits(member.client, "other", "member", ANONYMOUS);
      assertAdmits(member.peer, "member", "other", ANONYMOUS);
    }
    try (var member =
        trusting("--client-cert-allowed-hostname=other.test", "--peer-cert-allowed-cn=member")) {
      assertAdmits(member.client, "other", "member", ANONYMOUS);
      assertAdmits(member.peer, "member", "other", ANONYMOUS);
    }
  }

  @Test
  @Tag("gate")
  void aPeerMustNameItsAddressUnlessTheCheckIsSkipped() throws Exception {
    // The script always names the loopback address, so this certificate is signed again.
    Files.writeString(files.directory().resolve("names"), "subjectAltName=IP:127.0.0.9");
    openssl("req -new -key elsewhere.key -subj /CN=elsewhere -out request");
    openssl(
        "x509 -req -sha256 -in request -extfile names -CA ca.crt -CAkey ca.key -set_serial 7 -out"
            + " elsewhere.crt");

    try (var member = trusting()) {
      assertAdmits(member.peer, "other", "elsewhere", ANONYMOUS);
    }
    try (var member = trusting("--peer-skip-client-san-verification")) {
      assertAdmits(member.peer, "elsewhere", ANONYMOUS);
    }
  }

  @Test
  @Tag("gate")
  void onlyTheGivenVersionsAndSuitesAreNegotiated() throws Exception {
    try (var member = trusting("--tls-max-version=TLS1.2", "--cipher-suites=" + AES_128)) {
      for (URI url : List.of(member.client, member.peer)) {
        assertTrue(serves(url, "other", AES_128));
        assertFalse(serves(url, "other", AES_256));
        assertFalse(serves(url, "other", "TLS_AES_128_GCM_SHA256"));
      }
    }
    try (var member = trusting("--tls-min-version=TLS1.3")) {
      for (URI url : List.of(member.client, member.peer)) {
        assertTrue(serves(url, "other", "TLS_AES_128_GCM_SHA256"));
        assertFalse(serves(url, "other", AES_128));
      }
    }
  }

  @Test
  @Tag("gate")
  void selfSignedCertificatesLastTheGivenYears() throws Exception {
    try (var member = new FlaggedMember(home, "https")) {
      member.start("--auto-tls", "--peer-auto-tls", "--self-signed-cert-validity=3");
      for (var side : Map.of("client", member.client, "peer", member.peer).entrySet()) {
        Path own = member.data.resolve("fixtures/" + side.getKey() + "/cert.pem");
        try (SSLSocket socket = connect(side.getValue(), TlsFiles.of("", "", own.toString()))) {
          var presented = (X509Certificate) socket.getSession().getPeerCertificates()[0];
          long days = Duration.between(Instant.now(), presented.getNotAfter().toInstant()).toDays();
          assertEquals(3.0, days / 365.0, 0.01);
        }
      }
    }
  }

  @Test
  void connectionsToPeersPresentTheSeparateCertificate() throws Exception {
    try (var peer = new CertificateRecorder(files);
        var member = new FlaggedMember(home, "https")) {
      List<String> flags = new ArrayList<>(files.flags());
      flags.add(file("--peer-client-cert-file", "other.crt"));
      flags.add(file("--peer-client-key-file", "other.key"));
      flags.add("--initial-cluster=default=" + member.peer + ",second=" + peer.url());
      member.launch(flags.toArray(String[]::new));
      assertEquals("CN=other", peer.awaitSubject());
    }
  }

  /** Starts a member that trusts the CA on both sides. */
  private static FlaggedMember trusting(String... more) throws Exception {
    Stream<String> trust =
        Stream.of(file("--trusted-ca-file", "ca.crt"), file("--peer-trusted-ca-file", "ca.crt"));
    return secured(Stream.concat(trust, Stream.of(more)).toList());
  }

  private static FlaggedMember secured(List<String> more) throws Exception {
    Stream<String> own =
        Stream.of(
            file("--cert-file", "member.crt"),
            file("--key-file", "member.key"),
            file("--peer-cert-file", "member.crt"),
            file("--peer-key-file", "member.key"));
    return new FlaggedMember(home, "https")
        .start(Stream.concat(own, more.stream()).toArray(String[]::new));
  }

  private static void openssl(String arguments) throws Exception {
    var command = new ProcessBuilder(("openssl " + arguments).split(" ", -1));
    assertEquals(0, command.directory(files.directory().toFile()).start().waitFor(), arguments);
  }

  private static String file(String flag, String name) {
    return flag + "=" + files.file(name);
  }

  private static void assertAdmits(URI url, String admitted, String... refused) throws Exception {
    assertTrue(serves(url, admitted), "'" + admitted + "' was refused");
    for (String name : refused) {
      assertFalse(serves(url, name), "'" + name + "' was admitted");
    }
  }

  private static boolean serves(URI url, String name, String... suites) throws Exception {
    String ca = files.file("ca.crt");
    TlsFiles own =
        name.equals(ANONYMOUS)
            ? TlsFiles.of("", "", ca)
            : TlsFiles.of(files.file(name + ".crt"), files.file(name + ".key"), ca);
    SSLSocket socket = connect(url, own);
    try (socket) {
      if (suites.length > 0) {
        socket.setEnabledCipherSuites(suites);
      }
      socket.getOutputStream().write("GET /version HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(UTF_8));
      return new String(socket.getInputStream().readNBytes(12), UTF_8).equals("HTTP/1.1 200");
    } catch (SSLException | SocketException refused) {
      return false;
    }
  }

  private static SSLSocket connect(URI url, TlsFiles own) throws Exception {
    Socket socket =
        own.read().context().getSocketFactory().createSocket(url.getHost(), url.getPort());
    socket.setSoTimeout((int) PATIENCE.toMillis());
    return (SSLSocket) socket;
  }
}
