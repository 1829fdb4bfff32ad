package io.conclave.api.v3;

import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.api.v3.response.ResultMemory;
import io.conclave.base.Bytes;
import io.conclave.keyspace.history.UsageSearch;
import io.conclave.keyspace.history.UsageSearch.Usage;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.state.ClientView;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.UsageGetRequest;
import io.conclave.net.grpc.UsageGetResponse;
import io.conclave.net.http.ResponseBudget;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.settings.PlannedHeap;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The call {@code UsageGet}, which etcd does not have: the sizes of the children of a prefix. */
final class UsageCalls {

  private static final Bytes SLASH = Bytes.utf8("/");
  private static final int CHILDREN_DEFAULT = 1000;
  private static final int CHILDREN_MAX = 10_000;

  /** The heap of the message for one child. */
  private static final long CHILD_BYTES = 300;

  private static final Duration RECENT = Duration.ofMinutes(5);

  /** A sixteenth of the heap, and at most enough to rank a million children exactly. */
  private static final long SKETCH_BYTES_MAX = Math.min(PlannedHeap.maximum() / 16, 16 << 20);

  private final Reads reads;
  private final ResponseBudget budget;
  private final ReplyHeader header;

  UsageCalls(Reads reads, ResponseBudget budget, ReplyHeader header) {
    this.reads = reads;
    this.budget = budget;
    this.header = header;
  }

  CompletionStage<Reply> handle(UsageGetRequest request, Credentials from) {
    if (!request.after().isEmpty() && !request.byName()) {
      return Reply.now(EtcdError.AFTER_WITHOUT_BY_NAME.reply());
    }
    return reads.scan(
        from,
        request.serializable(),
        Reads.Permission.ANY_USER,
        request.liveOnly() ? Pool.USAGE : Pool.HISTORY_USAGE,
        (tree, caller, readable) -> usage(tree, query(request, readable)));
  }

  private static UsageSearch.Query query(UsageGetRequest request, KeyRanges readable) {
    long limit = request.limit();
    Bytes after = request.after();
    return new UsageSearch.Query(
        request.prefix(),
        readable,
        request.byName(),
        after.isEmpty() ? Optional.empty() : Optional.of(after),
        (int) (limit > 0 ? Math.min(limit, CHILDREN_MAX) : CHILDREN_DEFAULT),
        request.liveOnly(),
        System.currentTimeMillis() - RECENT.toMillis(),
        SKETCH_BYTES_MAX);
  }

  private Reply usage(ClientView tree, UsageSearch.Query query) {
    UsageSearch.Result found = tree.searchUsage(query);
    boolean showsLeases =
        SLASH.startsWith(query.prefix()) && query.readable().encloses(KeyRange.ALL);
    var response =
        new UsageGetResponse()
            .header(header.at(tree.revision()))
            .children(found.children().stream().map(UsageCalls::message).toList())
            .total(message(found.total()))
            .more(found.more())
            .leases(showsLeases ? tree.leaseCount() : 0)
            .leaseBytes(showsLeases ? tree.leaseBytes() : 0)
            .quotas(QuotaCalls.uses(tree, prefix -> showsQuota(query, prefix)))
            .recentSeconds(RECENT.toSeconds());
    long bytes = 2L * query.prefix().length() + QuotaCalls.bytesOf(response.quotas());
    for (Usage child : found.children()) {
      bytes += CHILD_BYTES + 2L * child.prefix().length();
    }
    return ResultMemory.reply(budget, bytes, () -> response);
  }

  private static boolean showsQuota(UsageSearch.Query query, Bytes prefix) {
    return (prefix.startsWith(query.prefix()) || query.prefix().startsWith(prefix))
        && query.readable().encloses(KeyRange.withPrefix(prefix));
  }

  private static io.conclave.net.grpc.Usage message(Usage usage) {
    return new io.conclave.net.grpc.Usage()
        .prefix(usage.prefix())
        .isKey(usage.isKey())
        .keys(usage.keys())
        .liveBytes(usage.liveBytes())
        .historyBytes(usage.historyBytes())
        .recentWrites(usage.recentWrites());
  }
}
