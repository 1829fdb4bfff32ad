package io.conclave.api.keys;

import io.conclave.api.auth.AccessControl;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.metrics.Metrics;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.ByteBudget;
import io.conclave.watch.WatchQuery;
import io.conclave.watch.WatchRequest;
import io.conclave.watch.WatchRequest.Reply;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.util.ByteString;

/**
 * Tracks the v1 and v2 watches that the HTTP layer has registered with the watcher hub, and limits
 * their total memory. That memory consists of the events queued for slow readers, each counted once
 * however many queues hold it, and the texts of the events being sent. Each {@link WatchQueue} has
 * its own limit, but many queues could each hold different events. Thread-safe.
 */
public final class OpenWatches {
  /** The keys of all open watches may take {@code bytesMax} divided by this. */
  private static final int KEYS_PART = 2;

  private static final Duration HUB_TIMEOUT = Duration.ofSeconds(5);

  /** Bytes that an event takes in each queue that holds it. A full queue grows by half. */
  private static final int QUEUED_BYTES = 6;

  private static final int PATH_NODE_BYTES = 216;

  private static final int RECENT_TEXTS = 64;

  private static final int KEY_COPIES = 3;
  private static final int USUAL_DEPTH = 8;

  /** Time in which a watch's response must reach its connection, or the watch is removed. */
  private static final Duration ORPHANED_AFTER = Duration.ofSeconds(10);

  private final ActorRef<WatchRequest> hub;
  private final int queueEventsMax;
  private final long bytesMax;
  private final ByteBudget keys;

  /** The open watches, each with the bytes reserved for its key. */
  private final Map<WatchQueue, Integer> open = new ConcurrentHashMap<>();

  /** Reference counts of the queued events, by event index. */
  private final Map<Long, EventRefCount> holders = new ConcurrentHashMap<>();

  /** Cached reference count of the latest event, which most calls need. */
  private volatile EventRefCount newest = new EventRefCount(null, new AtomicInteger());

  /**
   * Reference counts of values, by the index at which each was set. The event that replaced a value
   * also refers to it.
   */
  private final Map<Long, Integer> values = new ConcurrentHashMap<>();

  private final Map<TextKey, Text> texts = new ConcurrentHashMap<>();

  /**
   * Cache of the latest texts, shared by the watches that send the same event at about the same
   * time. The references are weak, because this memory is not counted.
   */
  private final AtomicReferenceArray<WeakReference<Written>> recent =
      new AtomicReferenceArray<>(RECENT_TEXTS);

  private final AtomicLong bytes = new AtomicLong();
  private final LongAdder requested = new LongAdder();
  private final LongAdder evicted = new LongAdder();
  private volatile boolean closed;

  /**
   * @param queueEventsMax maximum number of events queued for one reader
   * @param bytesMax limit on queued keys and values, their queue slots, and the texts being sent.
   *     It is larger than the event history, so that a reader that replays the history is not cut
   *     off. A single larger event passes, but a longer text does not.
   */
  public OpenWatches(ActorRef<WatchRequest> hub, int queueEventsMax, long bytesMax) {
    this.hub = hub;
    this.queueEventsMax = queueEventsMax;
    this.bytesMax = bytesMax;
    this.keys = new ByteBudget(bytesMax / KEYS_PART);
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
     * @param queue the watch's events; the caller must read the queue or remove it
     */
    record Watching(long index, WatchQueue queue) implements Opened {}

    record Refused(V2Error error) implements Opened {}
  }

  /**
   * Registers a watch. The stage always completes with a value.
   *
   * @param allowed whether the reader is still authorized; checked before each event and
   *     periodically
   */
  public CompletionStage<Opened> open(
      WatchQuery query, Writer writer, BooleanSupplier allowed, Scheduler scheduler) {
    requested.increment();
    int keyBytes = bytesOf(query.key());
    if (!keys.reserve(keyBytes)) {
      String cause = "the keys of open watches take too much memory, watch shorter ones or fewer";
      return CompletableFuture.completedFuture(
          new Opened.Refused(V2Error.of(V2Error.Code.RAFT_INTERNAL, cause, 0)));
    }
    WatchQueue queue = new WatchQueue(queueEventsMax, query.stream(), this, writer, allowed);
    add(queue, keyBytes);
    CompletionStage<Reply> reply =
        AskPattern.ask(
            hub,
            replyTo -> new WatchRequest.Subscribe(query, queue, replyTo),
            HUB_TIMEOUT,
            scheduler);
    return reply.handleAsync(
        (hubReply, timeout) ->
            switch (hubReply) {
              // The replayed events may have happened after the reader lost its permission.
              case Reply.Watching ended when !queue.isAllowed() ->
                  refused(queue, AccessControl.REFUSED);
              case Reply.Watching(long index) -> new Opened.Watching(index, queue);
              case Reply.Refused(V2Error error) -> refused(queue, error);
              case Reply.TooMany(int watchersMax) ->
                  refused(
                      queue,
                      V2Error.of(
                          V2Error.Code.RAFT_INTERNAL,
                          "too many watchers, the limit is " + watchersMax,
                          0));
              case null ->
                  refused(queue, V2Error.of(V2Error.Code.RAFT_INTERNAL, "no answer in time", 0));
            },
        Runnable::run);
  }

