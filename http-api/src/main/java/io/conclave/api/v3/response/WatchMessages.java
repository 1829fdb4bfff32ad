package io.conclave.api.v3.response;

import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Message;
import io.conclave.net.http.ResponseBudget;
import io.conclave.reading.ValueReads;
import io.conclave.watch.range.WatchResponse;
import java.util.List;

/**
 * Converts the watch responses of one event loop to protobuf messages. Many clients receive the
 * same response in succession, so it is encoded once and cached. Large responses are not cached,
 * because they would hold memory until replaced.
 */
public final class WatchMessages {
  private static final int SLOTS = 64;

  private record Cached(WatchResponse.Changes response, long term, Message message) {}

  private final Cached[] recent = new Cached[SLOTS];
  private final ReplyHeader header;

  public WatchMessages(ReplyHeader header) {
    this.header = header;
  }

  public Message of(WatchResponse response) {
    return switch (response) {
      case WatchResponse.Created(long id, long revision) -> response(id, revision).created(true);
      case WatchResponse.Refused(long id, long revision, String reason) ->
          response(id, revision).created(true).canceled(true).cancelReason(reason);
      case WatchResponse.Changes changes -> cachedChanges(changes, header.term());
      case WatchResponse.Progress(long id, long revision) -> response(id, revision);
      case WatchResponse.Canceled(long id, long revision, long compacted, String reason) ->
          response(id, compacted > 0 ? 0 : revision)
              .canceled(true)
              .compactRevision(compacted)
              .cancelReason(reason);
    };
  }

  private Message changes(WatchResponse.Changes response) {
    List<Event> events =
        LazyList.map(response.changes(), change -> event(change, response.previous()));
    return response(response.id(), response.revision()).fragment(response.more()).events(events);
  }

  private io.conclave.net.grpc.WatchResponse response(long id, long revision) {
    return new io.conclave.net.grpc.WatchResponse().header(header.at(revision)).watchId(id);
  }

  private static Event event(KeyChange change, boolean withPrevious) {
    var event = new Event();
    if (change.now().isPresent()) {
      event.kv(KeyMessages.of(change.now().get()));
    } else {
      event
          .eventType(Event.EventType.DELETE)
          .kv(new KeyValue().key(change.key()).modRevision(change.revision()));
    }
    return withPrevious ? event.prevKv(change.previous().map(KeyMessages::of)) : event;
  }

  private Message cachedChanges(WatchResponse.Changes response, long term) {
    if (response.changes() instanceof LazyList) {
      return changes(response);
    }
    long slot =
        response.id() + response.revision() + response.changes().getFirst().key().hashCode();
    Cached cached = recent[(int) slot & (SLOTS - 1)];
    if (cached != null && cached.term == term && isSame(cached.response, response)) {
      return cached.message;
    }
    Message message = changes(response);
    Message whole =
        message.encodedBytes() <= ResponseBudget.SMALL_BYTES
            ? message.withValuesOrNull(ValueReads.CACHED)
            : null;
    if (whole == null) {
      return message;
    }
    whole.encode();
    recent[(int) slot & (SLOTS - 1)] = new Cached(response, term, whole);
    return whole;
  }

  /** Compares responses without their values, because that could read the disk. */
  private static boolean isSame(WatchResponse.Changes one, WatchResponse.Changes other) {
    boolean same =
        one.id() == other.id()
            && one.revision() == other.revision()
            && one.previous() == other.previous()
            && one.more() == other.more()
            && one.changes().size() == other.changes().size();
    for (int i = 0; same && i < one.changes().size(); i++) {
      KeyChange change = one.changes().get(i);
      KeyChange twin = other.changes().get(i);
      same =
          change.revision() == twin.revision()
              && change.key().equals(twin.key())
              && change.now().isPresent() == twin.now().isPresent();
    }
    return same;
  }
}
