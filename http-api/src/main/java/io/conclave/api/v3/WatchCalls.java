package io.conclave.api.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.response.KeyMessages;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.collection.LazyList;
import io.conclave.keyspace.Published;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.V3Metrics;
import io.conclave.net.clients.Client;
import io.conclave.net.clients.SharedLimit;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchCreateRequest.FilterType;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.http.ResponseBudget;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.reading.ValueReads;
import io.conclave.watch.range.HistoryPage;
import io.conclave.watch.range.RangeWatches;
import io.conclave.watch.range.WatchResponse;
import io.conclave.watch.range.WatchSpec;
import io.conclave.watch.range.WatchStream;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;

/**
 * The {@code Watch} service. After a change, each event loop finds the affected watches of its own
 * connections and wakes their streams. A stream then reads its events from the change history as
 * fast as its client reads.
 */
public final class WatchCalls {
  /** Maximum number of requests on one stream whose responses the client has not read. */
  private static final int UNREAD_MAX = 10_000;

  private static final String NO_MEMORY =
      EtcdError.TOO_MANY_REQUESTS.message()
          + ": watches take too much memory; cancel some, or raise conclave.http.watch-bytes-max";

  private static final Bytes FIRST_KEY = Bytes.adopt(new byte[1]);

  private final Published<KeySpace> tree;
  private final V3Access access;
  private final Reads reads;
  private final ReadThreads threads;
  private final ReplyHeader header;
  private final EtcdVersion version;
  private final SharedLimit budget;
  private final List<Loop> loops;
  private final LongAdder eventsSent = new LongAdder();

  /**
   * @param loops the event loops that serve connections
   * @param budget the memory budget for the watches of all clients
   * @param progressInterval time between the progress notifications of a quiet watch
   */
  public WatchCalls(
      Published<KeySpace> tree,
      KeyGateway keys,
      V3Access access,
      ReplyHeader header,
      List<? extends EventLoop> loops,
      SharedLimit budget,
      Duration progressInterval,
      EtcdVersion version) {
    this.tree = tree;
    this.access = access;
    this.reads = new Reads(keys, access);
    this.threads = keys.threads();
    this.header = header;
    this.version = version;
    this.budget = budget;
    this.loops = loops.stream().map(loop -> new Loop(loop, progressInterval)).toList();
    tree.onChange(() -> this.loops.forEach(Loop::treeChanged));
  }

  /** Registers the metrics for streams, watches and events. */
  public void registerMetrics(V3Metrics metrics) {
    metrics.watchStreams.read(() -> loops.stream().mapToLong(loop -> loop.streams.size()).sum());
    metrics.watches.read(() -> loops.stream().mapToLong(loop -> loop.watchCount).sum());
    metrics.slowWatches.read(() -> loops.stream().mapToLong(loop -> loop.slowCount).sum());
    metrics.events.read(eventsSent::sum);
  }

  /**
   * Has each event loop count its watches for the metrics, and apply the changes of rights that
   * arrived while this member was cut off. Must be called every second.
   */
  public void sweep() {
    for (Loop loop : loops) {
      if (!loop.streams.isEmpty() || loop.watchCount > 0) {
        loop.thread.execute(loop::cancelForbidden);
        loop.thread.execute(loop::countWatches);
      }
    }
  }

  /** The watches and streams of one event loop. */
  private final class Loop {
    private final EventLoop thread;
    private final RangeWatches watches = new RangeWatches();
    private final ResponseCache recent = new ResponseCache();
    private final Set<Stream> streams = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean woken = new AtomicBoolean();

    /** The tree whose changes the watches read; null while there is no stream. */
    private KeySpace currentOrNull;

    private volatile long watchCount;
    private volatile long slowCount;

    /** The newest revision at the last count. A watch that has not reached it yet is slow. */
    private long countedRevision;

    private Loop(EventLoop thread, Duration progressInterval) {
      this.thread = thread;
      thread.scheduleAtFixedRate(
          () -> streams.forEach(stream -> stream.watches.notifyOfProgress()),
          progressInterval.toMillis(),
          progressInterval.toMillis(),
          TimeUnit.MILLISECONDS);
    }

