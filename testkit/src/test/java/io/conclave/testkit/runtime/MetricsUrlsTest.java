package io.conclave.testkit.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.tls.TlsFiles;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The listeners of {@code --listen-metrics-urls}, in a member that lacks a quorum. */
@Tag("campaign")
@Tag("portable")
final class MetricsUrlsTest {
  @TempDir private Path home;

  /** Returns the status of a GET, or 0 if there is no response. */
  private static int status(HttpClient client, String url) {
    try {
      return get(client, url);
    } catch (IOException | InterruptedException unreachable) {
      return 0;
    }
  }

  private static int get(HttpClient client, String url) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(URI.create(url)).build();
    return client.send(request, BodyHandlers.discarding()).statusCode();
  }

  private HttpClient client(String certificate, String key) throws Exception {
    var files = TlsFiles.of(certificate, key, home.resolve("ca.crt").toString());
    return HttpClient.newBuilder().sslContext(files.read().context()).build();
  }

  @Test
  @Needs(Program.ANY_OPENSSL)
  void httpNeedsNoCertificateAndHttpsHasTheRulesOfTheClientUrls() throws Exception {
    FreePorts ports = FreePorts.take();
    String http = ports.clientUrl().toString();
    String https = ports.peerUrl().toString().replace("http:", "https:");
    List<String> flags = new ArrayList<>(Certificates.generate(home).flags());
    flags.add("--listen-metrics-urls=" + http + "," + https);
    try (var member = MemberProcess.prepare(LaunchCommand.member(), "one", home);
        HttpClient anonymous = client("", "");
        HttpClient certified =
            client(home.resolve("me.crt").toString(), home.resolve("me.key").toString())) {
      flags.add(
          "--initial-cluster=one=" + member.peerUrl() + ",absent=" + FreePorts.take().peerUrl());
      member.start(flags);
      Polling.await(
          () -> "a response to the probe", () -> status(certified, https + "/livez") != 0);

      assertEquals(200, get(certified, https + "/livez"));
      assertThrows(IOException.class, () -> get(anonymous, https + "/livez"));
      assertEquals(200, get(anonymous, http + "/livez"));
      assertEquals(200, get(anonymous, http + "/metrics"));
      assertEquals(200, get(anonymous, http + "/health?exclude=NOSPACE&serializable=true"));
      assertEquals(503, get(anonymous, http + "/health?serializable=false"));
      assertEquals(503, get(anonymous, http + "/readyz"));
      assertEquals(404, get(anonymous, http + "/v2/keys/"));
    }
  }

  @Test
  void httpsWithoutACertificateIsRefused() throws Exception {
    try (var member = MemberProcess.prepare(LaunchCommand.member(), "one", home)) {
      String https = FreePorts.take().clientUrl().toString().replace("http:", "https:");
      member.start(List.of("--listen-metrics-urls=" + https));
      assertNotEquals(0, member.awaitExit(ProcessCluster.PATIENCE).orElseThrow());
      assertTrue(member.log().contains("KeyFile and CertFile are not presented"), member::log);
    }
  }
}
