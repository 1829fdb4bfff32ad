package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests that exceed the budgets together wait for their turns, and none of them fails. */
@Tag("slow")
final class CrowdTest {
  private static final String VALUE = "x".repeat(60_000);
  private static final RangeRequest GET = new RangeRequest().key("/config");

  private final TestServer server =
      TestServer.start(
          """
          conclave.http {
            v3 = on, answers-bytes-max = 4 MiB, idle-timeout = 10 h
            form-bytes-max = 1 MiB, bodies-bytes-max = 4 MiB
          }\
          """);
  private final List<AutoCloseable> connections = new ArrayList<>();
  private GrpcClient client;

  @BeforeEach
  void putValue() throws IOException {
    client = connect();
    client.call(KvService.PUT, new PutRequest().key("/config").value(VALUE));
  }

  @AfterEach
  void stop() throws Exception {
    try (server) {
      for (AutoCloseable connection : connections) {
        connection.close();
      }
      server.await(
          "all memory is free",
          () ->
              server.metric("etcd_http_answer_bytes") + server.metric("etcd_http_body_bytes") == 0);
    }
  }

  private GrpcClient connect() throws IOException {
    var another = new GrpcClient(server.clientPort());
    connections.add(another);
    return another;
  }

  private WireConnection wire() throws IOException {
    WireConnection another = WireConnection.to(server.clientPort());
    connections.add(another);
    return another;
  }

  private long waitingResponses() {
    return server.metric("conclave_responses_waiting_for_memory");
  }

  /** Returns a client that takes the readers' whole budget until it is closed. */
  private GrpcClient fillBudget() throws IOException {
    GrpcClient deaf = connect();
    for (int i = 0; i < 200; i++) {
      deaf.start(KvService.RANGE, List.of(GET), true).read(false);
    }
    server.await("reads wait", () -> waitingResponses() > 0);
    return deaf;
  }

