package io.conclave.api.v3;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.CampaignRequest;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.LeaderResponse;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockResponse;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.ProclaimRequest;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.ResignRequest;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.UnlockRequest;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcResponse;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the services {@code Lock} and {@code Election}: one holder at a time, in order of arrival.
 */
final class LockCallsTest {
  private static final int CLIENTS = 20;

  @RegisterExtension static final V3Server V3 = new V3Server();

  private static long grant() throws Exception {
    var request = new LeaseGrantRequest().ttl(600);
    return V3.client().call(LeaseService.LEASE_GRANT, request).id();
  }

  private static void revoke(long lease) throws Exception {
    var request = new LeaseRevokeRequest().id(lease);
    V3.client().call(LeaseService.LEASE_REVOKE, request);
  }

  private static <Q extends Message, R extends Message> CompletableFuture<GrpcResponse<R>> ask(
      GrpcClient by, Rpc<Q, R> method, Q request) throws Exception {
    return by.send(method, List.of(GrpcClient.framed(Protobuf.encode(request))));
  }

  private static LockRequest lock(String name, long lease) {
    return new LockRequest().name(name).lease(lease);
  }

  private static void awaitKeys(String name, int count) {
    V3.server().await(count + " stand in line for " + name, () -> inLine(name) == count);
  }

  private static int inLine(String name) {
    var tree = V3.server().gateways().published().tree().get();
    int count = 0;
    for (var lease : tree.allLeases()) {
      count += (int) lease.keys().stream().filter(key -> key.utf8().startsWith(name + "/")).count();
    }
    return count;
  }

  @Test
  @Tag("gate")
  void allHaveItOneAfterTheOther() throws Exception {
    List<CompletableFuture<GrpcResponse<LockResponse>>> waiting = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      waiting.add(ask(V3.client(), LockService.LOCK, lock("turns", grant())));
      awaitKeys("turns", i + 1);
    }
    for (int i = 0; i < CLIENTS; i++) {
      var answer = waiting.get(i).get(20, TimeUnit.SECONDS);
      Bytes key = answer.message().key();
      assertTrue(waiting.stream().skip(i + 1).noneMatch(CompletableFuture::isDone));
      var unlock = new UnlockRequest().key(key);
      V3.client().call(LockService.UNLOCK, unlock);
    }
  }

  @Test
  void whoeverGoesWhileHeWaitsLeavesTheLine() throws Exception {
    long first = grant();
    ask(V3.client(), LockService.LOCK, lock("left", first)).get(20, TimeUnit.SECONDS);
    try (var other = new GrpcClient(V3.server().clientPort())) {
      ask(other, LockService.LOCK, lock("left", grant()));
      awaitKeys("left", 2);
    }
    awaitKeys("left", 1);
    revoke(first);
    awaitKeys("left", 0);
  }

  @Test
  void soDoesWhoeverAskedInJson() throws Exception {
    ask(V3.client(), LockService.LOCK, lock("json", grant())).get(20, TimeUnit.SECONDS);
    String wish = "{\"name\":\"anNvbg==\",\"lease\":%d}".formatted(grant());
    String head = "POST /v3/lock/lock HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n";
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), V3.server().clientPort())) {
      socket.getOutputStream().write((head.formatted(wish.length()) + wish).getBytes(US_ASCII));
      awaitKeys("json", 2);
    }
    awaitKeys("json", 1);
  }

  @Test
  void whoLosesHisLeaseWhileHeWaitsIsToldSo() throws Exception {
    ask(V3.client(), LockService.LOCK, lock("lost", grant())).get(20, TimeUnit.SECONDS);
    long lease = grant();
    var waiting = ask(V3.client(), LockService.LOCK, lock("lost", lease));
    awaitKeys("lost", 2);
    assertFalse(waiting.isDone());
    revoke(lease);
    assertEquals("etcdserver: requested lease not found", waiting.get(20, TimeUnit.SECONDS).text());
  }

  /** Deep names would make every reader of the tree run out of memory. */
  @Test
  void namesAreLimitedAsKeysAre() throws Exception {
    var answer = V3.client().exchange(LockService.LOCK, lock("a/".repeat(1_000), 0));
    assertEquals("the key has 1002 components, the limit is 1000", answer.text());
  }

  @Test
  void whoCanNotWatchTheLineLeavesIt() throws Exception {
    try (var small = TestServer.start("conclave.http { v3 = on, watch-bytes-max = 1 KiB }");
        var both = new GrpcClient(small.clientPort())) {
      var name = new LockRequest().name("x".repeat(1_000));
      both.call(LockService.LOCK, name);
      assertEquals("etcdserver: too many requests", both.exchange(LockService.LOCK, name).text());
      var all = new RangeRequest().key("x").rangeEnd("y").countOnly(true);
      assertEquals(1, both.call(KvService.RANGE, all).count());
    }
  }

  private static CampaignRequest candidate(long lease, String value) {
    return new CampaignRequest().name("seat").lease(lease).value(value);
  }

  @Test
  void observersHearWhoIsElectedAndWhatHeSays() throws Exception {
    var observer = V3.client().open(ElectionService.OBSERVE);
    observer.send(new LeaderRequest().name("seat"));
    var elected =
        ask(V3.client(), ElectionService.CAMPAIGN, candidate(grant(), "a"))
            .get(20, TimeUnit.SECONDS);
    var leader = elected.message().leader().orElseThrow();
    assertEquals("a", said(observer));
    var next = ask(V3.client(), ElectionService.CAMPAIGN, candidate(grant(), "c"));
    var speech = new ProclaimRequest().leader(leader).value(Bytes.utf8("b"));
    V3.client().call(ElectionService.PROCLAIM, speech);
    assertEquals("b", said(observer));
    assertFalse(next.isDone());
    var resignation = new ResignRequest().leader(leader);
    V3.client().call(ElectionService.RESIGN, resignation);
    next.get(20, TimeUnit.SECONDS).message();
    assertEquals("c", said(observer));
    assertEquals(
        "election: not leader", V3.client().exchange(ElectionService.PROCLAIM, speech).text());
    observer.close();
  }

  private static String said(GrpcStream<LeaderResponse> observer) throws IOException {
    return observer.next().kv().orElseThrow().value().utf8();
  }
}
