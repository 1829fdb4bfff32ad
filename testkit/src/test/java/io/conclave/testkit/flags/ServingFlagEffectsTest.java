package io.conclave.testkit.flags;

import static io.conclave.testkit.flags.FlaggedMember.assertContains;
import static io.conclave.testkit.flags.FlaggedMember.await;
import static io.conclave.testkit.process.ProcessCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Observes the flags that decide what a member serves, where, and to whom. */
@Tag("slow")
@Timeout(600)
final class ServingFlagEffectsTest {
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final short MAX_CONCURRENT_STREAMS = 3;

  @TempDir private Path home;

  @Test
  void closedApisAndUnlistedHostsAreRefused() throws Exception {
    try (var member =
        new FlaggedMember(home)
            .start(
                "--enable-v2=false",
                "--ui=off",
                "--host-whitelist=127.0.0.1,test.localhost",
                "--cors=http://a.test")) {
      assertEquals(404, member.get("/v2/keys").status());
      assertEquals(404, member.get("/ui/").status());
      assertEquals(
          "http://a.test",
          member.get("/version", "Origin: http://a.test").header("Access-Control-Allow-Origin"));
      assertTrue(member.put() > 0);
      try (var connection = WireConnection.open(member.client, PATIENCE)) {
        connection.send("POST /v3/kv/range HTTP/1.1\r\nHost: b.test\r\nContent-Length: 0\r\n\r\n");
        assertEquals(421, connection.readHead().status());
      }
    }
    try (var member =
        new FlaggedMember(home).start("--v2-deprecation=gone", "--enable-grpc-gateway=false")) {
      assertEquals(404, member.get("/v2/keys").status());
      assertNotEquals(404, member.get("/ui/").status());
      assertEquals(404, WireConnection.ask(member.client.getPort(), "POST", "/v3/kv/put").status());
    }
  }

  @Test
  void aMemberOnLoopbackRefusesForeignHosts() throws Exception {
    try (var member = new FlaggedMember(home).start("--advertise-client-urls=http://own.test:1")) {
      for (URI url : List.of(member.client, member.peer)) {
        try (var connection = WireConnection.open(url, PATIENCE)) {
          connection.send("GET /version HTTP/1.1\r\nHost: own.test\r\n\r\n");
          assertEquals(200, connection.readResponse("GET").status());
          connection.send("GET /version HTTP/1.1\r\nHost: foreign.test\r\n\r\n");
          assertContains("--host-whitelist", connection.readResponse("GET").text());
        }
      }
    }
  }

  @Test
  void anUnusedTokenExpires() throws Exception {
    try (var member = new FlaggedMember(home).start("--auth-token-ttl=20", "--bcrypt-cost=4")) {
      var token = new WireHeader("Authorization", logIn(member));
      assertContains("root", member.call("auth/user/list", "{}", token));
      member.advance(Duration.ofSeconds(30));
      assertContains("invalid auth token", member.call("auth/user/list", "{}", token));
    }
  }

