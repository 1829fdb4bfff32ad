package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.GrpcClient.ReceivedResponse;
import io.conclave.net.grpc.GrpcStream;
import io.conclave.net.grpc.Message;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the service {@code KV} with invalid and unusual requests. */
final class KeyCallsTest {
  private static final String SERVICE = "/etcdserverpb.KV/";

  @RegisterExtension static final V3Server V3 = new V3Server();

  private static ReceivedResponse put(String key) throws Exception {
    return V3.client().call(SERVICE + "Put", Message.of("PutRequest").set("key", key));
  }

  /** etcd does not check for overlaps with an open-ended range. */
  @Test
  void aKeyThatIsDeletedAndPutAtOnceIsToldTwice() throws Exception {
    assertEquals("0", put("~").status());
    GrpcStream watch = V3.client().open(EtcdApi.ofGrpc("etcdserverpb.Watch/Watch").orElseThrow());
    watch.send(
        Message.of("WatchRequest")
            .set("create_request", Message.of("WatchCreateRequest").set("key", "~")));
    watch.next();
    Message delete =
        Message.of("DeleteRangeRequest")
            .set("key", "~")
            .set("range_end", Bytes.copyOf(new byte[1]));
    Message txn =
        Message.of("TxnRequest")
            .setAll(
                "success",
                List.of(
                    Message.of("RequestOp").set("request_delete_range", delete),
                    Message.of("RequestOp")
                        .set("request_put", Message.of("PutRequest").set("key", "~"))));
    assertEquals("0", V3.client().call(SERVICE + "Txn", txn).status());
    List<Message> events = watch.next().messages("events");
    assertEquals(List.of(1L, 0L), events.stream().map(event -> event.number("type")).toList());
    watch.close();
  }

  /** A command that no member can read would stay in the log, and stop all of them. */
  @Test
  void aRevisionBelowAllIsCompactedAlready() throws Exception {
    Message request = Message.of("CompactionRequest").set("revision", -1);
    ReceivedResponse answer = V3.client().call(SERVICE + "Compact", request);
    assertEquals("etcdserver: mvcc: required revision has been compacted", answer.text());
    assertEquals("0", put("/a").status());
  }

  private static Message op(String name, Message request) {
    return Message.of("RequestOp").set(name, request);
  }

  private static long revision(Message response) {
    return response.message("header").orElseThrow().number("revision");
  }

  @Test
  void eachPartOfATransactionReportsTheRevisionOfItsMoment() throws Exception {
    long before = revision(put("/t").as("PutResponse"));
    Message get = Message.of("RangeRequest").set("key", "/t");
    List<Message> steps =
        List.of(
            op("request_range", get),
            op("request_delete_range", Message.of("DeleteRangeRequest").set("key", "/none")),
            op("request_put", Message.of("PutRequest").set("key", "/t")),
            op("request_put", Message.of("PutRequest").set("key", "/u")),
            op("request_range", get));
    Message txn = V3.call(SERVICE + "Txn", Message.of("TxnRequest").setAll("success", steps));
    List<Long> revisions =
        txn.messages("responses").stream()
            .flatMap(
                part ->
                    Stream.of("response_range", "response_put", "response_delete_range")
                        .flatMap(name -> part.message(name).stream()))
            .map(KeyCallsTest::revision)
            .toList();
    assertEquals(List.of(before, before, before + 1, before + 1, before + 1), revisions);
    assertEquals(before + 1, revision(V3.call(SERVICE + "Range", get)));
  }

  @Test
  void aStreamWithoutWatchesReportsTheCurrentRevisionAsProgress() throws Exception {
    long current = revision(put("/p").as("PutResponse"));
    GrpcStream stream = V3.client().open(EtcdApi.ofGrpc("etcdserverpb.Watch/Watch").orElseThrow());
    stream.send(
        Message.of("WatchRequest").set("progress_request", Message.of("WatchProgressRequest")));
    assertEquals(current, revision(stream.next()));
    stream.close();
  }

  @Test
  void nestingDoesNotMultiplyTheRangesOfATransactionWithoutLimit() throws Exception {
    Message get = op("request_range", Message.of("RangeRequest").set("key", "/t"));
    Message inner =
        op("request_txn", Message.of("TxnRequest").setAll("success", Collections.nCopies(64, get)));
    V3.call(
        SERVICE + "Txn",
        Message.of("TxnRequest").setAll("success", Collections.nCopies(16, inner)));
    Message tooMany = Message.of("TxnRequest").setAll("success", Collections.nCopies(17, inner));
    assertEquals("3", V3.client().call(SERVICE + "Txn", tooMany).status());
  }

  @Test
  void revisionZeroCanBeCompactedOnlyBeforeAnyOther() throws Exception {
    Message zero = Message.of("CompactionRequest");
    assertEquals("0", V3.client().call(SERVICE + "Compact", zero).status());
    long current = revision(put("/c").as("PutResponse"));
    V3.call(SERVICE + "Compact", Message.of("CompactionRequest").set("revision", current));
    assertEquals("11", V3.client().call(SERVICE + "Compact", zero).status());
  }
}
