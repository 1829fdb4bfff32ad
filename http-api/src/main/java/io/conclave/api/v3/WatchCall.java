package io.conclave.api.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.clients.Client;
import io.conclave.net.clients.SharedLimit;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchCreateRequest.FilterType;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.reading.ValueReads;
import io.conclave.watch.range.HistoryPage;
import io.conclave.watch.range.ResumePoint;
import io.conclave.watch.range.WatchResponse;
import io.conclave.watch.range.WatchSpec;
import io.conclave.watch.range.WatchStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One call of the {@code Watch} service, which authorizes its watches and accounts for their
 * memory. A client uses it through {@link StreamedCall}; other services use {@link #watch} and
 * {@link #nextResponse}, which need no protobuf messages.
 */
final class WatchCall implements StreamedCall {
  /** Maximum number of requests on one stream whose responses the client has not read. */
  private static final int UNREAD_MAX = 10_000;

  private static final String NO_MEMORY =
      EtcdError.TOO_MANY_REQUESTS.message()
          + ": watches take too much memory; cancel some, or raise conclave.http.watch-bytes-max";

  private static final Bytes FIRST_KEY = Bytes.adopt(new byte[1]);

  /**
   * The services and limits that all watch calls of a member share.
   *
   * @param budget the memory budget for the watches of all clients
   */
  record Shared(
      V3Access access,
      Reads reads,
      ReadThreads threads,
      EtcdVersion version,
      SharedLimit budget,
      LongAdder eventsSent) {}

  private final Shared shared;
  private final WatchCalls.Loop loop;

  private final Function<KeySpace, Caller> callerBy;

  /** The client's identity. Once identified, a user stays the same even if the token expires. */
  private Caller caller;

  private final Runnable wakeUp;
  private final WatchStream watches;
  private final Client sender;

  // The memory and the number of watches that count for the sender.
  private long bytes;
  private long counted;

  /**
   * The users and roles against which the stream's watches were last authorized; null if the call
   * was refused.
   */
  private @Nullable AuthState auth;

  private boolean closed;

  /** The events of the last response. They count as sent once it can no longer be taken back. */
  private int uncountedEvents;

  private Optional<Status> end = Optional.empty();

  /** Why the latest watch was not created. */
  private Optional<Status> refused = Optional.empty();

  WatchCall(
      Shared shared,
      WatchCalls.Loop loop,
      Function<KeySpace, Caller> callerBy,
      Client sender,
      Runnable wakeUp) {
    this.shared = shared;
    this.loop = loop;
    this.sender = sender;
    this.callerBy = callerBy;
    this.caller = callerBy.apply(loop.newestTree());
    this.wakeUp = wakeUp;
    this.watches = new WatchStream(loop.watches, wakeUp);
    KeySpace newest = loop.newestTree();
    if (!newest.supports(CommandVersion.LEASE)) {
      String why = newest.unsupportedVersionMessage(CommandVersion.LEASE.number);
      fail(EtcdError.UNAVAILABLE_PLAIN.status(why));
      return;
    }
    loop.add(this);
    this.auth = loop.currentTree().auth();
  }

  @Override
  public void receive(Message message) {
    var request = (WatchRequest) message;
    if (closed) {
      return;
    }
    loop.advance();
    request.createRequest().ifPresent(this::create);
    request.cancelRequest().ifPresent(cancel -> watches.cancel(cancel.watchId()));
    request.progressRequest().ifPresent(progress -> watches.requestProgress());
    enforceLimits();
  }

  @Override
  public Optional<Status> refusal() {
    return end.or(() -> refused);
  }

  /**
   * Watches all changes of {@code keys}.
   *
   * @param from the first revision whose changes count; 0 for the next one
   */
  void watch(KeyRange keys, long from) {
    if (!closed) {
      loop.advance();
      if (!create(new WatchSpec(0, keys, true, true, false, false, false), from)) {
        fail(EtcdError.TOO_MANY_REQUESTS.status());
      }
      enforceLimits();
    }
  }

  private void enforceLimits() {
    settle();
    if (watches.responses() > UNREAD_MAX) {
      fail(EtcdError.TOO_MANY_REQUESTS.status());
    }
  }

  private void fail(Status why) {
    close();
    end = Optional.of(why);
  }

  /** Releases the memory of the watches that have ended, and updates the client's count. */
  private void settle() {
    if (bytes != watches.bytes()) {
      shared.budget().release(sender, bytes - watches.bytes());
      bytes = watches.bytes();
    }
    if (counted != watches.size()) {
      sender.addRangeWatches(watches.size() - counted);
      counted = watches.size();
    }
  }

  /** Returns the watches, for the event loop's metrics and progress notifications. */
  WatchStream watches() {
    return watches;
  }

  /** Ends the watches of a user who was locked out, even if their keys are quiet. */
  void reauthorize() {
    if (cancelForbidden()) {
      wakeUp.run();
    }
  }

  /**
   * Cancels the watches that the current users and roles forbid, and returns whether there were
   * any.
   */
  @SuppressWarnings("ReferenceEquality") // Comparing all users for each response is too slow.
  private boolean cancelForbidden() {
    if (closed) {
      return false;
    }
    KeySpace now = loop.currentTree();
    if (now.auth() == auth || shared.access().cutOffRefusal(now).isPresent()) {
      return false;
    }
    auth = now.auth();
    int before = watches.size();
    // As in etcd, a new password ends no watch. Its proxy carries all clients on one user's stream.
    Caller owner =
        identified() instanceof Caller.Known user
            ? new Caller.Known(user.name(), Bytes.EMPTY)
            : caller;
    watches.cancelIf(keys -> refusal(owner, keys).map(Status::toGoString));
    settle();
    return watches.size() < before;
  }

  private void create(WatchCreateRequest request) {
    Bytes key = request.key();
    KeyRange keys = new KeyRange(key.isEmpty() ? FIRST_KEY : key, request.rangeEnd());
    List<FilterType> filters = request.filters();
    long from = request.startRevision();
    if (from < 0 && shared.version().isAtLeast37()) {
      refused = Optional.of(EtcdError.COMPACTED.status());
      watches.refuse(EtcdError.COMPACTED.message());
      return;
    }
    create(
        new WatchSpec(
            request.watchId(),
            keys,
            !filters.contains(FilterType.NOPUT),
            !filters.contains(FilterType.NODELETE),
            request.prevKv(),
            request.fragment(),
            request.progressNotify()),
        from < 0 ? 1 : from);
  }

  /** Creates or refuses a watch. Returns false if it was refused for lack of memory. */
  private boolean create(WatchSpec spec, long from) {
    refused = refusal(identified(), spec.keys());
    if (refused.isPresent()) {
      watches.refuse(refused.get().toGoString());
      return true;
    }
    if (!shared.budget().take(sender, spec.bytes())) {
      refused = Optional.of(EtcdError.TOO_MANY_REQUESTS.status());
      watches.refuse(NO_MEMORY);
      return false;
    }
    bytes += spec.bytes();
    watches.create(spec, from);
    refused =
        watches.isLatestCompacted()
            ? Optional.of(EtcdError.COMPACTED.status())
            : watches.latestRefusal().map(EtcdError.INVALID_PLAIN::status);
    return true;
  }

  private Caller identified() {
    if (!(caller instanceof Caller.Known)) {
      caller =
          callerBy.apply(loop.currentTree()); // this member may not have known the token before
    }
    return caller;
  }

  private Optional<Status> refusal(Caller of, KeyRange keys) {
    return shared.reads().refusal(of, loop.currentTree(), Reads.Permission.toRead(keys));
  }

  @Override
  public Optional<Message> next() {
    return nextResponse().map(loop.messages::of);
  }

  /** Like {@link #next}, but does not convert the response to a message. */
  Optional<WatchResponse> nextResponse() {
    countEvents();
    if (closed) {
      return Optional.empty();
    }
    KeySpace now = loop.currentTree();
    Optional<Status> cutOff = shared.access().cutOffRefusal(now);
    if (cutOff.isPresent()) {
      // Clients resume at another member after a failed stream, but not after a canceled watch.
      fail(cutOff.get());
      return Optional.empty();
    }
    cancelForbidden();
    Optional<WatchResponse> next = watches.next();
    settle();
    watches.takePageRequest().ifPresent(this::load);
    if (next.isEmpty() && watches.isBehind()) {
      loop.thread.execute(wakeUp);
    }
    if (next.orElse(null) instanceof WatchResponse.Changes changes) {
      uncountedEvents = changes.changes().size();
    }
    return next;
  }

  private void load(HistoryPage.Request request) {
    var _ =
        CompletableFuture.supplyAsync(request::load, shared.threads().pool(Pool.VALUES))
            .whenCompleteAsync((page, failure) -> pageLoaded(request, page, failure), loop.thread);
  }

  private void pageLoaded(HistoryPage.Request request, HistoryPage page, Throwable failure) {
    if (closed) {
      return;
    }
    if (failure == null) {
      watches.pageLoaded(page);
    } else if (ValueReads.isReleased(failure)) {
      loop.advance();
      watches.pageReleased(request);
    } else {
      fail(
          ValueReads.unreadable(failure)
              .map(value -> EtcdError.of(value, loop.newestTree()))
              .orElseGet(() -> EtcdError.INTERNAL.status(failure)));
      wakeUp.run();
    }
  }

  private void countEvents() {
    if (uncountedEvents > 0) {
      shared.eventsSent().add(uncountedEvents);
      uncountedEvents = 0;
    }
  }

  @Override
  public boolean handBack(ResumePoint.Client client) {
    if (closed || !watches.handBack(client)) {
      return false;
    }
    settle();
    end = Optional.of(EtcdError.HANDED_BACK.status());
    return true;
  }

  @Override
  public void takeBack() {
    uncountedEvents = 0;
    watches.takeBack();
  }

  @Override
  public boolean discardAsCompacted(Message response) {
    uncountedEvents = 0;
    if (!closed) {
      loop.advance();
      watches.cancelAsCompacted(((io.conclave.net.grpc.WatchResponse) response).watchId());
    }
    return true;
  }

  @Override
  public Optional<Status> end() {
    return end;
  }

  @Override
  public void close() {
    closed = true;
    countEvents();
    loop.remove(this);
    watches.close();
    settle();
  }
}