  @Test
  void tokensAndPasswordHashesHaveTheGivenForm() throws Exception {
    Path key = Files.writeString(home.resolve("key"), "k".repeat(32));
    Path journal = home.resolve("journal");
    try (var member =
        new FlaggedMember(home)
            .start(
                "--auth-token=jwt,sign-method=HS256,priv-key=" + key,
                "--bcrypt-cost=5",
                "--wal-dir=" + journal)) {
      String token = logIn(member);
      byte[] header = Base64.getUrlDecoder().decode(token.substring(0, token.indexOf('.')));
      assertContains("HS256", new String(header, UTF_8));
      assertContains(
          "root", member.call("auth/user/list", "{}", new WireHeader("Authorization", token)));
    }
    boolean hasHash = false;
    try (Stream<Path> files = Files.walk(journal)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        hasHash |= new String(Files.readAllBytes(file), UTF_8).contains("$2a$05$");
      }
    }
    assertTrue(hasHash, "the journal has no hash of cost 5");
  }

  private static String logIn(FlaggedMember member) throws IOException {
    String root = "{'name':'root','password':'secret'}";
    member.call("auth/user/add", root);
    member.call("auth/role/add", "{'name':'root'}");
    member.call("auth/user/grant", "{'user':'root','role':'root'}");
    member.call("auth/enable", "{}");
    return member.call("auth/authenticate", root).required("token").asString();
  }

  @Test
  void theLimitsAndReportsOfV3FollowTheFlags() throws Exception {
    try (var member =
        new FlaggedMember(home)
            .start(
                "--max-request-bytes=1000",
                "--max-learners=2",
                "--reported-version=3.6.1",
                "--metrics=extensive",
                "--watch-progress-notify-interval=100ms")) {
      assertContains("revision", member.call("kv/put", "{'key':'" + "YWFh".repeat(200) + "'}"));
      assertContains("too large", member.call("kv/put", "{'key':'" + "YWFh".repeat(400) + "'}"));
      assertContains("3.6.1", member.call("maintenance/status", "{}"));
      assertContains("grpc_server_handling_seconds_bucket", member.get("/metrics").text());
      try (var watch = WireConnection.open(member.client, PATIENCE)) {
        watch.send(
            FlaggedMember.request(
                "watch", "{'create_request':{'key':'YQ==','progress_notify':true}}"));
        assertEquals(200, watch.readHead().status());
        assertContains("created", watch.readChunk());
        assertContains("revision", watch.readChunk());
      }
      for (String expected : List.of("isLearner", "isLearner", "too many learner")) {
        String learner = "{'isLearner':true,'peerURLs':['" + FreePorts.take().peerUrl() + "']}";
        assertContains(expected, member.call("cluster/member/add", learner));
      }
    }
  }

  /** By default, the ping and its timeout each take longer than this test waits. */
  @Test
  @Tag("gate")
  void http2HasItsOwnPortAndLimits() throws Exception {
    URI http = FreePorts.take().clientUrl();
    try (var member =
            new FlaggedMember(home)
                .start(
                    "--listen-client-http-urls=" + http,
                    "--max-concurrent-streams=7",
                    "--grpc-keepalive-interval=1s",
                    "--grpc-keepalive-timeout=1s");
        var socket = new Socket(member.client.getHost(), member.client.getPort())) {
      socket.setSoTimeout((int) PATIENCE.toMillis());
      String preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
      String settingsAndAcknowledgement = "\0\0\0\4\0\0\0\0\0\0\0\0\4\1\0\0\0\0";
      socket.getOutputStream().write((preface + settingsAndAcknowledgement).getBytes(UTF_8));
      ByteBuffer frames = ByteBuffer.wrap(socket.getInputStream().readAllBytes());
      Map<Short, Integer> settings = new TreeMap<>();
      boolean wasPinged = false;
      while (frames.hasRemaining()) {
        int lengthAndType = frames.getInt();
        int type = lengthAndType & 0xff;
        int start = frames.position() + 5; // The flags and the stream come first.
        ByteBuffer payload = frames.slice(start, lengthAndType >>> 8);
        frames.position(start + payload.remaining());
        wasPinged |= type == PING;
        while (type == SETTINGS && payload.hasRemaining()) {
          settings.put(payload.getShort(), payload.getInt());
        }
      }
      assertEquals(7, settings.get(MAX_CONCURRENT_STREAMS));
      assertTrue(wasPinged);
      assertEquals(200, WireConnection.ask(http.getPort(), "GET", "/v2/keys").status());
      assertNotEquals(200, member.get("/v2/keys").status());
    }
  }

  @Test
  void aMemberHasTheGivenNameDirectoryAndUrls() throws Exception {
    try (var member = new FlaggedMember(home).start("--name=blue")) {
      assertIdentity(member);
    }
  }

  @Test
  void theOldAddressFlagsSetTheUrls() throws Exception {
    try (var member = new FlaggedMember(home)) {
      String client = member.client.getAuthority();
      String peer = member.peer.getAuthority();
      member.launchWithOnly(
          "--name=blue",
          "--data-dir=" + member.data,
          "--addr=" + client,
          "--bind-addr=" + client,
          "--peer-addr=" + peer,
          "--peer-bind-addr=" + peer);
      assertIdentity(member.awaitReady());
    }
  }

  @Test
  void aFileConfiguresTheMember() throws Exception {
    try (var member = new FlaggedMember(home)) {
      List<String> lines =
          List.of(
              "name: blue",
              "data-dir: " + member.data,
              "listen-client-urls: " + member.client,
              "advertise-client-urls: " + member.client,
              "listen-peer-urls: " + member.peer,
              "initial-advertise-peer-urls: " + member.peer);
      member.launchWithOnly("--config-file=" + Files.write(home.resolve("etcd.yml"), lines));
      assertIdentity(member.awaitReady());
    }
  }

  private static void assertIdentity(FlaggedMember member) throws Exception {
    await(
        "the client URL",
        () -> member.call("cluster/member/list", "{}").toString().contains(member.client + "\""));
    String listed = WireConnection.ask(member.peer.getPort(), "GET", "/members").text();
    assertContains("\"blue\"", listed);
    assertContains(member.peer + "\"", listed);
    assertTrue(Files.isDirectory(member.data.resolve("member")));
  }
}
