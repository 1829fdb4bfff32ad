package io.conclave.http.keys.v3;

import io.conclave.http.AnswerRoom;
import io.conclave.http.auth.AccessControl;
import io.conclave.http.grpc.Calls;
import io.conclave.http.grpc.Credentials;
import io.conclave.http.grpc.EtcdApi;
import io.conclave.http.grpc.Message;
import io.conclave.http.grpc.Reply;
import io.conclave.http.grpc.ReplyHeader;
import io.conclave.http.grpc.Status;
import io.conclave.http.grpc.Status.Code;
import io.conclave.http.keys.KeyGateway;
import io.conclave.http.keys.KeyLimits;
import io.conclave.keyspace.tree.Command;
import io.conclave.keyspace.tree.KeyOperation;
import io.conclave.keyspace.tree.KeyResult;
import io.conclave.keyspace.tree.KeyResult.KeyValue;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.Outcome;
import io.conclave.keyspace.tree.PastReads;
import io.conclave.keyspace.tree.Revisions;
import io.conclave.raft.MemberAccess;
import io.conclave.raft.MemberReply;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** The service {@code KV}: ranges, puts, deletes, transactions and compaction. */
public final class KeyCalls implements Calls {
  /** What one transaction may tell of older revisions. */
  private static final long PAST_BYTES_MAX = 32 << 20;

  private final KeyGateway keys;
  private final KeyLimits limits;
  private final AccessControl access;
  private final ReplyHeader header;
  private final Writes writes;
  private final OldTrees old = new OldTrees();
  private final WaitingReads waiting = new WaitingReads();

  public KeyCalls(KeyGateway keys, KeyLimits limits, AccessControl access, ReplyHeader header) {
    this.keys = keys;
    this.limits = limits;
    this.access = access;
    this.header = header;
    this.writes = new Writes(keys, access);
  }

  /** Frees what nobody reads any more; called now and then. */
  public void sweep() {
    old.sweep();
  }

  @Override
  public CompletionStage<Reply> answer(EtcdApi.Call call, Message request, Credentials from) {
    if (call.name().equals("Compact")) {
      return writes.write(
          from,
          new Command.Compact(Math.max(0, request.number("revision"))),
          outcome ->
              Reply.of(
                  Message.of("CompactionResponse")
                      .set("header", header.at(((Outcome.Done) outcome).index()))));
    }
    KeyOperation operation;
    try {
      operation = new KeyRequests(limits).read(request);
    } catch (KeyRequests.Refused refused) {
      return Reply.now(new Reply.Failed(refused.status()));
    }
    if (!operation.isRead() && PastReads.revisions(operation).isEmpty()) {
      return writes.write(
          from, new Command.Operate(operation), outcome -> reply(outcome, Optional.empty()));
    }
    boolean serializable =
        operation instanceof KeyOperation.Range
            ? request.flag("serializable")
            : isSerializable(request);
    return serializable
        ? read(from, keys.newest(), request, operation, false)
        : keys.linearizable()
            .thenCompose(
                reply ->
                    switch (reply) {
                      case MemberReply.Done(KeySpace tree, LogPosition applied) ->
                          read(from, tree, request, operation, true);
                      case MemberReply.Failed(Failure why) -> Reply.now(refused(why));
                    });
  }

  /** If its answer has to wait for room, a newer tree is as good. */
  private CompletionStage<Reply> read(
      Credentials from, KeySpace tree, Message request, KeyOperation operation, boolean confirmed) {
    CompletionStage<Reply> first = read(from, tree, operation, confirmed);
    if (!operation.isRead() || request.encodedBytes() > AnswerRoom.SMALL_BYTES) {
      return first;
    }
    long index = tree.index();
    return waiting.answer(
        first,
        () -> {
          KeySpace now = keys.newest();
          return now.index() < index
              ? Reply.now(WaitingReads.NO_ROOM)
              : read(from, now, operation, false);
        });
  }

  /** As in etcd, if all reads of a transaction are. */
  private static boolean isSerializable(Message txn) {
    return isSerializable(txn.messages("success")) && isSerializable(txn.messages("failure"));
  }

  private static boolean isSerializable(List<Message> operations) {
    return operations.stream()
        .allMatch(
            each -> each.message("request_range").filter(r -> r.flag("serializable")).isPresent());
  }

  private CompletionStage<Reply> read(
      Credentials from, KeySpace tree, KeyOperation operation, boolean confirmed) {
    Optional<Status> refusal = access.refusal(from, tree, new Command.Operate(operation));
    if (refusal.isPresent()) {
      return Reply.now(new Reply.Failed(refusal.get()));
    }
    NavigableSet<Long> past = PastReads.revisions(operation);
    if (past.isEmpty()) {
      return keys.read(tree, operation, confirmed, this::reply, KeyCalls::refused);
    }
    if (past.last() > tree.index()) {
      return Reply.now(refused(Outcome.Unfit.FUTURE_REVISION));
    }
    // It may take a second, and others wait for it: not on a thread that has more to do.
    return CompletableFuture.supplyAsync(() -> old.at(tree, past), Thread::startVirtualThread)
        .thenCompose(
            trees ->
                trees.isEmpty()
                    ? Reply.now(refused(Outcome.Unfit.COMPACTED))
                    : readPast(from, tree, operation, trees.get(), confirmed));
  }

