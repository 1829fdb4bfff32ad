package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.PutResponse;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchProgressRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.GrpcResponse;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the service {@code KV} with invalid and unusual requests. */
final class KeyCallsTest {

  @RegisterExtension static final V3Server V3 = new V3Server();

  private static GrpcResponse<PutResponse> put(String key) throws Exception {
    return V3.client().exchange(KvService.PUT, new PutRequest().key(key));
  }

  /** etcd does not check for overlaps with an open-ended range. */
  @Test
  void aKeyThatIsDeletedAndPutAtOnceIsToldTwice() throws Exception {
    assertEquals("0", put("~").status());
    var watch = V3.client().open(WatchService.WATCH);
    watch.send(new WatchRequest().createRequest(new WatchCreateRequest().key("~")));
    watch.next();
    var delete = new DeleteRangeRequest().key("~").rangeEnd(Bytes.copyOf(new byte[1]));
    var txn =
        new TxnRequest()
            .success(
                List.of(
                    new RequestOp().requestDeleteRange(delete),
                    new RequestOp().requestPut(new PutRequest().key("~"))));
    assertEquals("0", V3.client().exchange(KvService.TXN, txn).status());
    var events = watch.next().events();
    assertEquals(
        List.of(Event.EventType.DELETE, Event.EventType.PUT),
        events.stream().map(Event::eventType).toList());
    watch.close();
  }

  /** A command that no member can read would stay in the log, and stop all of them. */
  @Test
  void aRevisionBelowAllIsCompactedAlready() throws Exception {
    var request = new CompactionRequest().revision(-1);
    var answer = V3.client().exchange(KvService.COMPACT, request);
    assertEquals("etcdserver: mvcc: required revision has been compacted", answer.text());
    assertEquals("0", put("/a").status());
  }

  @Test
  void eachPartOfATransactionReportsTheRevisionOfItsMoment() throws Exception {
    long before = put("/t").message().header().orElseThrow().revision();
    var get = new RangeRequest().key("/t");
    var steps =
        List.of(
            new RequestOp().requestRange(get),
            new RequestOp().requestDeleteRange(new DeleteRangeRequest().key("/none")),
            new RequestOp().requestPut(new PutRequest().key("/t")),
            new RequestOp().requestPut(new PutRequest().key("/u")),
            new RequestOp().requestRange(get));
    var txn = V3.client().call(KvService.TXN, new TxnRequest().success(steps));
    List<Long> revisions =
        txn.responses().stream()
            .flatMap(part ->
                Stream.of(
                    part.responseRangeOrEmpty().header(),
                    part.responsePutOrEmpty().header(),
                    part.responseDeleteRangeOrEmpty().header()))
            .flatMap(Optional::stream)
            .map(ResponseHeader::revision)
            .toList();
    assertEquals(List.of(before, before, before + 1, before + 1, before + 1), revisions);
    assertEquals(
        before + 1, V3.client().call(KvService.RANGE, get).header().orElseThrow().revision());
  }

  @Test
  void aStreamWithoutWatchesReportsTheCurrentRevisionAsProgress() throws Exception {
    long current = put("/p").message().header().orElseThrow().revision();
    var stream = V3.client().open(WatchService.WATCH);
    stream.send(new WatchRequest().progressRequest(new WatchProgressRequest()));
    assertEquals(current, stream.next().header().orElseThrow().revision());
    stream.close();
  }

  @Test
  void nestingDoesNotMultiplyTheRangesOfATransactionWithoutLimit() throws Exception {
    var get = new RequestOp().requestRange(new RangeRequest().key("/t"));
    var inner = new RequestOp().requestTxn(new TxnRequest().success(Collections.nCopies(64, get)));
    V3.client().call(KvService.TXN, new TxnRequest().success(Collections.nCopies(16, inner)));
    var tooMany = new TxnRequest().success(Collections.nCopies(17, inner));
    assertEquals("3", V3.client().exchange(KvService.TXN, tooMany).status());
  }

  @Test
  void revisionZeroCanBeCompactedOnlyBeforeAnyOther() throws Exception {
    var zero = new CompactionRequest();
    assertEquals("0", V3.client().exchange(KvService.COMPACT, zero).status());
    long current = put("/c").message().header().orElseThrow().revision();
    V3.client().call(KvService.COMPACT, new CompactionRequest().revision(current));
    assertEquals("11", V3.client().exchange(KvService.COMPACT, zero).status());
  }
}
