package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.Reads.Permission;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.history.ChangeSearch;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The service {@code History}, which etcd does not have: who changed which key, and when. */
public final class HistoryCalls {

  private static final int CHANGES_DEFAULT = 1000;
  private static final int CHANGES_MAX = 10_000;

  /** A response ends with the change that reaches this size. */
  private static final long BYTES_MAX = 1 << 20;

  /** The heap of the messages for one change. */
  private static final long CHANGE_BYTES = 600;

  /** The year 10000, in milliseconds since 1970. */
  private static final long TIME_MAX = 253_402_300_800_000L;

  private final KeyGateway keys;
  private final Reads reads;
  private final ResponseBudget budget;
  private final ReplyHeader header;
  private final UsageCalls usage;
  private final ScanThreads threads = new ScanThreads("value-history-", 2);

  public HistoryCalls(KeyGateway keys, V3Access access, ResponseBudget budget, ReplyHeader header) {
    this.keys = keys;
    this.reads = new Reads(keys, access);
    this.budget = budget;
    this.header = header;
    this.usage = new UsageCalls(keys, reads, budget, header);
  }

  CompletionStage<Reply> handle(EtcdApi.Call call, Message request, Credentials from) {
    if (call.name().equals("UsageGet")) {
      return usage.handle(request, from);
    }
    if (call.name().equals("RevisionGet")) {
      long time = Math.clamp(request.number("time"), 0, TIME_MAX);
      return reads.filtered(
          from,
          false,
          Permission.ANY_USER,
          (tree, caller, readable) ->
              readOn(threads.of(caller, readable), () -> revisionAt(tree, time)));
    }
    KeyRange range = new KeyRange(request.bytes("key"), request.bytes("range_end"));
    if (range.key().isEmpty()) {
      return Reply.now(EtcdError.EMPTY_KEY.reply());
    }
    return reads.filtered(
        from,
        request.flag("serializable"),
        range.isOneKey() ? Permission.toRead(range) : Permission.ANY_USER,
        (tree, caller, readable) ->
            readOn(
                threads.of(caller, readable),
                () -> changes(tree, query(request, range, readable))));
  }

  private CompletionStage<Reply> readOn(Executor executor, Supplier<Reply> read) {
    return keys.readOn(executor, read, why -> new Reply.Failed(EtcdError.of(why)));
  }

  private static ChangeSearch.Query query(Message request, KeyRange range, KeyRanges readable) {
    long last = request.number("max_revision");
    long limit = request.number("limit");
    return new ChangeSearch.Query(
        range,
        readable.encloses(range) ? key -> true : key -> readable.encloses(KeyRange.of(key)),
        request.number("min_revision"),
        last > 0 ? last : Long.MAX_VALUE,
        request.flag("newest_first"),
        request.number("skip"),
        (int) (limit > 0 ? Math.min(limit, CHANGES_MAX) : CHANGES_DEFAULT),
        BYTES_MAX,
        request.flag("values"));
  }

  private Reply changes(KeySpace tree, ChangeSearch.Query query) {
    if (!(tree.changes() instanceof PagedHistory history)) {
      return EtcdError.REFUSED_PLAIN.reply(
          tree.unsupportedVersionMessage(KeySpaceBatch.VALUE_FILES_VERSION));
    }
    if (query.first() > 0 && query.first() < history.first()) {
      return EtcdError.COMPACTED.reply();
    }
    ChangeSearch.Result found = tree.searchChanges(query);
    long bytes =
        2 * found.bytes() + CHANGE_BYTES * found.changes().size() + LongResponses.SEND_BYTES_MIN;
    Optional<Reservation> reservation = budget.reserve(bytes);
    if (reservation.isEmpty()) {
      return EtcdError.EXHAUSTED.reply(budget.refusalMessage(bytes));
    }
    try {
      List<Message> changes =
          found.changes().stream().map(change -> message(change, query.withValues())).toList();
      Message response =
          Message.of("ChangeListResponse")
              .set("header", header.at(tree.revision()))
              .setAll("changes", changes)
              .set("first_revision", history.first())
              .set("more", found.next().isPresent());
      found
          .next()
          .ifPresent(
              next -> response.set("next_revision", next.revision()).set("next_skip", next.skip()));
      return new Reply.Done(response, reservation);
    } catch (RuntimeException failed) {
      reservation.get().release();
      throw failed;
    }
  }

  private static Message message(ChangeSearch.Change change, boolean withValues) {
    Origin origin = change.origin();
    Message message =
        Message.of("Change")
            .set("revision", change.revision())
            .set("time", origin.time())
            .set("user", origin.user().utf8())
            .set("action", action(change))
            .set("api", api(origin.cause()))
            .set("key", change.key());
    change.after().ifPresent(state -> describe(message, "", state, withValues));
    change.before().ifPresent(state -> describe(message, "prev_", state, withValues));
    return message;
  }

  private static void describe(
      Message change, String prefix, ChangeSearch.State state, boolean withValue) {
    KeyValue key = state.key();
    Bytes value = withValue ? key.value() : Bytes.EMPTY;
    change
        .set(
            prefix + "kv",
            KeyMessages.of(new KeyValue(key.key(), value, key.revisions(), key.lease())))
        .set(prefix + "value_size", key.content().length())
        .set(prefix + "has_ttl", state.hasTtl());
  }

  private static String action(ChangeSearch.Change change) {
    return switch (change.origin().cause()) {
      case TTL_EXPIRY, LEASE_EXPIRY -> "expire";
      case LEASE_REVOCATION -> "revoke";
      case REFRESH -> "refresh";
      case V2, V3, UNKNOWN -> change.after().isEmpty() ? "delete" : "put";
    };
  }

  private static String api(Origin.Cause cause) {
    return switch (cause) {
      case V2, REFRESH, TTL_EXPIRY -> "v2";
      case V3, LEASE_EXPIRY, LEASE_REVOCATION -> "v3";
      case UNKNOWN -> "";
    };
  }

  private Reply revisionAt(KeySpace tree, long time) {
    OptionalLong revision = ChangeSearch.revisionAt(tree.changes(), time, tree.revision());
    if (revision.isEmpty()) {
      return EtcdError.UNKNOWN_TIME.reply(Instant.ofEpochMilli(time));
    }
    return Reply.of(
        Message.of("RevisionGetResponse")
            .set("header", header.at(tree.revision()))
            .set("revision", revision.getAsLong()));
  }
}