  /**
   * Estimates the memory for a watch's key. The access check and the hub's tree each hold a copy.
   * Each path component also has a node in that tree, which is counted only beyond the usual depth.
   */
  private static int bytesOf(KeyPath key) {
    return KEY_COPIES * key.length()
        + PATH_NODE_BYTES * Math.max(0, key.components().size() - USUAL_DEPTH);
  }

  private Opened refused(WatchQueue queue, V2Error error) {
    remove(queue);
    return new Opened.Refused(error);
  }

  /**
   * @param keyBytes the bytes that were reserved for the watch's key
   */
  void add(WatchQueue queue, int keyBytes) {
    open.put(queue, keyBytes);
    if (closed) {
      queue.complete();
    }
  }

  /**
   * Cancels a watch whose client will request no more events. The client may still receive the
   * event that is being sent, so that event stays counted.
   */
  public void readerGone(WatchQueue queue) {
    if (!queue.isComplete()) {
      hub.tell(new WatchRequest.Cancel(queue));
    }
    queue.dropWaiting();
  }

  /**
   * Cancels a watch and releases all its memory, because its connection has closed or will never be
   * attached.
   */
  public void remove(WatchQueue queue) {
    Integer keyBytes = open.remove(queue);
    if (keyBytes != null) {
      keys.release(keyBytes);
    }
    if (!queue.isComplete() || queue.isEvicted()) {
      hub.tell(new WatchRequest.Cancel(queue));
    }
    queue.detach();
  }

  /** Accounts for {@code more} events added to a queue, or removed from it if negative. */
  void queued(int more) {
    bytes.addAndGet((long) QUEUED_BYTES * more);
  }

  /** The reference count of an event. Once it has reached zero, it is never incremented again. */
  private record EventRefCount(KeyEvent eventOrNull, AtomicInteger count) {
    boolean isOf(KeyEvent event) {
      return eventOrNull != null && eventOrNull.index() == event.index();
    }

    boolean join() {
      return count.getAndUpdate(before -> before == 0 ? 0 : before + 1) > 0;
    }
  }

  void retain(KeyEvent event) {
    EventRefCount known = newest;
    if (!known.isOf(event) || !known.join()) {
      newest = holders.compute(event.index(), (index, some) -> join(event, some));
    }
  }

  private EventRefCount join(KeyEvent event, EventRefCount someOrNull) {
    if (someOrNull != null && someOrNull.join()) {
      return someOrNull;
    }
    count(event, 1);
    return new EventRefCount(event, new AtomicInteger(1));
  }

  void release(KeyEvent event) {
    EventRefCount known = newest;
    EventRefCount left = known.isOf(event) ? known : holders.get(event.index());
    if (left.count.decrementAndGet() == 0) {
      holders.remove(event.index(), left);
      count(left.eventOrNull, -1);
    }
  }

  private void count(KeyEvent event, int change) {
    bytes.addAndGet((long) change * (HistoryLimits.EVENT_BYTES + event.key().length()));
    countValue(event.node(), change);
    event.prevNode().ifPresent(old -> countValue(old, change));
  }

  /**
   * Counts a value once, however many events refer to it. The modified index identifies the value:
   * a write also gives its index to the directories that it creates, but sets at most one value.
   */
  private void countValue(NodeView node, int change) {
    int size = node.value().length();
    if (size == 0) {
      return;
    }
    Integer now =
        values.merge(
            node.modifiedIndex(),
            change,
            (before, more) -> before + more == 0 ? null : before + more);
    if (now == null) {
      bytes.addAndGet(-size);
    } else if (change > 0 && now == 1) {
      bytes.addAndGet(size);
    }
  }

  /** Identifies the text of one event in one API version. */
  private record TextKey(long index, Writer writer) {}

  private record Written(KeyEvent event, Writer writer, ByteString text, long bytes) {}

  private record Text(ByteString written, long bytes, int readers) {
    Text withReaders(int count) {
      return new Text(written, bytes, count);
    }
  }

