package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyLimits;
import io.conclave.api.v3.Reads.Permission;
import io.conclave.api.v3.response.KeyMessages;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.api.v3.response.ResultMemory;
import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyBrowser;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.ClientView;
import io.conclave.keyspace.state.PastReads;
import io.conclave.keyspace.state.ReadView;
import io.conclave.keyspace.state.ResultSize;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.CompactionResponse;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.TtlListing;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.http.ResponseBudget;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/** The service {@code KV}: ranges, puts, deletes, transactions and compaction. */
public final class KeyCalls implements Calls {
  private final KeyGateway keys;
  private final KeyLimits limits;
  private final ResultMemory memory;
  private final Reads reads;
  private final ReplyHeader header;
  private final Writes writes;
  private final ReadScheduler scheduler;
  private final WaitingReads waiting;

  public KeyCalls(
      KeyGateway keys,
      KeyLimits limits,
      V3Access access,
      ResponseBudget budget,
      OldTrees old,
      ReplyHeader header) {
    this.keys = keys;
    this.scheduler = new ReadScheduler(keys, old);
    this.limits = limits;
    this.memory = new ResultMemory(budget);
    this.waiting = new WaitingReads(budget);
    this.reads = new Reads(keys, access);
    this.header = header;
    this.writes = new Writes(keys, access);
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    if (request instanceof CompactionRequest compaction) {
      return compact(from, compaction.revision());
    }
    Optional<RangeRequest> listing =
        request instanceof RangeRequest range && range.revision() == TtlListing.REVISION
            ? Optional.of(range.withoutRevision())
            : Optional.empty();
    KeyOperation operation;
    try {
      operation = new KeyRequests(limits).read(listing.isPresent() ? listing.get() : request);
    } catch (KeyRequests.Refused refused) {
      return Reply.now(new Reply.Failed(refused.status()));
    }
    if (listing.isPresent()) {
      return reads.linearizable(
          from,
          Permission.toRun(operation),
          tree ->
              run(from, tree, request, operation, true).thenApply(reply -> withTtls(reply, tree)));
    }
    if (!operation.isRead() && PastReads.ranges(operation).isEmpty()) {
      return write(from, operation, writes.resultBytesMax(operation), result -> result);
    }
    boolean serializable =
        request instanceof RangeRequest range
            ? range.serializable()
            : isSerializable((TxnRequest) request);
    Permission needed = Permission.toRun(operation);
    return serializable
        ? reads.serializable(from, needed, tree -> run(from, tree, request, operation, false))
        : reads.linearizable(from, needed, tree -> run(from, tree, request, operation, true));
  }

  /**
   * Runs an operation. A read whose response cannot reserve memory waits, and is then repeated on a
   * newer tree.
   */
  private CompletionStage<Reply> run(
      Credentials from, ReadView tree, Message request, KeyOperation operation, boolean confirmed) {
    CompletionStage<Reply> first = run(from, tree, operation, confirmed);
    if (!operation.isRead() || request.encodedBytes() > ResponseBudget.SMALL_BYTES) {
      return first;
    }
    long index = tree.index();
    return waiting.retryIfOverBudget(
        first,
        from.hasGone(),
        () ->
            reads.serializable(
                from,
                Permission.toRun(operation),
                now ->
                    now.index() < index
                        ? Reply.now(EtcdError.TOO_MANY_REQUESTS.reply())
                        : run(from, now, operation, false)));
  }

  private static Reply withTtls(Reply reply, ClientView tree) {
    if (reply instanceof Reply.Done(RangeResponse listed, var reservation)) {
      KeyBrowser browser = tree.browser();
      var marked =
          LazyList.map(
              listed.kvs(),
              kv -> browser.hasTtl(kv.key()) ? kv.withoutLease().lease(TtlListing.LEASE) : kv);
      return new Reply.Done(listed.withoutKvs().kvs(marked), reservation);
    }
    return reply;
  }

  /** As in etcd, a transaction is serializable if all its operations are serializable reads. */
  private static boolean isSerializable(TxnRequest txn) {
    return isSerializable(txn.success()) && isSerializable(txn.failure());
  }

