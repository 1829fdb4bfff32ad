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
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.TtlListing;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.http.ReadMemory;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.net.wire.Waiter;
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

  public KeyCalls(
      KeyGateway keys,
      KeyLimits limits,
      V3Access access,
      LongResponses responses,
      OldTrees old,
      ReplyHeader header) {
    this.keys = keys;
    this.scheduler = new ReadScheduler(keys, old);
    this.limits = limits;
    this.memory = new ResultMemory(responses);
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
    } catch (Refused refused) {
      return Reply.now(new Reply.Failed(refused.status()));
    }
    // The budget for requests counts the bytes of a large one.
    Waiter waiter = from.waiter(Math.min(request.encodedBytes(), TransferBudget.OWN_BYTES));
    if (!operation.isRead() && PastReads.ranges(operation).isEmpty()) {
      return memory.beforeWrite(
          waiter,
          writes.resultBytesMax(operation),
          reservation -> propose(from, operation, reservation, result -> result));
    }
    boolean serializable =
        request instanceof RangeRequest range
            ? range.serializable() && listing.isEmpty()
            : isSerializable((TxnRequest) request);
    var read = new Read(from, waiter, operation, listing.isPresent());
    return serializable
        ? reads.serializable(from, read.needed(), tree -> runInTurn(read, tree, false))
        : linearizable(read);
  }

  /**
   * A read, or a write that also reads older revisions.
   *
   * @param listsTtls whether the response marks the keys that have a TTL
   */
  private record Read(Credentials from, Waiter waiter, KeyOperation operation, boolean listsTtls) {
    Permission needed() {
      return Permission.toRun(operation);
    }
  }

  private CompletionStage<Reply> linearizable(Read read) {
    return reads.linearizable(read.from, read.needed(), tree -> runInTurn(read, tree, true));
  }

  /** A read that has to wait for its memory is then repeated on a newer tree. */
  private CompletionStage<Reply> runInTurn(Read read, ClientView tree, boolean confirmed) {
    long index = tree.index();
    return memory.read(
        read.waiter,
        held -> attempt(read, tree, confirmed, held),
        held ->
            reads.serializable(
                read.from,
                read.needed(),
                now -> {
                  if (confirmed && now.index() < index) {
                    held.release();
                    return linearizable(read);
                  }
                  return attempt(read, now, false, held);
                }));
  }

  private CompletionStage<Reply> attempt(
      Read read, ClientView tree, boolean confirmed, ReadMemory held) {
    CompletionStage<Reply> reply = run(read, tree, confirmed, held);
    return read.listsTtls ? reply.thenApply(listed -> withTtls(listed, tree)) : reply;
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

  private CompletionStage<Reply> run(Read read, ReadView tree, boolean confirmed, ReadMemory held) {
    Credentials from = read.from;
    KeyOperation operation = read.operation;
    NavigableMap<Long, List<KeyRange>> past = PastReads.ranges(operation);
    if (past.isEmpty()) {
      return scheduler.current(
          from,
          tree,
          operation,
          confirmed,
          held,
          () ->
              readReply(
                  from, held, tree.read(operation), () -> ResultSize.sortBytes(tree, operation)));
    }
    if (past.lastKey() > tree.revision()) {
      return Reply.now(EtcdError.FUTURE_REVISION.reply());
    }
    if (!past.keySet().stream().allMatch(tree::canReadAt)) {
      return Reply.now(EtcdError.COMPACTED.reply());
    }
    return scheduler.past(
        from, tree, operation, past, held, trees -> runWithPast(read, tree, held, trees));
  }

  private CompletionStage<Reply> runWithPast(
      Read read, ReadView tree, ReadMemory held, Map<Long, OldKeys> trees) {
    Credentials from = read.from;
    KeyOperation operation = read.operation;
    long oldTreeBytes = trees.values().stream().mapToLong(OldKeys::heapBytes).sum();
    KeyOperation present = PastReads.without(operation);
    UnaryOperator<KeyResult> withPast = PastReads.read(operation, trees);
    if (!present.isRead()) {
      long bytes = oldTreeBytes + writes.resultBytesMax(operation);
      // The old trees must be counted while the write waits.
      return memory.whileWriting(
          held.take(bytes + LongResponses.SEND_BYTES_MIN),
          reservation -> propose(from, present, reservation, withPast));
    }
    Outcome outcome = tree.read(present);
    return Reply.now(
        readReply(
            from,
            held,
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
  private Reply readReply(
      Credentials from, ReadMemory held, Outcome outcome, LongSupplier lazyBytes) {
    if (!(outcome instanceof Outcome.Operated operated)) {
      return new Reply.Failed(EtcdError.of((Outcome.Rejected) outcome));
    }
    Reply reply = memory.afterRead(held, operated.result(), response(from, operated), lazyBytes);
    keys.countRead(operated.result());
    return reply;
  }

  /**
   * Proposes a write.
   *
   * @param complete adds the reads of older revisions to the result
   */
  private CompletionStage<Reply> propose(
      Credentials from,
      KeyOperation operation,
      Optional<Reservation> reservation,
      UnaryOperator<KeyResult> complete) {
    boolean sorts = writes.maySort(operation);
    return writes
        .write(
            from,
            new Command.Operate(operation),
            outcome ->
                scheduler.afterWrite(
                    from,
                    sorts,
                    () ->
                        new Reply.Done(
                            written(from, (Outcome.Operated) outcome, complete), reservation)),
            status -> Reply.now(new Reply.Failed(status)))
        .thenCompose(reply -> reply);
  }

  private Message written(
      Credentials from, Outcome.Operated done, UnaryOperator<KeyResult> complete) {
    return response(from, done.withResult(complete.apply(done.result().resolved())));
  }

  private Message response(Credentials from, Outcome.Operated outcome) {
    return KeyMessages.of(outcome, header.at(outcome.revision()), scheduler.threads(from));
  }
}
