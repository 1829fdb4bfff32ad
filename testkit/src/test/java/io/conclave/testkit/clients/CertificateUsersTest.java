package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.loopback.FreePort;
import io.conclave.net.tls.TlsFiles;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member whose v3 users are named by certificates. The user "me" has the role root and no
 * password. A proxy connects to the member with that user's certificate.
 */
@Tag("campaign")
@Tag("portable")
@Timeout(180)
@Needs(Program.ANY_OPENSSL)
final class CertificateUsersTest {
  private static final String RANGE = "{'key':'YQ=='}";
  private static final String NO_USER = "user name is empty";

  @TempDir private static Path home;
  private static MemberProcess member;
  private static MemberProcess proxy;
  private static HttpClient http;
  private static String secured;

  private static String file(String name) {
    return home.resolve("certificates").resolve(name).toString();
  }

  @BeforeAll
  static void start() throws Exception {
    Certificates.generate(home.resolve("certificates"));
    var tls = TlsFiles.of(file("me.crt"), file("me.key"), file("ca.crt")).read().context();
    http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls).build();
    member =
        MemberProcess.prepare(
            LaunchCommand.member(), "member", Files.createDirectory(home.resolve("member")));
    secured = "https://127.0.0.1:" + FreePort.take();
    member.start(
        List.of(
            "--listen-client-urls=" + member.clientUrl() + "," + secured,
            "--advertise-client-urls=" + secured,
            "--cert-file=" + file("member.crt"),
            "--key-file=" + file("member.key"),
            "--trusted-ca-file=" + file("ca.crt"),
            "--client-cert-auth",
            "--client-cert-users",
            "--bcrypt-cost=4",
            "--cors=*"));
    member.awaitReady();
    proxy =
        MemberProcess.prepare(
            LaunchCommand.member(), "proxy", Files.createDirectory(home.resolve("proxy")));
    proxy.start(
        List.of(
            "--proxy=on",
            "--initial-cluster=member=" + member.peerUrl(),
            "--host-whitelist=127.0.0.1",
            "--peer-cert-file=" + file("me.crt"),
            "--peer-key-file=" + file("me.key"),
            "--peer-trusted-ca-file=" + file("ca.crt")));
    change("user/add", "{'name':'root','password':'r'}");
    change("user/add", "{'name':'ann','password':'a'}");
    change("user/add", "{'name':'me','options':{'no_password':true}}");
    change("user/grant", "{'user':'me','role':'root'}");
    change("enable", "{}");
    while (!isProxyReady()) {
      proxy.requireAlive();
      Thread.sleep(50);
    }
  }

  @AfterAll
  static void stop() {
    http.close();
    proxy.close();
    member.close();
  }

  private static boolean isProxyReady() throws InterruptedException {
    try {
      return post(
                  proxy.clientUrl() + "/v3/auth/authenticate",
                  "{\"name\":\"ann\",\"password\":\"a\"}")
              .statusCode()
          == 200;
    } catch (IOException notListening) {
      return false;
    }
  }

  private static void change(String path, String body) throws Exception {
    HttpResponse<String> response = post(secured + "/v3/auth/" + path, body);
    assertEquals(200, response.statusCode(), response.body());
  }

  private static HttpResponse<String> post(String url, String body, String... header)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(url))
            .POST(BodyPublishers.ofString(body.replace('\'', '"')));
    return http.send(
        (header.length == 0 ? request : request.headers(header)).build(), BodyHandlers.ofString());
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static ClientBuilder withCertificate() throws IOException {
    return Client.builder()
        .endpoints(secured)
        .sslContext(tls ->
            tls.trustManager(new File(file("ca.crt")))
                .keyManager(new File(file("me.crt")), new File(file("me.key"))));
  }

  private static long countKeys(ClientBuilder builder) throws Exception {
    try (Client client = builder.build()) {
      return client.getKVClient().get(bytes("a")).get().getCount();
    }
  }

  private static void assertRefused(String cause, ClientBuilder builder) {
    String message = assertThrows(ExecutionException.class, () -> countKeys(builder)).getMessage();
    assertTrue(message.contains(cause), message);
  }

  @Test
  void theCertificateNamesTheUser() throws Exception {
    assertEquals(0, countKeys(withCertificate()));
    assertEquals(200, post(secured + "/v3/kv/range", RANGE).statusCode());
  }

  @Test
  void withoutCertificateUsersTheLogNamesTheRemedyOnce() throws Exception {
    Path directory = Files.createDirectory(home.resolve("other"));
    try (var other = MemberProcess.prepare(LaunchCommand.member(), "other", directory)) {
      String url = "https://127.0.0.1:" + FreePort.take();
      other.start(
          List.of(
              "--listen-client-urls=" + other.clientUrl() + "," + url,
              "--cert-file=" + file("member.crt"),
              "--key-file=" + file("member.key"),
              "--trusted-ca-file=" + file("ca.crt"),
              "--client-cert-auth"));
      other.awaitReady();
      for (String user : List.of("root", "me")) {
        post(url + "/v3/auth/user/add", "{'name':'" + user + "','options':{'no_password':true}}");
        post(url + "/v3/auth/user/grant", "{'user':'" + user + "','role':'root'}");
      }
      assertEquals(200, post(url + "/v3/auth/enable", "{}").statusCode());
      for (int i = 0; i < 3; i++) {
        String body = post(url + "/v3/kv/range", RANGE).body();
        assertTrue(body.contains(NO_USER), body);
      }
      other.terminate();
      String remedy = "--client-cert-users or --enable-v2=false";
      assertEquals(
          1,
          other
              .log()
              .lines()
              .filter(line -> line.contains(remedy) && line.contains("user=me"))
              .count(),
          other.log());
    }
  }

  @Test
  void aTokenWinsOverTheCertificate() throws Exception {
    assertRefused("permission denied", withCertificate().user(bytes("ann")).password(bytes("a")));
    assertEquals(401, post(secured + "/v3/kv/range", RANGE, "Authorization", "x").statusCode());
  }

  @Test
  void aWebPageDoesNotGetTheRightsOfItsBrowser() throws Exception {
    String body = post(secured + "/v3/kv/range", RANGE, "Origin", "https://page.example").body();
    assertTrue(body.contains(NO_USER), body);
  }

  @Test
  void theClientsOfAProxyDoNotGetItsRights() throws Exception {
    assertRefused(NO_USER, Client.builder().endpoints(proxy.clientUrl().toString()));
    String body = post(proxy.clientUrl() + "/v3/kv/range", RANGE).body();
    assertTrue(body.contains(NO_USER), body);
  }

  @Test
  void aProxyRefusesHostsThatAreNotListed() throws Exception {
    String url = "http://localhost:" + proxy.clientUrl().getPort() + "/v3/cluster/member/list";
    assertEquals(421, post(url, "{}").statusCode());
  }
}
