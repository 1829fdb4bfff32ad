package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.Reads.Permission;
import io.conclave.api.v3.response.KeyMessages;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.api.v3.response.ResultMemory;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.history.ChangeSearch;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.history.TimeMatch;
import io.conclave.keyspace.history.TimeSearch;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.state.ClientView;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.ChangeListResponse;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.RevisionGetRequest;
import io.conclave.net.grpc.RevisionGetResponse;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.UsageGetRequest;
import io.conclave.net.http.ResponseBudget;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.settings.v3.V3Settings;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The service {@code History}, which etcd does not have: who changed which key, and when. */
public final class HistoryCalls {

  private static final int CHANGES_DEFAULT = 1000;
  private static final int CHANGES_MAX = 10_000;

  /** A response ends with the change that reaches this size. */
  private static final long BYTES_MAX = 1 << 20;

  /** The heap of the messages for one change. */
  private static final long CHANGE_BYTES = 600;

  /** The year 10000, in milliseconds since 1970. */
  static final long TIME_MAX = 253_402_300_800_000L;

  private final KeyGateway keys;
  private final Reads reads;
  private final Permission root;
  private final ResponseBudget budget;
  private final ReplyHeader header;
  private final V3Settings settings;
  private final UsageCalls usage;

  public HistoryCalls(
      KeyGateway keys,
      V3Access access,
      ResponseBudget budget,
      ReplyHeader header,
      V3Settings settings) {
    this.keys = keys;
    this.reads = new Reads(keys, access);
    this.root = (tree, caller) -> access.rootRefusal(caller, tree).isEmpty();
    this.budget = budget;
    this.header = header;
    this.settings = settings;
    this.usage = new UsageCalls(reads, budget, header);
  }

  CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    return switch ((HistoryService.Request) request) {
      case UsageGetRequest get -> usage.handle(get, from);
      case RevisionGetRequest get -> revision(get, from);
      case ChangeListRequest list -> list(list, from);
    };
  }

  private CompletionStage<Reply> revision(RevisionGetRequest request, Credentials from) {
    long time = Math.clamp(request.time(), 0, TIME_MAX);
    return reads.scan(
        from,
        false,
        Permission.ANY_USER,
        Pool.HISTORY,
        (tree, caller, readable) -> revisionAt(tree, time));
  }

  private CompletionStage<Reply> list(ChangeListRequest request, Credentials from) {
    KeyRange range = new KeyRange(request.key(), request.rangeEnd());
    if (range.key().isEmpty()) {
      return Reply.now(EtcdError.EMPTY_KEY.reply());
    }
    if (request.allowCompacted() && request.newestFirst()) {
      return Reply.now(
          EtcdError.REFUSED_PLAIN.reply("allow_compacted and newest_first exclude each other"));
    }
    if (request.attributes() && request.newestFirst()) {
      return Reply.now(
          EtcdError.REFUSED_PLAIN.reply("attributes and newest_first exclude each other"));
    }
    Permission forKeys = range.isOneKey() ? Permission.toRead(range) : Permission.ANY_USER;
    return reads.scan(
        from,
        request.serializable(),
        request.attributes() ? root : forKeys,
        Pool.HISTORY,
        (tree, caller, readable) -> changes(tree, query(request, range, readable), request));
  }

  private static ChangeSearch.Query query(
      ChangeListRequest request, KeyRange range, KeyRanges readable) {
    long last = request.maxRevision();
    long limit = request.limit();
    return new ChangeSearch.Query(
        range,
        readable,
        request.minRevision(),
        last > 0 ? last : Long.MAX_VALUE,
        request.newestFirst(),
        request.skip(),
        (int) (limit > 0 ? Math.min(limit, CHANGES_MAX) : CHANGES_DEFAULT),
        BYTES_MAX,
        request.values());
  }

  private Reply changes(ClientView tree, ChangeSearch.Query query, ChangeListRequest request) {
    if (!(tree.changes() instanceof PagedHistory history)) {
      return EtcdError.REFUSED_PLAIN.reply(
          tree.unsupportedVersionMessage(CommandVersion.VALUE_FILES.number));
    }
    // The caller continues after a revision that only lost members had.
    if (tree.storage().gapAt(query.first() - 1).isPresent()) {
      return EtcdError.COMPACTED.reply();
    }
    boolean isCompacted = query.first() > 0 && query.first() < history.first();
    if (isCompacted
        && !(request.allowCompacted() && history.retains(query.first(), keys.clusterTime()))) {
      return EtcdError.COMPACTED.reply();
    }
    ChangeSearch.Result found =
        isCompacted ? ChangeSearch.runWithRetained(history, query) : tree.searchChanges(query);
    long last =
        found
            .next()
            .map(next -> next.revision() - 1)
            .orElse(Math.min(query.last(), tree.revision()));
    Optional<AttributePage> attributes =
        request.attributes()
            ? Optional.of(AttributePage.of(tree.attributes(), query.first(), last))
            : Optional.empty();
    return ResultMemory.reply(
        budget,
        2 * (found.bytes() + attributes.map(AttributePage::bytes).orElse(0L))
            + CHANGE_BYTES * found.changes().size(),
        () -> {
          List<Change> changes =
              found.changes().stream().map(change -> message(change, query.withValues())).toList();
          var response =
              new ChangeListResponse()
                  .header(header.at(tree.revision()))
                  .changes(attributes.map(page -> page.mergedWith(changes)).orElse(changes))
                  .attributesFrom(request.attributes() ? tree.attributes().first() : 0)
                  .firstRevision(history.first())
                  .maxTxnOps(
                      request.txnLimits()
                          ? Math.min(settings.txnOperationsMax(), KeyRequests.USUAL_PUTS_MAX)
                          : 0)
                  .maxRequestBytes(request.txnLimits() ? settings.requestBytesMax() : 0)
                  .directoryTtlsFrom(request.txnLimits() ? history.directoryTtlsFrom() : 0)
                  .more(found.next().isPresent());
          found
              .next()
              .ifPresent(next -> response.nextRevision(next.revision()).nextSkip(next.skip()));
          return response;
        });
  }

  private static Change message(ChangeSearch.Change change, boolean withValues) {
    Origin origin = change.origin();
    var message =
        new Change()
            .revision(change.revision())
            .time(origin.time())
            .user(origin.user().utf8())
            .action(origin.action(change.after().isEmpty()))
            .api(origin.api())
            .key(change.key());
    change
        .after()
        .ifPresent(state ->
            message
                .kv(KeyMessages.of(loaded(state.key(), withValues)))
                .valueSize(state.key().content().length())
                .hasTtl(state.hasTtl()));
    change
        .before()
        .ifPresent(state ->
            message
                .prevKv(KeyMessages.of(loaded(state.key(), withValues)))
                .prevValueSize(state.key().content().length())
                .prevHasTtl(state.hasTtl()));
    return message;
  }

  private static KeyValue loaded(KeyValue key, boolean withValue) {
    return new KeyValue(
        key.key(), withValue ? key.value() : Bytes.EMPTY, key.revisions(), key.lease());
  }

  private Reply revisionAt(ClientView tree, long time) {
    Optional<TimeMatch> match = TimeSearch.run(tree.changes(), time, tree.revision());
    if (match.isEmpty()) {
      return EtcdError.UNKNOWN_TIME.reply(Instant.ofEpochMilli(time));
    }
    Optional<String> ambiguity =
        match.get().ambiguity(each -> Instant.ofEpochMilli(each).toString());
    if (ambiguity.isPresent()) {
      return EtcdError.REFUSED_PLAIN.reply(ambiguity.get());
    }
    return Reply.of(
        new RevisionGetResponse()
            .header(header.at(tree.revision()))
            .revision(match.get().lowest(tree.revision())));
  }
}