    /**
     * Schedules {@link #advance}. May be called from any thread. Several changes in quick
     * succession cause one run, with the newest tree.
     */
    private void treeChanged() {
      if (!streams.isEmpty() && !woken.getAndSet(true)) {
        thread.execute(this::advance);
      }
    }

    private void countWatches() {
      long all = 0;
      long slow = 0;
      for (Stream stream : streams) {
        all += stream.watches.size();
        slow += stream.watches.watchesBehind(countedRevision);
      }
      watchCount = all;
      slowCount = slow;
      countedRevision = tree.get().revision();
    }

    private void advance() {
      woken.set(false);
      if (!streams.isEmpty()) {
        KeySpace newest = tree.get();
        if (currentOrNull != null && currentOrNull.auth() != newest.auth()) {
          thread.execute(this::cancelForbidden);
        }
        currentOrNull = newest;
        watches.advance(newest);
      }
    }

    /** Ends the watches of users who were locked out, even if their keys are quiet. */
    private void cancelForbidden() {
      for (Stream stream : streams) {
        if (stream.cancelForbidden()) {
          stream.wakeUp.run();
        }
      }
    }
  }

  /**
   * Opens a watch stream. Must be called on the event loop of its connection.
   *
   * @param wakeUp run when the {@link StreamedCall} has something to send
   */
  public StreamedCall open(Credentials from, Runnable wakeUp) {
    return open(rights -> access.caller(from, rights), from.sender(), wakeUp);
  }

  /** Opens a watch stream that the lock or election service reads for an identified caller. */
  Stream open(Caller caller, Client sender, Runnable wakeUp) {
    return open(rights -> caller, sender, wakeUp);
  }

  private Stream open(Function<KeySpace, Caller> callerBy, Client sender, Runnable wakeUp) {
    return loops.stream()
        .filter(loop -> loop.thread.inEventLoop())
        .findFirst()
        .map(loop -> new Stream(loop, callerBy, sender, wakeUp))
        .orElseThrow();
  }

  /** Returns a random event loop, on which the server can {@link #open} watches of its own. */
  Executor anyLoop() {
    return loops.get(ThreadLocalRandom.current().nextInt(loops.size())).thread;
  }

  /**
   * The watches of one call. A client uses it through {@link StreamedCall}; other services use
   * {@link #watch} and {@link #nextResponse}, which need no protobuf messages.
   */
  final class Stream implements StreamedCall {
    private final Loop loop;

    private final Function<KeySpace, Caller> callerBy;

    /** The client's identity. Once identified, a user stays the same even if the token expires. */
    private Caller caller;

    private final Runnable wakeUp;
    private final WatchStream watches;
    private final Client sender;

    // The memory and the number of watches that count for the sender.
    private long bytes;
    private long counted;

    /** The users and roles against which the stream's watches were last authorized. */
    private AuthState auth;

    private boolean closed;

    /** The events of the last response. They count as sent once it can no longer be taken back. */
    private int uncountedEvents;

    private Optional<Status> end = Optional.empty();

    private Stream(Loop loop, Function<KeySpace, Caller> callerBy, Client sender, Runnable wakeUp) {
      this.loop = loop;
      this.sender = sender;
      this.callerBy = callerBy;
      this.caller = callerBy.apply(tree.get());
      this.wakeUp = wakeUp;
      this.watches = new WatchStream(loop.watches, wakeUp);
      KeySpace newest = tree.get();
      if (!newest.supports(CommandVersion.LEASE)) {
        String why = newest.unsupportedVersionMessage(CommandVersion.LEASE.number);
        fail(EtcdError.UNAVAILABLE_PLAIN.status(why));
        return;
      }
      loop.streams.add(this);
      loop.advance();
      this.auth = loop.currentOrNull.auth();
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
        budget.release(sender, bytes - watches.bytes());
        bytes = watches.bytes();
      }
      if (counted != watches.size()) {
        sender.addRangeWatches(watches.size() - counted);
        counted = watches.size();
      }
    }