  /**
   * Returns the text of an event that is about to be sent, or empty if it exceeds the memory limit.
   * The caller must call {@link #releaseText} afterwards. Concurrent readers share one text, and a
   * long text counts against the limit.
   */
  Optional<ByteString> text(KeyEvent event, Writer writer) {
    Written last = recentOrNull(event, writer);
    if (last != null && last.bytes <= ResponseBudget.SMALL_BYTES) {
      return Optional.of(last.text);
    }
    TextKey sent = new TextKey(event.index(), writer);
    Text measured = texts.get(sent);
    long length =
        last != null ? last.bytes : measured != null ? measured.bytes : writer.bytesMax(event);
    if (length <= ResponseBudget.SMALL_BYTES) {
      return Optional.of(write(event, writer, length));
    }
    if (length > bytesMax) {
      return Optional.empty();
    }
    Text text =
        texts.compute(
            sent,
            (same, known) -> {
              if (known != null) {
                return known.withReaders(known.readers + 1);
              }
              bytes.addAndGet(length);
              return new Text(last != null ? last.text : write(event, writer, length), length, 1);
            });
    return Optional.of(text.written);
  }

  private Written recentOrNull(KeyEvent event, Writer writer) {
    WeakReference<Written> kept = recent.get(slotOf(event));
    Written last = kept == null ? null : kept.get();
    return last != null && last.event == event && last.writer == writer ? last : null;
  }

  private ByteString write(KeyEvent event, Writer writer, long length) {
    ByteString text = writer.write(event, (int) length);
    recent.lazySet(slotOf(event), new WeakReference<>(new Written(event, writer, text, length)));
    return text;
  }

  private static int slotOf(KeyEvent event) {
    return (int) event.index() & RECENT_TEXTS - 1;
  }

  /** Releases a text after its reader has received it or has disconnected. */
  void releaseText(KeyEvent event, Writer writer) {
    TextKey sent = new TextKey(event.index(), writer);
    if (!texts.containsKey(sent)) {
      return; // A short text. Calling compute could block while another thread writes a long one.
    }
    texts.computeIfPresent(
        sent,
        (same, text) -> {
          if (text.readers > 1) {
            return text.withReaders(text.readers - 1);
          }
          bytes.addAndGet(-text.bytes);
          return null;
        });
  }

  private boolean isAbove(long limit) {
    return bytes.get() > limit && holders.size() > 1;
  }

  /**
   * Evicts the watches that are furthest behind, if all watches together exceed the memory limit.
   */
  void evictSlowest() {
    if (!isAbove(bytesMax)) {
      return;
    }
    List<Behind> slowestFirst =
        open.keySet().stream()
            .flatMap(queue -> Behind.of(queue).stream())
            .sorted(Comparator.comparingLong(Behind::oldest))
            .toList();
    for (Behind slowest : slowestFirst) {
      evict(slowest.queue());
      // Free extra memory, so that the next event does not cause another scan.
      if (!isAbove(bytesMax - bytesMax / 8)) {
        return;
      }
    }
  }

  /** Evicts a watch: ends it at once and discards its queued events. */
  void evict(WatchQueue queue) {
    evicted.increment();
    queue.evict();
    remove(queue);
  }

  /**
   * A watch with undelivered events, and a copy of the oldest one's index, which may change at any
   * time.
   */
  private record Behind(long oldest, WatchQueue queue) {
    static Optional<Behind> of(WatchQueue queue) {
      OptionalLong oldest = queue.oldest();
      return oldest.isEmpty()
          ? Optional.empty()
          : Optional.of(new Behind(oldest.getAsLong(), queue));
    }
  }

  /**
   * Ends the watches whose reader is no longer authorized, and removes those whose connection
   * closed before it got their response. Called periodically.
   */
  public void sweep() {
    for (WatchQueue queue : open.keySet()) {
      if (!queue.isComplete() && !queue.isAllowed()) {
        queue.complete();
        hub.tell(new WatchRequest.Cancel(queue));
      }
    }
    long before = System.nanoTime() - ORPHANED_AFTER.toNanos();
    open.keySet().stream().filter(queue -> queue.isOrphanedSince(before)).forEach(this::remove);
  }

  /** Ends all current and future watches after their queued events. */
  public void close() {
    closed = true;
    open.keySet().forEach(WatchQueue::complete);
  }

  /** Registers the metrics for watch requests, queued bytes and evicted watches. */
  public void showIn(Metrics metrics) {
    metrics.watchRequests.read(requested::sum);
    metrics.watchWaitingBytes.read(bytes::get);
    metrics.watchesGivenUp.read(evicted::sum);
  }
}
