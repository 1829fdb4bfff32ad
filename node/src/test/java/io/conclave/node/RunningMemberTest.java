package io.conclave.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.node.directory.DataDirectory.Content;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RunningMemberTest {
  private final CapturedLog log = new CapturedLog();

  private FlagValues values(String... arguments) throws StartRefused {
    return ((Request.Start) CommandLine.read(List.of(arguments), Map.of(), log.log())).values();
  }

  private void refuse(Content content, String... arguments) throws StartRefused {
    FlagValues values = values(arguments);
    NodeSettings settings = NodeSettings.from(values, log.log());
    MemberStart.refuse(values, content);
    settings.peerTls().prepare(settings.listenPeerUrls(), log.log());
    settings.clientTls().prepare(settings.listenClientUrls(), log.log());
  }

  private String refused(Content content, String... arguments) {
    return assertThrows(StartRefused.class, () -> refuse(content, arguments)).getMessage();
  }

  @Test
  void theV3DemoOfEtcd2IsRefused() {
    assertEquals(
        "--experimental-v3demo is not supported: the v3 API is served at the client URLs",
        refused(Content.NOTHING, "--experimental-v3demo"));
  }

  @Test
  void aProxysDataAreNoMembers() {
    assertEquals(
        "the data directory is that of a proxy: choose another one, or delete it yourself",
        refused(Content.PROXY, "--debug"));
  }

  @Test
  void httpsWithoutCertificatesIsRefusedInEtcdsWords() {
    assertEquals(
        "cannot listen on TLS for https://127.0.0.1:1: KeyFile and CertFile are not presented",
        refused(Content.NOTHING, "--listen-peer-urls", "https://127.0.0.1:1"));
    assertEquals(
        "cannot listen on TLS for given listener: KeyFile and CertFile are not presented",
        refused(Content.NOTHING, clientUrls()));
    assertEquals(
        "KeyFile and CertFile must both be present[key: , cert: x]",
        refused(Content.NOTHING, clientUrls("--cert-file", "x")));
    assertEquals(
        "I | node: clientTLS: cert = x, key = , ca = , trusted-ca = , client-cert-auth = false",
        log.lines().getLast());
    assertEquals(
        "open /nosuch/cert: no such file or directory",
        refused(Content.NOTHING, clientUrls("--cert-file", "/nosuch/cert", "--key-file", "/k")));
  }

  @Test
  void aRevocationListWithoutClientCertificatesIsRefused() {
    assertEquals(
        "error verifying flags, --client-crl-file needs --client-cert-auth: without it,"
            + " clients are not asked for a certificate. See 'etcd --help'.",
        refused(
            Content.NOTHING,
            clientUrls("--cert-file", "c", "--key-file", "k", "--client-crl-file", "r")));
  }

  @Test
  void certificatesForHttpAreOnlyWarnedOf() throws StartRefused {
    refuse(Content.NOTHING, "--peer-cert-file", "/nosuch", "--peer-key-file", "/nosuch");
    assertEquals(
        "W | node: the peer URLs are http, so connections to them are not encrypted and need no"
            + " certificate",
        log.lines().getLast());
  }

  private static String[] clientUrls(String... more) {
    var arguments =
        new ArrayList<String>(
            List.of(
                "--listen-client-urls",
                "https://127.0.0.1:1",
                "--advertise-client-urls",
                "https://127.0.0.1:1"));
    arguments.addAll(List.of(more));
    return arguments.toArray(String[]::new);
  }
}
