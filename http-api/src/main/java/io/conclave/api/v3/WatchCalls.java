package io.conclave.api.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.api.v3.response.WatchMessages;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.keyspace.Published;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.V3Metrics;
import io.conclave.net.clients.Client;
import io.conclave.net.clients.SharedLimit;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.settings.PlannedHeap;
import io.conclave.watch.range.HandedBackWatches;
import io.conclave.watch.range.RangeWatches;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;

/**
 * The {@code Watch} service. After a change, each event loop finds the affected watches of its own
 * connections and wakes their streams. Each stream is a {@link WatchCall}, which then reads its
 * events from the change history as fast as its client reads.
 */
public final class WatchCalls {
  /** The share of the heap for the index of the history, while watches resume. */
  private static final int INDEX_DIVISOR = 16;

  /** The share of the heap for the watches that were handed back. */
  private static final int HANDED_BACK_DIVISOR = 32;

  private final ChangeIndex index = new ChangeIndex(PlannedHeap.maximum() / INDEX_DIVISOR);
  private final HandedBackWatches handedBack =
      new HandedBackWatches(PlannedHeap.maximum() / HANDED_BACK_DIVISOR);
  private final KeyGateway keys;
  private final Published<KeySpace> tree;
  private final WatchCall.Shared shared;
  private final List<Loop> loops;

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
    this.keys = keys;
    this.shared =
        new WatchCall.Shared(
            access, new Reads(keys, access), keys.threads(), version, budget, new LongAdder());
    this.loops = loops.stream().map(loop -> new Loop(loop, header, progressInterval)).toList();
    tree.onChange(() -> this.loops.forEach(Loop::treeChanged));
  }

  /** Registers the metrics for streams, watches and events. */
  public void registerMetrics(V3Metrics metrics) {
    metrics.watchStreams.read(() -> loops.stream().mapToLong(loop -> loop.streams.size()).sum());
    metrics.watches.read(() -> loops.stream().mapToLong(loop -> loop.watchCount).sum());
    metrics.slowWatches.read(() -> loops.stream().mapToLong(loop -> loop.slowCount).sum());
    metrics.events.read(shared.eventsSent()::sum);
  }

  /**
   * Has each event loop count its watches for the metrics, and apply the changes of rights that
   * arrived while this member was cut off. Must be called every second.
   */
  public void sweep() {
    index.sweep();
    handedBack.sweep(keys.isLogStopped());
    for (Loop loop : loops) {
      if (!loop.streams.isEmpty() || loop.watchCount > 0) {
        loop.thread.execute(loop::cancelForbidden);
        loop.thread.execute(loop::countWatches);
      }
    }
  }

  /** The watches and streams of one event loop. */
  final class Loop {
    final EventLoop thread;
    final RangeWatches watches = new RangeWatches(index, handedBack);
    final WatchMessages messages;
    private final Set<WatchCall> streams = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean woken = new AtomicBoolean();

    /** The tree whose changes the watches read; null while there is no stream. */
    private KeySpace currentOrNull;

    private volatile long watchCount;
    private volatile long slowCount;

    /** The newest revision at the last count. A watch that has not reached it yet is slow. */
    private long countedRevision;

    private Loop(EventLoop thread, ReplyHeader header, Duration progressInterval) {
      this.thread = thread;
      this.messages = new WatchMessages(header);
      thread.scheduleAtFixedRate(
          () -> streams.forEach(stream -> stream.watches().notifyOfProgress()),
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
      for (WatchCall stream : streams) {
        all += stream.watches().size();
        slow += stream.watches().watchesBehind(countedRevision);
      }
      watchCount = all;
      slowCount = slow;
      countedRevision = tree.get().revision();
    }

    void add(WatchCall stream) {
      streams.add(stream);
      advance();
    }

    void remove(WatchCall stream) {
      streams.remove(stream);
      if (streams.isEmpty()) {
        currentOrNull = null;
        watches.release();
      }
    }

    /** Returns the tree whose changes the watches read. Only an open stream may ask for it. */
    KeySpace currentTree() {
      return Objects.requireNonNull(currentOrNull);
    }

    /** Returns the member's newest tree, which may be ahead of {@link #currentTree}. */
    KeySpace newestTree() {
      return tree.get();
    }

    /** Moves to the newest tree, and wakes the streams that its changes affect. */
    void advance() {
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

    private void cancelForbidden() {
      streams.forEach(WatchCall::reauthorize);
    }
  }

  /**
   * Opens a watch stream. Must be called on the event loop of its connection.
   *
   * @param wakeUp run when the {@link StreamedCall} has something to send
   */
  public StreamedCall open(Credentials from, Runnable wakeUp) {
    return open(rights -> shared.access().caller(from, rights), from.sender(), wakeUp);
  }

  /** Opens a watch stream that the lock or election service reads for an identified caller. */
  WatchCall open(Caller caller, Client sender, Runnable wakeUp) {
    return open(rights -> caller, sender, wakeUp);
  }

  private WatchCall open(Function<KeySpace, Caller> callerBy, Client sender, Runnable wakeUp) {
    return loops.stream()
        .filter(loop -> loop.thread.inEventLoop())
        .findFirst()
        .map(loop -> new WatchCall(shared, loop, callerBy, sender, wakeUp))
        .orElseThrow();
  }

  /** Returns a random event loop, on which the server can {@link #open} watches of its own. */
  Executor anyLoop() {
    return loops.get(ThreadLocalRandom.current().nextInt(loops.size())).thread;
  }
}
