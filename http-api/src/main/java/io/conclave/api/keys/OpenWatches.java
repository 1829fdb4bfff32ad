package io.conclave.api.keys;

import io.conclave.api.auth.AccessControl;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.metrics.Metrics;
import io.conclave.net.access.HttpAccess;
import io.conclave.net.clients.Client;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.clients.ClientTable;
import io.conclave.net.clients.Limit;
import io.conclave.net.clients.SharedLimit;
import io.conclave.reading.ReadThreads;
import io.conclave.watch.WatchCursor;
import io.conclave.watch.WatchQuery;
import io.conclave.watch.WatchRequest;
import io.conclave.watch.WatchRequest.Reply;
import io.conclave.watch.WatchStats;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.util.ByteString;

/**
 * Opens the v1 and v2 watches of the HTTP layer, and tracks them until they are closed. It limits
 * their number and the memory of their keys, and ends watches whose client has lost its permission.
 * Thread-safe.
 */
public final class OpenWatches {
  /** The keys of all open watches may take {@code bytesMax} divided by this. */
  private static final int KEYS_PART = 2;

  private static final Duration HUB_TIMEOUT = Duration.ofSeconds(5);

  private static final int PATH_NODE_BYTES = 216;

  private static final int KEY_COPIES = 3;
  private static final int USUAL_DEPTH = 8;

  /** Time in which a watch's response must reach its connection, or the watch is removed. */
  private static final Duration ORPHANED_AFTER = Duration.ofSeconds(10);

  private final ReadThreads threads;
  private final ActorRef<WatchRequest> hub;
  private final Supplier<WatchStats> hubStats;
  private final int pendingEventsMax;
  private final SharedLimit watchers;
  private final SharedLimit keys;
  private final EventTexts texts;

  /** The open watches, each with what it holds of the limits. */
  private final Map<OpenWatch, Holding> open = new ConcurrentHashMap<>();

  private final LongAdder requested = new LongAdder();
  private final LongAdder evicted = new LongAdder();
  private volatile boolean closed;

  private record Holding(Client client, int keyBytes) {}

  /**
   * @param hubStats supplies the counters that the hub publishes
   * @param pendingEventsMax maximum number of new events that may wait for one reader
   * @param bytesMax limit on the long texts that are being sent
   */
  public OpenWatches(
      ActorRef<WatchRequest> hub,
      Supplier<WatchStats> hubStats,
      ClientTable clients,
      int watchersMax,
      int pendingEventsMax,
      long bytesMax,
      ReadThreads threads) {
    this.threads = threads;
    this.hub = hub;
    this.hubStats = hubStats;
    this.pendingEventsMax = pendingEventsMax;
    this.keys = clients.newLimit(Limit.WATCHER_BYTES, bytesMax / KEYS_PART);
    this.watchers = clients.newLimit(Limit.WATCHERS, watchersMax);
    this.texts = new EventTexts(bytesMax);
  }

  /**
   * Serializes events for one API version. All watches of that version use the same instance, so
   * that they share texts.
   */
  public interface Writer {
    /** Returns an upper bound on the length of the text of {@code event}, in bytes. */
    long bytesMax(KeyEvent event);

    /**
     * @param bytesMax the bound that {@link #bytesMax} returned for this event
     */
    ByteString write(KeyEvent event, int bytesMax);
  }

  /** The result of opening a watch. */
  public sealed interface Opened {
    /**
     * @param index the store index at the start of the watch
     * @param watch the watch, which the caller must attach to a connection or close
     */
    record Watching(long index, OpenWatch watch) implements Opened {}

    record Refused(V2Error error) implements Opened {}
  }

