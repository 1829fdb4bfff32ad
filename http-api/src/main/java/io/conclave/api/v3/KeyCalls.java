package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyLimits;
import io.conclave.api.v3.Reads.Permission;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.PastReads;
import io.conclave.keyspace.state.ResultSize;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.CompactionResponse;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.ValueReads;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The service {@code KV}: ranges, puts, deletes, transactions and compaction. */
public final class KeyCalls implements Calls {
  private final KeyGateway keys;
  private final KeyLimits limits;
  private final ResponseBudget budget;
  private final Reads reads;
  private final ReplyHeader header;
  private final Writes writes;
  private final OldTrees old;
  private final WaitingReads waiting;
  private final Executor lightOldReads = ValueReads.threads("value-old-", 4);
  private final Executor heavyOldReads = ValueReads.threads("value-old-heavy-", 1);

  public KeyCalls(
      KeyGateway keys,
      KeyLimits limits,
      V3Access access,
      ResponseBudget budget,
      OldTrees old,
      ReplyHeader header) {
    this.keys = keys;
    this.old = old;
    this.limits = limits;
    this.budget = budget;
    this.waiting = new WaitingReads(budget);
    this.reads = new Reads(keys, access);
    this.header = header;
    this.writes = new Writes(keys, access);
  }

  @Override
  public CompletionStage<Reply> handle(EtcdApi.Call call, Message request, Credentials from) {
    if (request instanceof CompactionRequest compaction) {
      return compact(from, compaction.revision());
    }
    KeyOperation operation;
    try {
      operation = new KeyRequests(limits).read(request);
    } catch (KeyRequests.Refused refused) {
      return Reply.now(new Reply.Failed(refused.status()));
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
      Credentials from, KeySpace tree, Message request, KeyOperation operation, boolean confirmed) {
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
      Credentials from, KeySpace tree, KeyOperation operation, boolean confirmed) {
    NavigableMap<Long, List<KeyRange>> past = PastReads.ranges(operation);
    if (past.isEmpty()) {
      return keys.read(
          tree,
          operation,
          confirmed,
          () -> readReply(tree.read(operation), () -> ResultSize.sortBytes(tree, operation)),
          KeyCalls::tooLate);
    }
    if (past.lastKey() > tree.revision()) {
      return Reply.now(EtcdError.FUTURE_REVISION.reply());
    }
    if (!tree.canReadAt(past.firstKey())) {
      return Reply.now(EtcdError.COMPACTED.reply());
    }
    return runOnOldTrees(tree, operation, past, trees -> runWithPast(from, tree, operation, trees));
  }

  /**
   * Gets the old trees and runs {@code read} on a suitable thread. The next page of a cached tree
   * does not wait for trees that are being built, and a light tree does not wait for heavy ones.
   */
  private CompletionStage<Reply> runOnOldTrees(
      KeySpace tree,
      KeyOperation operation,
      Map<Long, List<KeyRange>> past,
      Function<Map<Long, OldKeys>, CompletionStage<Reply>> read) {
    if (operation instanceof KeyOperation.Range range
        && range.target() != KeyOperation.SortTarget.VALUE
        && old.cached(tree, range.revision(), List.of(range.keys())).orElse(null)
            instanceof OldKeys cached) {
      return keys.readInHeap(
              () -> read.apply(Map.of(range.revision(), cached)), why -> Reply.now(tooLate(why)))
          .thenCompose(reply -> reply);
    }
    // The light attempt is discarded, so that a waiting request holds no memory.
    Supplier<CompletionStage<Reply>> heavy =
        () -> old.heavy(tree, past).map(read).orElseGet(() -> Reply.now(OldTrees.TOO_LARGE));
    return runOn(
        lightOldReads,
        () -> old.light(tree, past).map(read).orElseGet(() -> runOn(heavyOldReads, heavy)));
  }

  private CompletionStage<Reply> runOn(Executor threads, Supplier<CompletionStage<Reply>> read) {
    return keys.readOn(threads, read, why -> Reply.now(tooLate(why))).thenCompose(reply -> reply);
  }

  private static Reply tooLate(Failure why) {
    return new Reply.Failed(EtcdError.of(why));
  }

  private CompletionStage<Reply> runWithPast(
      Credentials from, KeySpace tree, KeyOperation operation, Map<Long, OldKeys> trees) {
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
            outcome instanceof Outcome.Operated operated
                ? operated.withResult(withPast.apply(operated.result()))
                : outcome,
            () -> oldTreeBytes + PastReads.sortBytes(tree, operation, trees)));
  }

  /**
   * Reserves memory for the response to a read.
   *
   * @param lazyBytes the heap that the lazy parts of the result need while they are sent
   */
  private Reply readReply(Outcome outcome, LongSupplier lazyBytes) {
    if (!(outcome instanceof Outcome.Operated operated)) {
      return new Reply.Failed(EtcdError.of((Outcome.Rejected) outcome));
    }
    KeyResult result = operated.result();
    keys.countRead(result);
    Message message = KeyMessages.of(operated, header.at(operated.revision()));
    if (result.bytes() <= ResponseBudget.SMALL_BYTES) {
      return Reply.of(message);
    }
    long bytes =
        result.copiedBytes()
            + LongResponses.SEND_BYTES_MIN
            + (message.hasLazyList() ? lazyBytes.getAsLong() : 0);
    Optional<Reservation> reservation = budget.reserve(bytes);
    return reservation.isPresent() ? new Reply.Done(message, reservation) : overBudget(bytes);
  }

  /**
   * Proposes a write. If its response can be large, the memory for sending it is reserved first:
   * once the write is applied it must not be refused, because clients would repeat it.
   *
   * @param resultBytes the heap that the result may take; 0 if it is always small
   * @param complete adds the reads of older revisions to the result
   */
  private CompletionStage<Reply> write(
      Credentials from,
      KeyOperation operation,
      long resultBytes,
      UnaryOperator<KeyResult> complete) {
    long bytes = resultBytes + LongResponses.SEND_BYTES_MIN;
    Optional<Reservation> reservation = resultBytes == 0 ? Optional.empty() : budget.reserve(bytes);
    if (resultBytes > 0 && reservation.isEmpty()) {
      return Reply.now(overBudget(bytes));
    }
    boolean sorts = writes.maySort(operation);
    CompletionStage<Reply> reply =
        writes.write(
            from,
            new Command.Operate(operation),
            outcome -> {
              Outcome.Operated done = (Outcome.Operated) outcome;
              KeyResult result =
                  complete.apply(
                      sorts
                          ? ValueReads.readOffCarriers(done.result()::resolved)
                          : done.result().resolved());
              Message message = KeyMessages.of(done.withResult(result), header.at(done.revision()));
              return new Reply.Done(message, reservation);
            });
    return reservation.isEmpty()
        ? reply
        : reply.whenComplete(
            (given, bug) -> {
              if (!(given instanceof Reply.Done)) {
                reservation.get().release();
              }
            });
  }

  private Reply overBudget(long bytes) {
    return budget.canEverFit(bytes)
        ? new Reply.OverBudget(bytes)
        : EtcdError.EXHAUSTED.reply(budget.refusalMessage(bytes));
  }
}
