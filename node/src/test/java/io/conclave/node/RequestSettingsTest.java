package io.conclave.node;

import static io.conclave.node.ConfiguredMember.assertContains;
import static io.conclave.node.ConfiguredMember.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.apache.pekko.actor.InternalActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what clients see of the settings for requests, watches and the key space. */
@Tag("slow")
@Timeout(180)
final class RequestSettingsTest {
  @TempDir Path directory;

  @Test
  void requestsAboveTheLimitsAreRefused() throws Exception {
    String settings =
        """
        http { key-bytes-max = 100, key-depth-max = 3, value-bytes-max = 200 }
        http { heads-bytes-max = 32 KiB, form-bytes-max = 1 KiB }
        http.pekko-server.parsing.max-header-value-length = 50
        """;
    try (var member = ConfiguredMember.start(directory, settings)) {
      member.fill("/" + "k".repeat(98), 1, 1);
      assertContains("\"errorCode\":209", member.set("/" + "k".repeat(100), 1));
      member.fill("/a/b/c", 1, 200);
      assertContains("\"errorCode\":209", member.set("/a/b/c/d", 1));
      assertContains("\"errorCode\":209", member.set("/a/b/c", 201));
      assertContains("\"errorCode\":210", member.set("/a/b/c", 1024));
      assertEquals(200, statusWithHeaderOf(member, 50));
      assertEquals(431, statusWithHeaderOf(member, 51));
      assertEquals(200, member.get("/v2/keys/a?x=" + "x".repeat(6_000)).statusCode());
      assertEquals(503, member.get("/v2/keys/a?x=" + "x".repeat(12_000)).statusCode());
    }
  }

  private static int statusWithHeaderOf(ConfiguredMember member, int bytes) throws Exception {
    return member
        .send(member.request("/v2/keys/a").header("X-Forwarded-For", "x".repeat(bytes)))
        .statusCode();
  }

  @Test
  void watchesAndTheirBacklogAreLimited() throws Exception {
    try (var member =
            ConfiguredMember.start(
                directory, "watch { watchers-max = 1, backlog-events-max = 3 }");
        Stream<String> events = member.watch("/a")) {
      assertContains(
          "too many watchers, the limit is 1", member.get("/v2/keys/b?wait=true").body());
      var hub = (InternalActorRef) Adapter.toClassic(member.gateways().watchers());
      hub.suspend();
      member.fill("/a/", 10, 1);
      hub.resume(null);
      assertEquals(3, events.limit(10).count());
    }
  }

  @Test
  @Tag("gate")
  void theHistoriesAndTheKeysAreLimited() throws Exception {
    String settings =
        "keyspace { history-bytes-max = 8 KiB, history-heap-max = 0, tree-bytes-max = 200 KiB }";
    try (var member = ConfiguredMember.start(directory, settings)) {
      member.fill("/a", 2, 900);
      long index = member.gateways().published().tree().get().index();
      String watch = "/v2/keys/a1?wait=true&waitIndex=" + index;
      String range = "{\"key\":\"YQ==\",\"revision\":" + index + "}";
      assertEquals(200, member.get(watch).statusCode());
      assertEquals(200, member.post("/v3/kv/range", range).statusCode());
      member.fill("/b", 100, 900);
      assertContains("\"errorCode\":401", member.get(watch).body());
      await("a compaction", () -> member.post("/v3/kv/range", range).body().contains("compacted"));
      String response = "";
      for (int i = 0; i < 150 && !response.contains("errorCode"); i++) {
        response = member.set("/c" + i, 900);
      }
      assertContains("out of memory for keys", response);
    }
  }

  @Test
  @Tag("gate")
  void aStopWaitsForARequestInProgress() throws Exception {
    try (var member = ConfiguredMember.start(directory, "http.stop-grace = 1m");
        var socket =
            new Socket(InetAddress.getLoopbackAddress(), member.running.clientUrl().getPort())) {
      socket.setSoTimeout((int) ConfiguredMember.PATIENCE.toMillis());
      var response = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      String head =
          """
          PUT /v2/keys/a HTTP/1.1
          Host: localhost
          Content-Type: application/x-www-form-urlencoded
          Content-Length: 7
          Expect: 100-continue

          """;
      socket.getOutputStream().write(head.replace("\n", "\r\n").getBytes(UTF_8));
      assertEquals("HTTP/1.1 100 Continue", response.readLine());
      assertEquals("", response.readLine());
      Thread stop = Thread.ofPlatform().start(member.running::close);
      assertFalse(stop.join(Duration.ofSeconds(2)), "the default would have ended the request");
      socket.getOutputStream().write("value=v".getBytes(UTF_8));
      assertEquals("HTTP/1.1 201 Created", response.readLine());
      socket.shutdownOutput();
      stop.join();
    }
  }

  @Test
  @Tag("gate")
  void withoutPekkoClusterAMemberLacksTheStatusOfOthers() throws Exception {
    String first = ConfiguredMember.freeUrl();
    String second = ConfiguredMember.freeUrl();
    String cluster = "--initial-cluster=a=" + first + ",b=" + second;
    try (var a =
            new ConfiguredMember(
                directory.resolve("a"), first, "cluster = off", "--name=a", cluster);
        var b =
            new ConfiguredMember(
                directory.resolve("b"), second, "cluster = off", "--name=b", cluster)) {
      a.running.awaitReady(ConfiguredMember.PATIENCE);
      b.running.awaitReady(ConfiguredMember.PATIENCE);
      await(
          "a note on the missing status",
          () -> a.get("/v2/stats/cluster").body().contains("conclave.cluster is off"));
    }
  }
}