  /**
   * Registers a watch. The stage always completes with a value.
   *
   * @param allowed whether the reader is still authorized; checked before each event and
   *     periodically
   */
  public CompletionStage<Opened> open(
      ClientRequest request,
      WatchQuery query,
      Writer writer,
      BooleanSupplier allowed,
      Scheduler scheduler) {
    requested.increment();
    request.markWaiting();
    var holding = new Holding(request.sender(), bytesOf(query.key()));
    Optional<String> refusal = reserve(holding);
    if (refusal.isPresent()) {
      request.note(HttpAccess::markOverloaded);
      return CompletableFuture.completedFuture(
          new Opened.Refused(V2Error.of(V2Error.Code.RAFT_INTERNAL, refusal.get(), 0)));
    }
    WatchCursor cursor = new WatchCursor(query, pendingEventsMax, allowed);
    OpenWatch watch = new OpenWatch(cursor, writer, texts, this, threads);
    open.put(watch, holding);
    if (closed) {
      cursor.end();
    }
    CompletionStage<Reply> reply =
        AskPattern.ask(
            hub, replyTo -> new WatchRequest.Subscribe(cursor, replyTo), HUB_TIMEOUT, scheduler);
    return reply.handleAsync(
        (hubReply, timeout) ->
            switch (hubReply) {
              // The replayed events may have happened after the reader lost its permission.
              case Reply.Watching watching when !cursor.isAllowed() ->
                  refused(watch, AccessControl.REFUSED);
              case Reply.Watching(long index) -> new Opened.Watching(index, watch);
              case Reply.Refused(V2Error error) -> refused(watch, error);
              case null ->
                  refused(watch, V2Error.of(V2Error.Code.RAFT_INTERNAL, "no answer in time", 0));
            },
        Runnable::run);
  }

  /** Takes a watch's part of both limits, or returns why it is refused. */
  private Optional<String> reserve(Holding holding) {
    if (!watchers.take(holding.client, 1)) {
      return Optional.of("too many watchers, the limit is " + watchers.max());
    }
    if (!keys.take(holding.client, holding.keyBytes)) {
      watchers.release(holding.client, 1);
      return Optional.of(
          "the keys of open watches take too much memory, watch shorter ones or fewer");
    }
    return Optional.empty();
  }

  /**
   * Estimates the memory for a watch's key. The access check and the hub's tree each hold a copy.
   * Each path component also has a node in that tree, which is counted only beyond the usual depth.
   */
  private static int bytesOf(KeyPath key) {
    return KEY_COPIES * key.length()
        + PATH_NODE_BYTES * Math.max(0, key.components().size() - USUAL_DEPTH);
  }

  private static Opened refused(OpenWatch watch, V2Error error) {
    watch.close();
    return new Opened.Refused(error);
  }

  /** Ends a watch after its pending events, and removes it from the hub. */
  void unsubscribe(WatchCursor cursor) {
    if (!cursor.hasEnded()) {
      cursor.end();
      hub.tell(new WatchRequest.Cancel(cursor));
    }
  }

  /** Forgets a closed watch and releases the memory of its key. */
  void remove(OpenWatch watch) {
    Holding holding = open.remove(watch);
    if (holding != null) {
      keys.release(holding.client, holding.keyBytes);
      watchers.release(holding.client, 1);
    }
  }

  void countEviction() {
    evicted.increment();
  }

  /**
   * Ends the watches whose reader is no longer authorized, and closes those whose connection closed
   * before it got their response. Called periodically.
   */
  public void sweep() {
    long before = System.nanoTime() - ORPHANED_AFTER.toNanos();
    for (OpenWatch watch : open.keySet()) {
      if (watch.isOrphanedSince(before)) {
        watch.close();
      } else if (!watch.cursor().hasEnded() && !watch.cursor().isAllowed()) {
        unsubscribe(watch.cursor());
      }
    }
  }

  /** Ends all current and future watches after their pending events. */
  public void close() {
    closed = true;
    open.keySet().forEach(watch -> watch.cursor().end());
  }

  /** Registers the metrics for watch requests, waiting bytes and evicted watches. */
  public void showIn(Metrics metrics) {
    metrics.watchRequests.read(requested::sum);
    metrics.watchWaitingBytes.read(() -> hubStats.get().retainedBytes() + texts.bytes());
    metrics.watchesGivenUp.read(() -> hubStats.get().evicted() + evicted.sum());
  }
}
