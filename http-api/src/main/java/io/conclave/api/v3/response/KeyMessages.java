package io.conclave.api.v3.response;

import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.Revisions;
import io.conclave.net.grpc.DeleteRangeResponse;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutResponse;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.ResponseOp;
import io.conclave.net.grpc.TxnResponse;
import io.conclave.reading.ReadThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Converts the result of one key operation into its response message. Lazy lists stay lazy. */
public final class KeyMessages {
  private final ReadThreads threads;
  private final long revisionAfter;

  /** The parts of a transaction report the old revision until one of them has changed a key. */
  private long revision;

  private KeyMessages(Outcome.Operated outcome, ReadThreads threads) {
    this.threads = threads;
    this.revisionAfter = outcome.revision();
    this.revision = outcome.revisionBefore();
  }

  /**
   * @param outcome an outcome whose result is already resolved
   */
  public static Message of(Outcome.Operated outcome, ResponseHeader header, ReadThreads threads) {
    return new KeyMessages(outcome, threads).response(outcome.result(), header);
  }

  public static io.conclave.net.grpc.KeyValue of(KeyValue found) {
    Revisions revisions = found.revisions();
    return new io.conclave.net.grpc.KeyValue()
        .key(found.key())
        .createRevision(revisions.created())
        .modRevision(revisions.modified())
        .version(revisions.version())
        .value(found.content())
        .lease(found.lease());
  }

  private Message response(KeyResult result, ResponseHeader header) {
    return switch (result) {
      case KeyResult.Found(List<KeyValue> found, boolean more, long count) ->
          new RangeResponse()
              .header(header)
              .kvs(LazyList.map(threads.offCarriers(found), KeyMessages::of))
              .more(more)
              .count(count);
      case KeyResult.Written(Optional<KeyValue> previous) ->
          new PutResponse().header(header).prevKv(previous.map(KeyMessages::of));
      case KeyResult.Deleted(long count, List<KeyValue> previous) ->
          new DeleteRangeResponse()
              .header(header)
              .deleted(count)
              .prevKvs(LazyList.map(threads.offCarriers(previous), KeyMessages::of));
      case KeyResult.Decided(boolean succeeded, List<KeyResult> results) -> {
        List<ResponseOp> parts = new ArrayList<>(results.size());
        results.forEach(each -> parts.add(part(each)));
        yield new TxnResponse().header(header).succeeded(succeeded).responses(parts);
      }
      case KeyResult.Deferred deferred -> throw new IllegalArgumentException("unresolved result");
    };
  }

  /** As in etcd, the header of a part holds only the revision, and that of a nested one nothing. */
  private ResponseOp part(KeyResult result) {
    if (result instanceof KeyResult.Written
        || result instanceof KeyResult.Deleted deleted && deleted.count() > 0) {
      revision = revisionAfter;
    }
    var header = new ResponseHeader();
    if (!(result instanceof KeyResult.Decided)) {
      header.revision(revision);
    }
    return asPart(response(result, header));
  }

  static ResponseOp asPart(Message response) {
    return switch (response) {
      case RangeResponse range -> new ResponseOp().responseRange(range);
      case PutResponse put -> new ResponseOp().responsePut(put);
      case DeleteRangeResponse delete -> new ResponseOp().responseDeleteRange(delete);
      case TxnResponse txn -> new ResponseOp().responseTxn(txn);
      default -> throw new IllegalArgumentException(response.type().name());
    };
  }
}
