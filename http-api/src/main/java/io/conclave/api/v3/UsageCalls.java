package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.base.Bytes;
import io.conclave.keyspace.history.UsageSearch;
import io.conclave.keyspace.history.UsageSearch.Usage;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** The call {@code UsageGet}, which etcd does not have: the sizes of the children of a prefix. */
final class UsageCalls {

  private static final int CHILDREN_DEFAULT = 1000;
  private static final int CHILDREN_MAX = 10_000;

  /** The heap of the message for one child. */
  private static final long CHILD_BYTES = 300;

  private static final Duration RECENT = Duration.ofMinutes(5);

  /** A sixteenth of the heap, and at most enough to rank a million children exactly. */
  private static final long SKETCH_BYTES_MAX =
      Math.min(Runtime.getRuntime().maxMemory() / 16, 16 << 20);

  private final KeyGateway keys;
  private final Reads reads;
  private final ResponseBudget budget;
  private final ReplyHeader header;

  /** Scans of the history take turns, so that there is only one sketch. */
  private final ScanThreads historyScans = new ScanThreads("value-usage-", 1);

  private final ScanThreads liveScans = new ScanThreads("live-usage-", 2);

  UsageCalls(KeyGateway keys, Reads reads, ResponseBudget budget, ReplyHeader header) {
    this.keys = keys;
    this.reads = reads;
    this.budget = budget;
    this.header = header;
  }

  CompletionStage<Reply> handle(Message request, Credentials from) {
    if (!request.bytes("after").isEmpty() && !request.flag("by_name")) {
      return Reply.now(EtcdError.AFTER_WITHOUT_BY_NAME.reply());
    }
    Function<Failure, Reply> tooLate = why -> new Reply.Failed(EtcdError.of(why));
    return reads.filtered(
        from,
        request.flag("serializable"),
        Reads.Permission.ANY_USER,
        (tree, caller, readable) -> {
          Supplier<Reply> read = () -> usage(tree, query(request, readable));
          ScanThreads threads = request.flag("live_only") ? liveScans : historyScans;
          return keys.readOn(threads.of(caller, readable), read, tooLate);
        });
  }

  private static UsageSearch.Query query(Message request, KeyRanges readable) {
    long limit = request.number("limit");
    Bytes after = request.bytes("after");
    return new UsageSearch.Query(
        request.bytes("prefix"),
        readable,
        request.flag("by_name"),
        after.isEmpty() ? Optional.empty() : Optional.of(after),
        (int) (limit > 0 ? Math.min(limit, CHILDREN_MAX) : CHILDREN_DEFAULT),
        request.flag("live_only"),
        System.currentTimeMillis() - RECENT.toMillis(),
        SKETCH_BYTES_MAX);
  }

  private Reply usage(KeySpace tree, UsageSearch.Query query) {
    UsageSearch.Result found = tree.searchUsage(query);
    Message response =
        Message.of("UsageGetResponse")
            .set("header", header.at(tree.revision()))
            .setAll("children", found.children().stream().map(UsageCalls::message).toList())
            .set("total", message(found.total()))
            .set("more", found.more())
            .set("recent_seconds", RECENT.toSeconds());
    long bytes = LongResponses.SEND_BYTES_MIN + 2L * query.prefix().length();
    for (Usage child : found.children()) {
      bytes += CHILD_BYTES + 2L * child.prefix().length();
    }
    Optional<Reservation> reservation = budget.reserve(bytes);
    return reservation.isPresent()
        ? new Reply.Done(response, reservation)
        : EtcdError.EXHAUSTED.reply(budget.refusalMessage(bytes));
  }

  private static Message message(Usage usage) {
    return Message.of("Usage")
        .set("prefix", usage.prefix())
        .set("is_key", usage.isKey())
        .set("keys", usage.keys())
        .set("live_bytes", usage.liveBytes())
        .set("history_bytes", usage.historyBytes())
        .set("recent_writes", usage.recentWrites());
  }
}
