package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.Message;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the calls of the service {@code Lease} that depend on time or are streamed. */
final class LeaseCallsTest {
  private static final EtcdApi.Call KEEP_ALIVE =
      EtcdApi.ofGrpc("etcdserverpb.Lease/LeaseKeepAlive").orElseThrow();

  private static final long SECONDS = 1_000;

  @RegisterExtension static final V3Server V3 = new V3Server();

  private static Message call(String name, Message request) throws Exception {
    return V3.call("/etcdserverpb." + name, request);
  }

  private static long grant(long seconds) throws Exception {
    return call("Lease/LeaseGrant", Message.of("LeaseGrantRequest").set("TTL", seconds))
        .number("ID");
  }

  private static void put(String key, long lease) throws Exception {
    call("KV/Put", Message.of("PutRequest").set("key", key).set("lease", lease));
  }

  private static Message timeToLive(long lease) throws Exception {
    return call(
        "Lease/LeaseTimeToLive",
        Message.of("LeaseTimeToLiveRequest").set("ID", lease).set("keys", true));
  }

  private static String post(String path, String body) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(V3.server().url() + path))
            .POST(BodyPublishers.ofString(body))
            .build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body();
  }

  @Test
  void tellsWhatIsLeftAndWhichKeysItHas() throws Exception {
    long lease = grant(SECONDS);
    put("/lease/a", lease);
    put("lease/b", lease);
    Message answer = timeToLive(lease);
    assertEquals(SECONDS, answer.number("grantedTTL"));
    long left = answer.number("TTL");
    assertTrue(left < SECONDS && left > SECONDS / 2, left + " s are left");
    assertEquals(List.of("/lease/a", "lease/b"), answer.texts("keys"));
  }

  @Test
  void theShortestLeaseLastsOneAndAHalfElectionTimeouts() throws Exception {
    Message request = Message.of("LeaseGrantRequest").set("TTL", 1);
    assertEquals(2, call("Lease/LeaseGrant", request).number("TTL"));
    try (var slow = TestServer.start("conclave.http.v3 = on, conclave.raft.election-timeout = 3s");
        var client = new GrpcClient(slow.clientPort())) {
      GrpcClient.ReceivedResponse answer = client.call("/etcdserverpb.Lease/LeaseGrant", request);
      assertEquals(5, answer.as("LeaseGrantResponse").number("TTL"));
    }
  }

  /** The Go client renews all its leases in one stream. */
  @Test
  void manyAreKeptAliveInOneStream() throws Exception {
    GrpcStream stream = V3.client().open(KEEP_ALIVE);
    List<Long> leases = List.of(grant(SECONDS), grant(SECONDS + 1), 4L);
    for (int round = 0; round < 100; round++) {
      leases.forEach(id -> stream.send(Message.of("LeaseKeepAliveRequest").set("ID", id)));
    }
    for (int round = 0; round < 100; round++) {
      for (int i = 0; i < leases.size(); i++) {
        Message answer = stream.next();
        assertEquals(leases.get(i), answer.number("ID"));
        assertEquals(i == 2 ? 0 : SECONDS + i, answer.number("TTL"));
      }
    }
    stream.end();
    assertEquals("0", stream.status());
  }

  @Test
  void isKeptAliveInJson() throws Exception {
    long lease = grant(SECONDS);
    String body = "{\"ID\":%d}{\"ID\":\"4\"}".formatted(lease);
    String[] lines = post("/v3/lease/keepalive", body).split("\n");
    assertEquals(2, lines.length);
    assertTrue(lines[0].startsWith("{\"result\":{\"header\":{"), lines[0]);
    String end = "\"ID\":\"%d\",\"TTL\":\"%d\"}}".formatted(lease, SECONDS);
    assertTrue(lines[0].endsWith(end), lines[0]);
    assertTrue(lines[1].endsWith("\"ID\":\"4\"}}"), lines[1]);
  }

  /** A client that reads no responses can't use up the memory that other clients need. */
  @Test
  void whoReadsNoAnswersIsRefusedInTheEnd() throws Exception {
    GrpcStream greedy = V3.client().open(KEEP_ALIVE);
    greedy.read(false);
    long lease = grant(SECONDS);
    Message renewal = Message.of("LeaseKeepAliveRequest").set("ID", lease);
    for (int i = 0; i < 300_000; i++) {
      greedy.send(renewal);
    }
    try (var other = new GrpcClient(V3.server().clientPort())) {
      GrpcStream stream = other.open(KEEP_ALIVE);
      stream.send(renewal);
      assertEquals(SECONDS, stream.next().number("TTL"));
    }
    greedy.close();
  }

  @Test
  void endsWithItsKeys() throws Exception {
    long lease = grant(1);
    put("/lease/short", lease);
    assertTrue(post("/v3/kv/range", "{\"key\":\"L2xlYXNlL3Nob3J0\"}").contains("\"kvs\""));
    V3.server()
        .await(
            "the lease ends",
            () -> V3.server().gateways().published().tree().get().lease(lease).isEmpty());
    assertEquals(-1, timeToLive(lease).number("TTL"));
    assertFalse(post("/v3/kv/range", "{\"key\":\"L2xlYXNlL3Nob3J0\"}").contains("\"kvs\""));
  }

  @Test
  void aLongListOfLeasesIsComplete() throws Exception {
    for (int id = 1; id <= 1_001; id++) {
      Message grant = Message.of("LeaseGrantRequest").set("ID", 9_000_000 + id).set("TTL", 3_600);
      V3.call("/etcdserverpb.Lease/LeaseGrant", grant);
    }
    Message list = V3.call("/etcdserverpb.Lease/LeaseLeases", Message.of("LeaseLeasesRequest"));
    assertEquals(
        1_001,
        list.messages("leases").stream()
            .filter(lease -> lease.number("ID") > 9_000_000 && lease.number("ID") <= 9_001_001)
            .count());
  }
}
