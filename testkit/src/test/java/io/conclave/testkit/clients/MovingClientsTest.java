package io.conclave.testkit.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.junit.ConclaveExtension;
import io.conclave.junit.Member;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.StatusRequest;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcResponse;
import io.conclave.testkit.wire.GrpcStream;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests what each kind of gRPC client gets from a member that is cut off. */
@Tag("campaign")
@Tag("gate")
@SuppressWarnings("try") // A fault exists only to be closed.
final class MovingClientsTest {
  private static final String HANDED_BACK = "14 there is no connection available";
  private static final int UNAVAILABLE = 14;

  /** Their notifications exceed what a stream may have unsent. */
  private static final int MANY_WATCHES = 3_000;

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension
  static final ConclaveExtension etcd =
      ConclaveExtension.builder().withNodes(3).withResetBetweenTests().build();

  private final List<GrpcClient> clients = new ArrayList<>();

  @AfterEach
  void closeClients() {
    clients.forEach(GrpcClient::close);
  }

  @Test
  void goGetsBackWhatNeedsAQuorumAndNothingOfItIsApplied() throws Exception {
    Member member = etcd.followers().getFirst();
    GrpcClient go = goClient(member);
    GrpcClient strict = goClient(member);
    strict.setHeader("hasleader", "true");
    GrpcStream<WatchResponse> watch = watch(go);
    GrpcStream<WatchResponse> strictWatch = watch(strict);
    write(go, "/watched");
    assertFalse(watch.next().events().isEmpty());
    double before = handedBack(member);
    try (var _ = etcd.isolate(member)) {
      assertEquals(HANDED_BACK, watch.status());
      assertEquals(HANDED_BACK, status(go, KvService.PUT, put("/back")));
      assertEquals(HANDED_BACK, status(go, KvService.RANGE, get("/back")));
      assertEquals(HANDED_BACK, status(go, AuthService.AUTHENTICATE, new AuthenticateRequest()));
      assertEquals(
          HANDED_BACK, status(go, LockService.LOCK, new LockRequest().name(Bytes.utf8("/back"))));
      assertEquals(HANDED_BACK, go.open(WatchService.WATCH).status());
      var renewals = go.open(LeaseService.LEASE_KEEP_ALIVE);
      renewals.send(new LeaseKeepAliveRequest().id(1));
      assertEquals(HANDED_BACK, renewals.status());

      assertEquals("0", status(go, KvService.RANGE, get("/back").serializable(true)));
      assertEquals("0", status(go, MaintenanceService.STATUS, new StatusRequest()));
      assertEquals("0", status(go, ClusterService.MEMBER_LIST, new MemberListRequest()));
      assertEquals("14 etcdserver: no leader", strictWatch.status());
      assertEquals("14 etcdserver: no leader", status(strict, KvService.PUT, put("/back")));
      assertTrue(handedBack(member) >= before + 7);
    }
    write(go, "/later");
    var all = get("/back").rangeEnd(Bytes.utf8("/bacl"));
    assertEquals(0, repeated(() -> go.call(KvService.RANGE, all)).count());
    assertTrue(etcd.log().contains("this member cannot serve, and sends its clients"));
    Polling.await(etcd::log, () -> etcd.log().contains("no longer sends its clients"));
  }

  @Test
  void aStreamEndsOnlyIfItResumesExactlyAndAfterAllItsResponses() throws Exception {
    Member member = etcd.followers().getFirst();
    GrpcClient go = goClient(member);
    GrpcStream<WatchResponse> idle = watch(go);
    GrpcStream<WatchResponse> notified = go.open(WatchService.WATCH);
    var create = new WatchCreateRequest().key(Bytes.utf8("/watched")).progressNotify(true);
    for (int i = 0; i < MANY_WATCHES; i++) {
      notified.send(new WatchRequest().createRequest(create));
    }
    for (int i = 0; i < MANY_WATCHES; i++) {
      assertTrue(notified.next().created());
    }
    for (int i = 0; i < 3; i++) {
      write(go, "/other");
    }
    long compacted = etcd.compact();
    try (var _ = etcd.isolate(member)) {
      for (int i = 0; i < MANY_WATCHES; i++) {
        assertTrue(notified.next().headerOrEmpty().revision() >= compacted);
      }
      assertEquals(HANDED_BACK, notified.status());
    }
    write(go, "/watched");
    assertEquals(1, idle.next().events().size());
  }

