package io.conclave.api.v3;

import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.Revisions;
import io.conclave.net.grpc.Message;
import io.conclave.net.http.ValueReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Converts the result of one key operation into its response message. Lazy lists stay lazy. */
final class KeyMessages {
  private final long revisionAfter;

  /** The parts of a transaction report the old revision until one of them has changed a key. */
  private long revision;

  private KeyMessages(Outcome.Operated outcome) {
    this.revisionAfter = outcome.revision();
    this.revision = outcome.revisionBefore();
  }

  /**
   * @param outcome an outcome whose result is already resolved
   */
  static Message of(Outcome.Operated outcome, Message header) {
    return new KeyMessages(outcome).response(outcome.result(), header);
  }

  static Message of(KeyValue found) {
    Revisions revisions = found.revisions();
    return Message.of("KeyValue")
        .set("key", found.key())
        .set("create_revision", revisions.created())
        .set("mod_revision", revisions.modified())
        .set("version", revisions.version())
        .set("value", found.content())
        .set("lease", found.lease());
  }

  private Message response(KeyResult result, Message header) {
    return switch (result) {
      case KeyResult.Found(List<KeyValue> found, boolean more, long count) ->
          Message.of("RangeResponse")
              .set("header", header)
              .setAll("kvs", LazyList.map(ValueReads.offCarriers(found), KeyMessages::of))
              .set("more", more)
              .set("count", count);
      case KeyResult.Written(Optional<KeyValue> previous) ->
          Message.of("PutResponse")
              .set("header", header)
              .set("prev_kv", previous.map(KeyMessages::of));
      case KeyResult.Deleted(long count, List<KeyValue> previous) ->
          Message.of("DeleteRangeResponse")
              .set("header", header)
              .set("deleted", count)
              .setAll("prev_kvs", LazyList.map(ValueReads.offCarriers(previous), KeyMessages::of));
      case KeyResult.Decided(boolean succeeded, List<KeyResult> results) -> {
        List<Message> parts = new ArrayList<>(results.size());
        results.forEach(each -> parts.add(part(each)));
        yield Message.of("TxnResponse")
            .set("header", header)
            .set("succeeded", succeeded)
            .setAll("responses", parts);
      }
      case KeyResult.Deferred deferred -> throw new IllegalArgumentException("unresolved result");
    };
  }

  /** As in etcd, the header of a part holds only the revision, and that of a nested one nothing. */
  private Message part(KeyResult result) {
    if (result instanceof KeyResult.Written
        || result instanceof KeyResult.Deleted deleted && deleted.count() > 0) {
      revision = revisionAfter;
    }
    String name =
        switch (result) {
          case KeyResult.Written written -> "response_put";
          case KeyResult.Deleted deleted -> "response_delete_range";
          case KeyResult.Decided decided -> "response_txn";
          case KeyResult.Found found -> "response_range";
          case KeyResult.Deferred deferred -> "response_range";
        };
    Message header = Message.of("ResponseHeader");
    if (!(result instanceof KeyResult.Decided)) {
      header.set("revision", revision);
    }
    return Message.of("ResponseOp").set(name, response(result, header));
  }
}