    /**
     * Cancels the watches that the current users and roles forbid, and returns whether there were
     * any.
     */
    private boolean cancelForbidden() {
      KeySpace now = loop.currentOrNull;
      if (closed || now.auth() == auth || access.cutOffRefusal(now).isPresent()) {
        return false;
      }
      auth = now.auth();
      int before = watches.size();
      watches.cancelIf(this::refusal);
      settle();
      return watches.size() < before;
    }

    private void create(WatchCreateRequest request) {
      Bytes key = request.key();
      KeyRange keys = new KeyRange(key.isEmpty() ? FIRST_KEY : key, request.rangeEnd());
      List<FilterType> filters = request.filters();
      long from = request.startRevision();
      if (from < 0 && version.isAtLeast37()) {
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
      Optional<String> forbidden = refusal(spec.keys());
      if (forbidden.isPresent()) {
        watches.refuse(forbidden.get());
        return true;
      }
      if (!budget.take(sender, spec.bytes())) {
        watches.refuse(NO_MEMORY);
        return false;
      }
      bytes += spec.bytes();
      watches.create(spec, from);
      return true;
    }

    private Optional<String> refusal(KeyRange keys) {
      KeySpace rights = loop.currentOrNull;
      if (!(caller instanceof Caller.Known)) {
        caller = callerBy.apply(rights); // this member may not have known the token before
      }
      return reads.refusal(caller, rights, Reads.Permission.toRead(keys)).map(Status::toGoString);
    }

    @Override
    public Optional<Message> next() {
      return nextResponse().map(this::message);
    }

    /** Like {@link #next}, but does not convert the response to a message. */
    Optional<WatchResponse> nextResponse() {
      countEvents();
      if (closed) {
        return Optional.empty();
      }
      KeySpace now = loop.currentOrNull;
      Optional<Status> cutOff = access.cutOffRefusal(now);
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
      CompletableFuture.supplyAsync(request::load, threads.pool(Pool.VALUES))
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
                .map(value -> EtcdError.of(value, tree.get()))
                .orElseGet(() -> EtcdError.INTERNAL.status(failure)));
        wakeUp.run();
      }
    }

    private void countEvents() {
      if (uncountedEvents > 0) {
        eventsSent.add(uncountedEvents);
        uncountedEvents = 0;
      }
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

    private Message message(WatchResponse response) {
      return switch (response) {
        case WatchResponse.Created(long id, long revision) -> response(id, revision).created(true);
        case WatchResponse.Refused(long id, long revision, String reason) ->
            response(id, revision).created(true).canceled(true).cancelReason(reason);
        case WatchResponse.Changes changes -> loop.recent.of(changes, header.term(), this::changes);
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

    @Override
    public Optional<Status> end() {
      return end;
    }

    @Override
    public void close() {
      closed = true;
      countEvents();
      loop.streams.remove(this);
      if (loop.streams.isEmpty()) {
        loop.currentOrNull = null;
        loop.watches.release();
      }
      watches.close();
      settle();
    }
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

  /**
   * A cache of encoded watch responses. Many clients receive the same response in succession, so it
   * is encoded once. Large responses are not cached, because they would hold memory until replaced.
   */
  private static final class ResponseCache {
    private static final int SLOTS = 64;

    private record Cached(WatchResponse.Changes response, long term, Message message) {}

    private final Cached[] recent = new Cached[SLOTS];

    private Message of(
        WatchResponse.Changes response, long term, Function<WatchResponse.Changes, Message> make) {
      if (response.changes() instanceof LazyList) {
        return make.apply(response);
      }
      long slot =
          response.id() + response.revision() + response.changes().getFirst().key().hashCode();
      Cached cached = recent[(int) slot & SLOTS - 1];
      if (cached != null && cached.term == term && isSame(cached.response, response)) {
        return cached.message;
      }
      Message message = make.apply(response);
      Message whole =
          message.encodedBytes() <= ResponseBudget.SMALL_BYTES
              ? message.withValuesOrNull(ValueReads.CACHED)
              : null;
      if (whole == null) {
        return message;
      }
      whole.encode();
      recent[(int) slot & SLOTS - 1] = new Cached(response, term, whole);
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
}