  private <R extends Message> List<GrpcStream<R>> start(
      int count, Rpc<?, R> method, Message request) throws IOException {
    List<GrpcStream<R>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(client.start(method, List.of(request), true));
    }
    return calls;
  }

  @Test
  void readsOfEveryApiWaitForMemory() throws IOException {
    GrpcClient deaf = fillBudget();
    String json = "{\"key\":\"L2NvbmZpZw==\"}";
    List<WireConnection> readers =
        List.of(
            wire().request("GET", "/v1/keys/config"),
            wire().request("GET", "/v2/keys/config"),
            wire().request("GET", "/v2/keys/?recursive=true&quorum=true"),
            wire().request("POST", "/v3/kv/range", "Content-Length: " + json.length()).send(json));
    var range = client.start(KvService.RANGE, List.of(GET), true);
    var txn = new TxnRequest().success(List.of(new RequestOp().requestRange(GET)));
    var transaction = client.start(KvService.TXN, List.of(txn), true);
    client.call(KvService.RANGE, new RangeRequest().key("/absent"));
    assertFalse(range.hasNext());

    deaf.close();
    for (WireConnection reader : readers) {
      WireResponse response = reader.readResponse("GET");
      assertEquals(200, response.status());
      assertTrue(response.body().length() > VALUE.length());
    }
    assertEquals(VALUE, range.next().kvs().getFirst().value().utf8());
    assertEquals(1, transaction.next().responses().size());
  }

  @Test
  void readersLeaveMemoryForSmallWritesRenewalsAndProbes() throws IOException {
    fillBudget();
    var createOrGet =
        new TxnRequest()
            .success(List.of(new RequestOp().requestPut(new PutRequest().key("/new"))))
            .failure(List.of(new RequestOp().requestRange(new RangeRequest().key("/new"))));
    for (var call : start(500, KvService.TXN, createOrGet)) {
      assertEquals("0", call.status());
    }
    long lease = client.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(60)).id();
    var renewals = client.open(LeaseService.LEASE_KEEP_ALIVE);
    for (int i = 0; i < 500; i++) {
      renewals.send(new LeaseKeepAliveRequest().id(lease));
    }
    for (int i = 0; i < 500; i++) {
      assertEquals(lease, renewals.next().id());
    }
    assertEquals(200, wire().request("GET", "/metrics").readResponse("GET").status());
    assertTrue(waitingResponses() > 0);
  }

  @Test
  void watchesGetALargeEventInTurn() throws IOException {
    var watch =
        client.start(
            WatchService.WATCH,
            List.of(new WatchRequest().createRequest(new WatchCreateRequest().key("/config"))),
            false);
    assertTrue(watch.next().created());
    WireConnection v1 = wire().request("GET", "/v1/watch/config");
    server.await("the v1 watch is open", () -> server.watchers() == 1);
    GrpcClient deaf = fillBudget();
    client.call(KvService.PUT, new PutRequest().key("/config").value(VALUE));
    assertTrue(v1.readResponse("GET").text().contains(VALUE), "its text needs no reservation");
    deaf.close();
    assertEquals(VALUE, watch.next().events().getFirst().kvOrEmpty().value().utf8());
  }

  @Test
  void thousandsOfReadsAreAllServed() throws IOException {
    for (var call : start(1_200, KvService.RANGE, GET)) {
      assertEquals(VALUE.length(), call.next().kvs().getFirst().value().length());
    }
    assertEquals(0, server.metric("etcd_http_answers_refused_total"));
  }

  @Test
  void largeWritesOnOneConnectionDoNotBlockEachOther() throws IOException {
    var put = new PutRequest().key("/large").value(Bytes.adopt(new byte[900_000]));
    for (var call : start(40, KvService.PUT, put)) {
      assertEquals("0", call.status());
    }
  }

  /** The small queue of this server has room for the usual windows of 128 connections. */
  private void connectCrowd() throws IOException {
    for (int i = 0; i < 130; i++) {
      connect().call(KvService.RANGE, new RangeRequest().key("/absent"));
    }
  }

  private static int windowOf(GrpcClient connection) throws IOException {
    connection.call(KvService.RANGE, new RangeRequest().key("/absent"));
    connection.open(KvService.PUT);
    return connection.sendWindowBytes();
  }

  @Test
  void aWriterInACrowdGetsTheWindowOfAnIdleConnection() throws IOException {
    GrpcClient idle = connect();
    connectCrowd();
    List<GrpcClient> writers = new ArrayList<>();
    while (writers.size() < 200) {
      writers.add(connect());
      var put = new PutRequest().key("/pod").value(Bytes.adopt(new byte[10_000]));
      writers.getLast().call(KvService.PUT, put);
    }
    for (GrpcClient writer : writers.subList(128, 200)) {
      assertTrue(windowOf(writer) > 10_100);
    }
    assertTrue(windowOf(idle) < 5_000);
  }

  /** A client that waits for a WINDOW_UPDATE does not notice new settings. */
  @Test
  void theRequestThatEnlargesTheWindowOfLaterOnesGetsAnUpdateOfItsOwn() throws IOException {
    connectCrowd();
    GrpcClient writer = connect();
    int small = windowOf(writer);
    Bytes message = GrpcClient.framed(Bytes.adopt(new byte[10_000]));
    writer.open(KvService.PUT).sendPart(message.slice(0, 5));
    int byUpdate = 10_000 - small;
    server.await("both have come", () -> writer.sendWindowBytes() == 65_535 + byUpdate);
  }

  @Test
  void smallReadsAndEventsPassAListingThatWaits() throws IOException {
    String listed = "v".repeat(900);
    for (int batch = 0; batch < 20; batch++) {
      List<RequestOp> puts = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        var put = new PutRequest().key("/list/" + batch + "-" + i).value(listed);
        puts.add(new RequestOp().requestPut(put));
      }
      client.call(KvService.TXN, new TxnRequest().success(puts));
    }
    var watch =
        client.start(
            WatchService.WATCH,
            List.of(new WatchRequest().createRequest(new WatchCreateRequest().key("/config"))),
            false);
    assertTrue(watch.next().created());
    List<WireConnection> deaf = List.of(wire(), wire(), wire());
    for (WireConnection reader : deaf) {
      for (int i = 0; i < 20; i++) {
        reader.request("GET", "/v2/keys/list"); // more than the sockets hold
      }
    }
    server.await("listings wait", () -> waitingResponses() > 1);
    WireConnection listing = wire().request("GET", "/v2/keys/list");

    assertEquals(VALUE, client.call(KvService.RANGE, GET).kvs().getFirst().value().utf8());
    assertEquals(200, wire().request("GET", "/v2/keys/config").readResponse("GET").status());
    client.call(KvService.PUT, new PutRequest().key("/config").value(VALUE));
    assertEquals(VALUE, watch.next().events().getFirst().kvOrEmpty().value().utf8());

    for (WireConnection reader : deaf) {
      reader.close();
    }
    assertTrue(listing.readResponse("GET").body().length() > 2_000 * listed.length());
  }

  /** Such a client begins with a larger window than the server's settings allow in a crowd. */
  @Test
  void aClientInACrowdMaySendBeforeItHasTheServersSettings() throws IOException {
    connectCrowd();
    var put = new PutRequest().key("/large").value(Bytes.adopt(new byte[100_000]));
    for (int i = 0; i < 10; i++) {
      assertEquals("0", connect().exchange(KvService.PUT, put).status());
    }
  }

  @Test
  void aSmallWriteDoesNotWaitForLargeOnes() throws IOException {
    Bytes begun = GrpcClient.framed(Bytes.adopt(new byte[1 << 20])).slice(0, 1_000);
    for (int i = 0; i < 10; i++) {
      client.open(KvService.PUT).sendPart(begun);
    }
    server.await("some wait", () -> server.metric("conclave_requests_waiting_for_memory") > 0);
    Bytes small = GrpcClient.framed(Protobuf.encode(new PutRequest().key("/small").value("v")));
    var inParts = List.of(small.slice(0, 8), small.slice(8, small.length()));
    assertEquals("0", client.send(KvService.PUT, inParts).join().status());
  }
}