  private CompletionStage<Reply> compact(Credentials from, long revision) {
    Command command = new Command.Compact(Math.max(0, revision));
    if (revision != 0) {
      return writes.write(from, command, outcome -> compacted(((Outcome.Done) outcome).index()));
    }
    // Revision 0 removes nothing. As in etcd, it is accepted before the first real compaction.
    return reads.linearizable(
        from,
        (tree, caller) -> tree.allows(caller, command),
        tree ->
            Reply.now(
                tree.storage().clientCompactionOr(tree.changes().compacted()) == 0
                    ? compacted(tree.revision())
                    : EtcdError.COMPACTED.reply()));
  }

  private Reply compacted(long currentRevision) {
    return Reply.of(new CompactionResponse().header(header.at(currentRevision)));
  }

  private static boolean isSerializable(List<RequestOp> operations) {
    return operations.stream()
        .allMatch(each -> each.requestRange().filter(r -> r.serializable()).isPresent());
  }

  /** Carries out a read, or a write that also reads older revisions. */
  private CompletionStage<Reply> run(
      Credentials from, ReadView tree, KeyOperation operation, boolean confirmed) {
    NavigableMap<Long, List<KeyRange>> past = PastReads.ranges(operation);
    if (past.isEmpty()) {
      return scheduler.current(
          from,
          tree,
          operation,
          confirmed,
          () -> readReply(from, tree.read(operation), () -> ResultSize.sortBytes(tree, operation)));
    }
    if (past.lastKey() > tree.revision()) {
      return Reply.now(EtcdError.FUTURE_REVISION.reply());
    }
    if (!past.keySet().stream().allMatch(tree::canReadAt)) {
      return Reply.now(EtcdError.COMPACTED.reply());
    }
    return scheduler.past(
        from, tree, operation, past, trees -> runWithPast(from, tree, operation, trees));
  }

  private CompletionStage<Reply> runWithPast(
      Credentials from, ReadView tree, KeyOperation operation, Map<Long, OldKeys> trees) {
    long oldTreeBytes = trees.values().stream().mapToLong(OldKeys::heapBytes).sum();
    KeyOperation present = PastReads.without(operation);
    UnaryOperator<KeyResult> withPast = PastReads.read(operation, trees);
    if (!present.isRead()) {
      long bytes = oldTreeBytes + writes.resultBytesMax(operation);
      return write(from, present, bytes, withPast);
    }
    Outcome outcome = tree.read(present);
    return Reply.now(
        readReply(
            from,
            outcome instanceof Outcome.Operated operated
                ? operated.withResult(withPast.apply(operated.result()))
                : outcome,
            () -> oldTreeBytes + PastReads.sortBytes(tree, operation, trees)));
  }

  /**
   * Builds the reply to a read.
   *
   * @param lazyBytes the heap that the lazy parts of the result need while they are sent
   */
  private Reply readReply(Credentials from, Outcome outcome, LongSupplier lazyBytes) {
    if (!(outcome instanceof Outcome.Operated operated)) {
      return new Reply.Failed(EtcdError.of((Outcome.Rejected) outcome));
    }
    keys.countRead(operated.result());
    return memory.afterRead(operated.result(), response(from, operated), lazyBytes);
  }

  /**
   * Proposes a write.
   *
   * @param resultBytes the heap that the result may take; 0 if it is always small
   * @param complete adds the reads of older revisions to the result
   */
  private CompletionStage<Reply> write(
      Credentials from,
      KeyOperation operation,
      long resultBytes,
      UnaryOperator<KeyResult> complete) {
    boolean sorts = writes.maySort(operation);
    return memory.beforeWrite(
        resultBytes,
        reservation ->
            writes
                .write(
                    from,
                    new Command.Operate(operation),
                    outcome ->
                        scheduler.afterWrite(
                            from,
                            sorts,
                            () ->
                                new Reply.Done(
                                    written(from, (Outcome.Operated) outcome, complete),
                                    reservation)),
                    status -> Reply.now(new Reply.Failed(status)))
                .thenCompose(reply -> reply));
  }

  private Message written(
      Credentials from, Outcome.Operated done, UnaryOperator<KeyResult> complete) {
    return response(from, done.withResult(complete.apply(done.result().resolved())));
  }

  private Message response(Credentials from, Outcome.Operated outcome) {
    return KeyMessages.of(outcome, header.at(outcome.revision()), scheduler.threads(from));
  }
}
