package io.conclave.api.v3;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.GrpcClient.ReceivedResponse;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the services {@code Lock} and {@code Election}: one holder at a time, in order of arrival.
 */
final class LockCallsTest {
  private static final String LOCK = "/v3lockpb.Lock/Lock";
  private static final String ELECTION = "/v3electionpb.Election/";
  private static final int CLIENTS = 20;

  @RegisterExtension static final V3Server V3 = new V3Server();

  private static Message done(ReceivedResponse answer, String type) throws MalformedMessage {
    assertEquals("0", answer.status(), answer.text());
    return answer.as(type);
  }

  private static long grant() throws Exception {
    Message request = Message.of("LeaseGrantRequest").set("TTL", 600);
    return done(V3.client().call("/etcdserverpb.Lease/LeaseGrant", request), "LeaseGrantResponse")
        .number("ID");
  }

  private static void revoke(long lease) throws Exception {
    Message request = Message.of("LeaseRevokeRequest").set("ID", lease);
    done(V3.client().call("/etcdserverpb.Lease/LeaseRevoke", request), "LeaseRevokeResponse");
  }

  private static CompletableFuture<ReceivedResponse> ask(
      GrpcClient by, String path, Message request) throws Exception {
    return by.send(path, List.of(GrpcClient.framed(Protobuf.encode(request))));
  }

  private static Message lock(String name, long lease) {
    return Message.of("LockRequest").set("name", name).set("lease", lease);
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
  void allHaveItOneAfterTheOther() throws Exception {
    List<CompletableFuture<ReceivedResponse>> waiting = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      waiting.add(ask(V3.client(), LOCK, lock("turns", grant())));
      awaitKeys("turns", i + 1);
    }
    for (int i = 0; i < CLIENTS; i++) {
      ReceivedResponse answer = waiting.get(i).get(20, TimeUnit.SECONDS);
      Bytes key = done(answer, "LockResponse").bytes("key");
      assertTrue(waiting.stream().skip(i + 1).noneMatch(CompletableFuture::isDone));
      Message unlock = Message.of("UnlockRequest").set("key", key);
      done(V3.client().call("/v3lockpb.Lock/Unlock", unlock), "UnlockResponse");
    }
  }

  @Test
  void whoeverGoesWhileHeWaitsLeavesTheLine() throws Exception {
    long first = grant();
    ask(V3.client(), LOCK, lock("left", first)).get(20, TimeUnit.SECONDS);
    try (var other = new GrpcClient(V3.server().clientPort())) {
      ask(other, LOCK, lock("left", grant()));
      awaitKeys("left", 2);
    }
    awaitKeys("left", 1);
    revoke(first);
    awaitKeys("left", 0);
  }

  @Test
  void soDoesWhoeverAskedInJson() throws Exception {
    ask(V3.client(), LOCK, lock("json", grant())).get(20, TimeUnit.SECONDS);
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
    ask(V3.client(), LOCK, lock("lost", grant())).get(20, TimeUnit.SECONDS);
    long lease = grant();
    CompletableFuture<ReceivedResponse> waiting = ask(V3.client(), LOCK, lock("lost", lease));
    awaitKeys("lost", 2);
    assertFalse(waiting.isDone());
    revoke(lease);
    assertEquals("etcdserver: requested lease not found", waiting.get(20, TimeUnit.SECONDS).text());
  }

  /** Deep names would make every reader of the tree run out of memory. */
  @Test
  void namesAreLimitedAsKeysAre() throws Exception {
    ReceivedResponse answer = V3.client().call(LOCK, lock("a/".repeat(1_000), 0));
    assertEquals("the key has 1002 components, the limit is 1000", answer.text());
  }

  @Test
  void whoCanNotWatchTheLineLeavesIt() throws Exception {
    try (var small = TestServer.start("conclave.http { v3 = on, watch-bytes-max = 1 KiB }");
        var both = new GrpcClient(small.clientPort())) {
      Message name = Message.of("LockRequest").set("name", "x".repeat(1_000));
      done(both.call(LOCK, name), "LockResponse");
      assertEquals("etcdserver: too many requests", both.call(LOCK, name).text());
      Message all =
          Message.of("RangeRequest").set("key", "x").set("range_end", "y").set("count_only", true);
      assertEquals(
          1, done(both.call("/etcdserverpb.KV/Range", all), "RangeResponse").number("count"));
    }
  }

  private static Message candidate(long lease, String value) {
    return Message.of("CampaignRequest")
        .set("name", "seat")
        .set("lease", lease)
        .set("value", value);
  }

  @Test
  void observersHearWhoIsElectedAndWhatHeSays() throws Exception {
    GrpcStream observer =
        V3.client().open(EtcdApi.ofGrpc(ELECTION.substring(1) + "Observe").orElseThrow());
    observer.send(Message.of("LeaderRequest").set("name", "seat"));
    ReceivedResponse elected =
        ask(V3.client(), ELECTION + "Campaign", candidate(grant(), "a")).get(20, TimeUnit.SECONDS);
    Message leader = done(elected, "CampaignResponse").message("leader").orElseThrow();
    assertEquals("a", said(observer));
    CompletableFuture<ReceivedResponse> next =
        ask(V3.client(), ELECTION + "Campaign", candidate(grant(), "c"));
    Message speech =
        Message.of("ProclaimRequest").set("leader", leader).set("value", Bytes.utf8("b"));
    done(V3.client().call(ELECTION + "Proclaim", speech), "ProclaimResponse");
    assertEquals("b", said(observer));
    assertFalse(next.isDone());
    Message resignation = Message.of("ResignRequest").set("leader", leader);
    done(V3.client().call(ELECTION + "Resign", resignation), "ResignResponse");
    done(next.get(20, TimeUnit.SECONDS), "CampaignResponse");
    assertEquals("c", said(observer));
    assertEquals("election: not leader", V3.client().call(ELECTION + "Proclaim", speech).text());
    observer.close();
  }

  private static String said(GrpcStream observer) throws InterruptedException {
    return observer.next().message("kv").orElseThrow().bytes("value").utf8();
  }
}
