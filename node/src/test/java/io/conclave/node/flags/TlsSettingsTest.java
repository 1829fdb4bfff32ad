package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.tls.CipherSuites;
import io.conclave.net.tls.SelfSigned;
import io.conclave.net.tls.TlsPolicy;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.log.CapturedLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TlsSettingsTest {
  private static final String HTTPS =
      "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://127.0.0.1:1";

  private final CapturedLog log = new CapturedLog();
  @TempDir private Path data;

  private NodeSettings settings(String flags) throws StartRefused {
    List<String> arguments = new ArrayList<>(List.of(flags.split(" ")));
    arguments.add("--data-dir=" + data);
    var start = (Request.Start) CommandLine.read(arguments, Map.of(), log.log());
    return NodeSettings.from(start.values(), log.log());
  }

  private NodeSettings prepared(String flags) throws StartRefused {
    NodeSettings settings = settings(flags);
    settings.peerTls().prepare(settings.listenPeerUrls(), log.log());
    settings.clientTls().prepare(settings.allClientUrls(), settings.listenMetricsUrls(), log.log());
    return settings;
  }

  private void assertLogged(String text) {
    assertTrue(log.lines().stream().anyMatch(line -> line.contains(text)), log.lines()::toString);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --cipher-suites=AES128-SHA | unexpected TLS cipher suite "AES128-SHA"
          --tls-min-version=TLS1.3 --tls-max-version=TLS1.2 | is greater than max version
          --tls-min-version=TLS1.3 --cipher-suites=TLS_AES_128_GCM_SHA256 | only TLS1.3 is enabled
          --tls-max-version=TLS1.2 --cipher-suites=TLS_AES_128_GCM_SHA256 | has no usable suite
          --peer-cert-allowed-cn=a --peer-cert-allowed-hostname=b | mutually exclusive
          --peer-cert-allowed-cn=a | needs --peer-trusted-ca-file
          --client-cert-allowed-hostname=a --trusted-ca-file=ca | needs an https URL
          --client-cert-allowed-cn=a --ca-file=ca --listen-metrics-urls=https://[::1]:1 | an https URL
          --peer-client-cert-file=c | must both be present
          --auto-tls --self-signed-cert-validity=0 | at least 1
          --peer-auto-tls --peer-cert-allowed-cn=a | cannot verify
          --peer-auto-tls --peer-client-cert-auth --listen-peer-urls=https://[::1]:1 | cannot verify
          """)
  void settingsThatCannotBeObeyedAreRefused(String flags, String reason) {
    String message = assertThrows(StartRefused.class, () -> prepared(flags)).getMessage();
    assertTrue(message.contains(reason), message);
  }

  @Test
  void cipherSuitesRestrictOnlyTls12() throws StartRefused {
    String chacha = "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305";
    TlsPolicy policy =
        settings("--cipher-suites=%s,%s_SHA256,TLS_RSA_WITH_RC4_128_SHA".formatted(chacha, chacha))
            .peerTls()
            .policy();
    List<String> expected = new ArrayList<>(CipherSuites.TLS_1_3);
    expected.add(chacha + "_SHA256");
    assertEquals(expected, policy.cipherSuites());
    assertEquals(TlsPolicy.DEFAULT.versions(), policy.versions());
    assertLogged("not offered: TLS_RSA_WITH_RC4_128_SHA");
  }

  @Test
  void aListWithoutASuiteOfTls12DisablesThatVersion() throws StartRefused {
    TlsPolicy policy = settings("--cipher-suites=TLS_AES_128_GCM_SHA256").clientTls().policy();
    assertEquals(List.of(TlsPolicy.TLS_1_3), policy.versions());
  }

  @ParameterizedTest
  @CsvSource({
    "--trusted-ca-file=ca, true, false",
    "--trusted-ca-file=ca --conventions=etcd2, false, false",
    "--trusted-ca-file=ca --client-cert-auth, true, false",
    "--trusted-ca-file=ca --client-cert-allowed-hostname=a, true, false",
    "--enable-v2=false, false, false",
    "--enable-v2=false --trusted-ca-file=ca, true, false",
    "--enable-v2=false --client-cert-auth, true, true",
    "--enable-v2=false --client-cert-auth --client-cert-users=false, true, false"
  })
  void theConventionsDecideWhatACertificateMeans(String flags, boolean demanded, boolean isUser)
      throws StartRefused {
    TlsSettings clients = settings(flags).clientTls();
    assertEquals(demanded, clients.demandsCertificate());
    assertEquals(isUser, clients.clientCertUsers());
  }

  @Test
  void aCaThatIsNotEnforcedIsWarnedOf() throws StartRefused {
    TlsSettings.KeyPairFiles own = prepared(HTTPS + " --auto-tls").clientTls().own();
    prepared(
        HTTPS
            + " --conventions=etcd2 --cert-file=%1$s --key-file=%2$s --trusted-ca-file=%1$s"
                .formatted(own.certificate(), own.key()));
    assertLogged("--trusted-ca-file is set, but clients without a certificate are accepted");
  }

  @Test
  void theSelfSignedCertificateIsPrivateAndReused() throws Exception {
    NodeSettings settings = prepared(HTTPS + " --auto-tls --self-signed-cert-validity=3");
    Path key = data.resolve("fixtures/client/key.pem");
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(key)));
    Instant end = settings.clientTls().files().read().expiry();
    assertEquals(3, Math.round(Duration.between(Instant.now(), end).toDays() / 365.0));
    assertEquals(DataDirectory.Content.NOTHING, DataDirectory.contentOf(settings));
    String first = Files.readString(key);
    prepared(HTTPS + " --auto-tls");
    assertEquals(first, Files.readString(key));
  }

  @Test
  void anExpiredSelfSignedCertificateIsReplaced() throws Exception {
    SelfSigned old = SelfSigned.generate(List.of(), Instant.EPOCH, Instant.EPOCH.plusSeconds(1));
    Path peer = Files.createDirectories(data.resolve("fixtures/peer"));
    Files.writeString(peer.resolve("cert.pem"), old.certificate());
    Files.writeString(peer.resolve("key.pem"), old.key());
    prepared("--peer-auto-tls --listen-peer-urls=https://127.0.0.1:1");
    assertNotEquals(old.certificate(), Files.readString(peer.resolve("cert.pem")));
  }

  @Test
  void autoTlsIsIgnoredBesideCertificateFiles() throws StartRefused {
    TlsSettings peers = prepared("--peer-auto-tls --peer-cert-file=c --peer-key-file=k").peerTls();
    assertEquals("c", peers.files().certificate());
    assertTrue(peers.policy().verifiesServers());
    assertFalse(Files.exists(data.resolve("fixtures")));
  }

  @Test
  void aProxyForwardsWithTheClientCertificateAndVerifiesIfItHasACa() throws StartRefused {
    NodeSettings settings =
        settings("--auto-tls --client-cert-file=c --client-key-file=k --peer-trusted-ca-file=ca");
    TlsSettings forwarding = settings.peerTls().forwardingFor(settings.clientTls(), true);
    assertEquals("c", forwarding.outgoingFiles().certificate());
    assertTrue(forwarding.policy().verifiesServers());
  }

  /** Returns flags that give one side a certificate, which is also its CA, and demand one. */
  private String certified(String prefix) throws Exception {
    SelfSigned own = SelfSigned.generate(List.of(), Instant.EPOCH, Instant.now().plusSeconds(3600));
    Path cert = Files.writeString(data.resolve("c"), own.certificate());
    Path key = Files.writeString(data.resolve("k"), own.key());
    return "%1$scert-file=%2$s %1$skey-file=%3$s %1$strusted-ca-file=%2$s %1$sclient-cert-auth"
        .formatted(prefix, cert, key);
  }

  private boolean hasLogged(String text) {
    return log.lines().stream().anyMatch(line -> line.contains(text));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          https://0.0.0.0:1,http://0.0.0.0:2 | http://127.0.0.1:3 | true
          https://0.0.0.0:1,http://127.0.0.1:2,http://localhost:4 | http://127.0.0.1:3 | false
          https://0.0.0.0:1,http://[::1]:2,unix://etcd:0 | http://127.0.0.1:3 | false
          http://0.0.0.0:1 | https://0.0.0.0:3 | true
          https://0.0.0.0:1 | http://0.0.0.0:3 | false
          """)
  void onlyTheClientUrlsDecideWhetherTheCaIsEnforced(String clients, String metrics, boolean open)
      throws Exception {
    NodeSettings settings =
        prepared(
            "%s --advertise-client-urls=https://a:1 --listen-client-urls=%s --listen-metrics-urls=%s"
                .formatted(certified("--"), clients, metrics));
    assertEquals(open, settings.clientTls().leavesCaUnenforced(settings.allClientUrls()));
    assertEquals(open, hasLogged("without a certificate") || hasLogged("need no certificate"));
  }

  @Test
  void anHttpMetricsUrlDoesNotWeakenTheAllowedNames() throws Exception {
    prepared(
        certified("--")
            + " --client-cert-allowed-cn=a --listen-metrics-urls=http://127.0.0.1:3 "
            + HTTPS);
    assertFalse(hasLogged("does not protect"));
  }

  @ParameterizedTest
  @CsvSource({"'', true", "--peer-cert-allowed-cn=a, false"})
  void aPeerClientCertificateWithoutAllowedNamesIsWarnedOf(String names, boolean warned)
      throws Exception {
    prepared(
        "%1$s --listen-peer-urls=https://127.0.0.1:1 --peer-client-cert-file=%2$s/c --peer-client-key-file=%2$s/k %3$s"
            .formatted(certified("--peer-"), data, names));
    assertEquals(warned, hasLogged("any certificate of the peer CA can act as a member"));
  }

  @ParameterizedTest
  @CsvSource({"http, true", "https, false"})
  void aProxyVerifiesMembersOrWarns(String scheme, boolean checks) throws StartRefused {
    NodeSettings settings =
        settings(
            "--proxy=on --auto-tls --peer-cert-allowed-cn=a --listen-client-urls=%s://127.0.0.1:1"
                .formatted(scheme));
    TlsPolicy policy =
        settings.peerTls().forwardingFor(settings.clientTls(), scheme.equals("https")).policy();
    assertEquals(checks, policy.verifiesServers());
    assertEquals(checks, policy.allowedNames().restricts());
    settings
        .peerTls()
        .warnOfForwarding(settings.clientTls(), settings.listenClientUrls(), log.log());
    assertEquals(!checks, hasLogged("--auto-tls: the proxy forwards requests without verifying"));
    assertEquals(!checks, hasLogged("--peer-cert-allowed-cn applies only to"));
  }
}