  /** Reads older revisions, and does what else there is in the operation. */
  private CompletionStage<Reply> readPast(
      Credentials from,
      KeySpace tree,
      KeyOperation operation,
      Map<Long, KeySpace> trees,
      boolean confirmed) {
    if (operation instanceof KeyOperation.Range range) {
      KeySpace old = trees.get(range.revision());
      return keys.read(old, range, confirmed, this::reply, KeyCalls::refused);
    }
    if (PastReads.bytes(operation, trees, PAST_BYTES_MAX) > PAST_BYTES_MAX) {
      return Reply.now(refused(Outcome.Unfit.TOO_LARGE));
    }
    KeyOperation rest = PastReads.without(operation);
    UnaryOperator<Outcome> whole =
        outcome ->
            outcome instanceof Outcome.Operated(KeyResult result, long revision)
                ? new Outcome.Operated(PastReads.with(operation, result, trees), revision)
                : outcome;
    return rest.isRead()
        ? keys.read(
            tree,
            rest,
            confirmed,
            (outcome, place) -> reply(whole.apply(outcome), place),
            KeyCalls::refused)
        : writes.write(
            from,
            new Command.Operate(rest),
            outcome -> reply(whole.apply(outcome), Optional.empty()));
  }

  private Reply reply(Outcome outcome, Optional<AnswerRoom.Place> place) {
    if (outcome instanceof Outcome.Operated(KeyResult result, long revision)) {
      return new Reply.Done(message(result, revision, header.at(revision)), place);
    }
    place.ifPresent(AnswerRoom.Place::leave);
    return refused((Outcome.Unfit) outcome);
  }

  private static Reply refused(Failure why) {
    if (!(why instanceof Failure.NoRoom)) {
      return new Reply.Failed(Writes.unavailable(why.cause()));
    }
    return why.cause().equals(MemberAccess.TOO_MANY_REQUESTS)
        ? WaitingReads.NO_ROOM
        : Reply.failed(Code.RESOURCE_EXHAUSTED, "etcdserver: " + why.cause());
  }

  /** In etcd's words. */
  public static Reply refused(Outcome.Unfit why) {
    return switch (why) {
      case KEY_NOT_FOUND -> Reply.failed(Code.INVALID_ARGUMENT, "etcdserver: key not found");
      case TOO_LARGE ->
          Reply.failed(
              Code.INVALID_ARGUMENT,
              "etcdserver: request is too large: it looks at too many keys at once");
      case COMPACTED ->
          Reply.failed(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted");
      case FUTURE_REVISION ->
          Reply.failed(
              Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision");
      case LEASE_NOT_FOUND -> Reply.failed(Code.NOT_FOUND, "etcdserver: requested lease not found");
      case LEASE_EXISTS ->
          Reply.failed(Code.FAILED_PRECONDITION, "etcdserver: lease already exists");
      case LEASE_FULL ->
          Reply.failed(
              Code.INVALID_ARGUMENT,
              "etcdserver: request is too large: the lease has too many keys");
    };
  }

  /** Within a transaction etcd tells the revision alone, and not even that of a nested one. */
  private static Message message(KeyResult result, long revision, Message header) {
    return switch (result) {
      case KeyResult.Found(List<KeyValue> found, boolean more, long count) ->
          Message.of("RangeResponse")
              .set("header", header)
              .setAll("kvs", found.stream().map(KeyCalls::message).toList())
              .set("more", more)
              .set("count", count);
      case KeyResult.Written(Optional<KeyValue> previous) ->
          Message.of("PutResponse")
              .set("header", header)
              .set("prev_kv", previous.map(KeyCalls::message));
      case KeyResult.Deleted(long count, List<KeyValue> previous) ->
          Message.of("DeleteRangeResponse")
              .set("header", header)
              .set("deleted", count)
              .setAll("prev_kvs", previous.stream().map(KeyCalls::message).toList());
      case KeyResult.Decided(boolean succeeded, List<KeyResult> results) ->
          Message.of("TxnResponse")
              .set("header", header)
              .set("succeeded", succeeded)
              .setAll("responses", results.stream().map(each -> inner(each, revision)).toList());
    };
  }

  private static Message inner(KeyResult result, long revision) {
    Message header = Message.of("ResponseHeader");
    String name =
        switch (result) {
          case KeyResult.Found found -> "response_range";
          case KeyResult.Written written -> "response_put";
          case KeyResult.Deleted deleted -> "response_delete_range";
          case KeyResult.Decided decided -> "response_txn";
        };
    boolean nested = result instanceof KeyResult.Decided;
    return Message.of("ResponseOp")
        .set(name, message(result, revision, nested ? header : header.set("revision", revision)));
  }

  static Message message(KeyValue found) {
    Revisions revisions = found.revisions();
    return Message.of("KeyValue")
        .set("key", found.key())
        .set("create_revision", revisions.created())
        .set("mod_revision", revisions.modified())
        .set("version", revisions.version())
        .set("value", found.value())
        .set("lease", found.lease());
  }
}
