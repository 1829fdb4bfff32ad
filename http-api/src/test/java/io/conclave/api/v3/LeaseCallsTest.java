package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseLeasesRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LeaseTimeToLiveRequest;
import io.conclave.net.grpc.LeaseTimeToLiveResponse;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the calls of the service {@code Lease} that depend on time or are streamed. */
final class LeaseCallsTest {

  private static final long SECONDS = 1_000;

  @RegisterExtension static final V3Server V3 = new V3Server();

  private static long grant(long seconds) throws Exception {
    return V3.client().call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(seconds)).id();
  }

  private static void put(String key, long lease) throws Exception {
    V3.client().call(KvService.PUT, new PutRequest().key(key).lease(lease));
  }

  private static LeaseTimeToLiveResponse timeToLive(long lease) throws Exception {
    return V3.client()
        .call(LeaseService.LEASE_TIME_TO_LIVE, new LeaseTimeToLiveRequest().id(lease).keys(true));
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
    var answer = timeToLive(lease);
    assertEquals(SECONDS, answer.grantedTtl());
    long left = answer.ttl();
    assertTrue(left < SECONDS && left > SECONDS / 2, left + " s are left");
    assertEquals(List.of("/lease/a", "lease/b"), answer.keys().stream().map(Bytes::utf8).toList());
  }

  @Test
  void theShortestLeaseLastsOneAndAHalfElectionTimeouts() throws Exception {
    var request = new LeaseGrantRequest().ttl(1);
    assertEquals(2, V3.client().call(LeaseService.LEASE_GRANT, request).ttl());
    try (var slow = TestServer.start("conclave.http.v3 = on, conclave.raft.election-timeout = 3s");
        var client = new GrpcClient(slow.clientPort())) {
      var answer = client.exchange(LeaseService.LEASE_GRANT, request);
      assertEquals(5, answer.message().ttl());
    }
  }

  /** The Go client renews all its leases in one stream. */
  @Test
  void manyAreKeptAliveInOneStream() throws Exception {
    var stream = V3.client().open(LeaseService.LEASE_KEEP_ALIVE);
    List<Long> leases = List.of(grant(SECONDS), grant(SECONDS + 1), 4L);
    for (int round = 0; round < 100; round++) {
      leases.forEach(id -> stream.send(new LeaseKeepAliveRequest().id(id)));
    }
    for (int round = 0; round < 100; round++) {
      for (int i = 0; i < leases.size(); i++) {
        var answer = stream.next();
        assertEquals(leases.get(i), answer.id());
        assertEquals(i == 2 ? 0 : SECONDS + i, answer.ttl());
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
  @Tag("gate")
  void aClientThatReadsNoResponsesLeavesRoomForOthers() throws Exception {
    var renewal = new LeaseKeepAliveRequest().id(grant(SECONDS));
    Bytes flood = GrpcClient.framed(Protobuf.encode(renewal));
    for (int doublings = 0; doublings < 20; doublings++) {
      flood = flood.concat(flood);
    }
    try (var greedy = new GrpcClient(V3.server().clientPort())) {
      var unused = greedy.send(LeaseService.LEASE_KEEP_ALIVE, List.of(flood), false);
      var stream = V3.client().open(LeaseService.LEASE_KEEP_ALIVE);
      stream.send(renewal);
      assertEquals(SECONDS, stream.next().ttl());
      stream.close();
    }
  }

  @Test
  @Tag("gate")
  void endsWithItsKeys() throws Exception {
    long lease = grant(1);
    put("/lease/short", lease);
    assertTrue(post("/v3/kv/range", "{\"key\":\"L2xlYXNlL3Nob3J0\"}").contains("\"kvs\""));
    V3.server()
        .await(
            "the lease ends",
            () -> V3.server().gateways().published().tree().get().lease(lease).isEmpty());
    assertEquals(-1, timeToLive(lease).ttl());
    assertFalse(post("/v3/kv/range", "{\"key\":\"L2xlYXNlL3Nob3J0\"}").contains("\"kvs\""));
  }

  @Test
  void aLongListOfLeasesIsComplete() throws Exception {
    for (int id = 1; id <= 1_001; id++) {
      var grant = new LeaseGrantRequest().id(9_000_000 + id).ttl(3_600);
      V3.client().call(LeaseService.LEASE_GRANT, grant);
    }
    var list = V3.client().call(LeaseService.LEASE_LEASES, new LeaseLeasesRequest());
    assertEquals(
        1_001,
        list.leases().stream()
            .filter(lease -> lease.id() > 9_000_000 && lease.id() <= 9_001_001)
            .count());
  }
}