  @Test
  void anotherClientIsSentAwayButKeepsItsCallsAndWatches() throws Exception {
    Member member = etcd.followers().getFirst();
    GrpcClient java = client(member, "grpc-java-netty/1.70.0");
    GrpcClient rust = client(member, "tonic/0.12");
    GrpcStream<WatchResponse> watch = watch(java);
    watch(rust);
    try (var _ = etcd.isolate(member)) {
      var ofRust =
          rust.send(KvService.RANGE, List.of(GrpcClient.framed(Protobuf.encode(get("/a")))));
      var ofJava =
          java.send(KvService.RANGE, List.of(GrpcClient.framed(Protobuf.encode(get("/a")))));
      java.awaitGoAway();
      assertTrue(ofJava.get().text().startsWith("etcdserver: request timed out"));
      assertTrue(ofRust.get().text().startsWith("etcdserver: request timed out"));
      // After a GOAWAY, this client could open no further stream.
      assertEquals("0", status(rust, KvService.RANGE, get("/a").serializable(true)));
    }
    write(rust, "/watched");
    assertFalse(watch.next().events().isEmpty());
  }

  @Test
  void aWriteGetsTheStatusOfEtcdAtItsDeadline() throws Exception {
    Member member = etcd.followers().getFirst();
    GrpcClient hasty = client(member, "test");
    write(hasty, "/first");
    hasty.setHeader("grpc-timeout", "200m");
    var reading = new TxnRequest().success(List.of(new RequestOp().requestRange(get("/a"))));
    var writing = new TxnRequest().failure(List.of(new RequestOp().requestPut(put("/a"))));
    var nested = new TxnRequest().success(List.of(new RequestOp().requestTxn(writing)));
    try (var _ = etcd.isolate(member)) {
      assertEquals("14 etcdserver: request timed out", status(hasty, KvService.PUT, put("/a")));
      assertEquals("14 etcdserver: request timed out", status(hasty, KvService.TXN, nested));
      assertEquals("4 context deadline exceeded", status(hasty, KvService.RANGE, get("/a")));
      assertEquals("4 context deadline exceeded", status(hasty, KvService.TXN, reading));
    }
  }

  private GrpcClient client(Member member, String userAgent) throws IOException {
    var client = new GrpcClient(member.clientEndpoint(), TIMEOUT, 1 << 20);
    clients.add(client);
    client.setHeader("user-agent", userAgent);
    return client;
  }

  /** This client cannot connect again, so it names no runtime that gets a GOAWAY. */
  private GrpcClient goClient(Member member) throws IOException {
    GrpcClient client = client(member, "test");
    client.setHeader("client-api-version", "3.5");
    return client;
  }

  private static GrpcStream<WatchResponse> watch(GrpcClient client) throws Exception {
    return repeated(() -> watchOnce(client));
  }

  private static GrpcStream<WatchResponse> watchOnce(GrpcClient client) throws IOException {
    GrpcStream<WatchResponse> stream = client.open(WatchService.WATCH);
    stream.send(
        new WatchRequest().createRequest(new WatchCreateRequest().key(Bytes.utf8("/watched"))));
    assertTrue(stream.next().created());
    return stream;
  }

  private static <Q extends Message, R extends Message> String status(
      GrpcClient client, Rpc<Q, R> method, Q request) throws IOException {
    GrpcResponse<R> response = client.exchange(method, request);
    return (response.status() + " " + response.text()).strip();
  }

  private static void write(GrpcClient client, String key) throws Exception {
    repeated(() -> client.call(KvService.PUT, put(key)));
  }

  /** Repeats a call while the member is unavailable, as it is just after a start or a fault. */
  private static <T> T repeated(Callable<T> call) throws Exception {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        return call.call();
      } catch (GrpcClient.ErrorStatus failed) {
        if (failed.code() != UNAVAILABLE || System.nanoTime() - deadline > 0) {
          throw failed;
        }
        Thread.sleep(10);
      }
    }
  }

  private static PutRequest put(String key) {
    return new PutRequest().key(Bytes.utf8(key));
  }

  private static RangeRequest get(String key) {
    return new RangeRequest().key(Bytes.utf8(key));
  }

  private static double handedBack(Member member) throws IOException {
    String name = "conclave_calls_handed_back_total ";
    return WireConnection.exchange(member.clientEndpoint(), WireRequest.get("/metrics"), TIMEOUT)
        .body()
        .utf8()
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .sum();
  }
}
