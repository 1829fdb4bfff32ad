package io.conclave.watch;

import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.CountedSupervision;
import io.conclave.watch.WatchRequest.Reply;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that registers and wakes all v1 and v2 watches of this member. It looks at the history
 * of the published tree and registers a {@link WatchCursor} in one step, so that no event is
 * missed. For each new event in the {@link EventLog} it wakes the cursors that the event concerns.
 * It also trims the log, and evicts the cursors that are too far behind.
 *
 * <p>It runs outside the Raft subtree, and nothing waits for it. If it fails, all watches end after
 * their pending events, and it restarts without watchers (divergences 5 and 6).
 *
 * <p>This single actor visits every watch below a removed directory, and shares its threads with
 * large reads, so thousands of either delay all watches.
 */
public final class WatcherHub extends AbstractMatchingBehavior<WatcherHub.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(WatcherHub.class);

  /** A log that holds events is trimmed at least this often, even if no new events arrive. */
  private static final Duration TRIM_INTERVAL = Duration.ofSeconds(1);

  private final TimerScheduler<Command> timers;
  private final Supplier<KeySpace> tree;
  private final Consumer<WatchStats> stats;
  private final EventLog log;
  private final WatcherTable table = new WatcherTable();
  private final ReplayIndex replays = new ReplayIndex();

  private long slow;
  private long evicted;
  private long retainedBytes;

  /** The messages that the hub accepts. */
  public sealed interface Command permits WatchRequest, LogTask {}

  /** The hub's work on the log. */
  enum LogTask implements Command {
    /** Sent by {@link WatchFeed} when the log has new events or a gap. */
    DISPATCH,
    /** Sent by the hub's timer. */
    TRIM
  }

  private WatcherHub(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      Supplier<KeySpace> tree,
      Consumer<WatchStats> stats,
      EventLog log) {
    super(context);
    this.timers = timers;
    this.tree = tree;
    this.stats = stats;
    this.log = log;
    // A failed hub may have lost a notification, and the feed sends no other until this call.
    dispatch();
    publishStats();
  }

  /**
   * Creates the hub's behavior, which restarts on failure.
   *
   * @param tree supplies the published tree; the key space publishes a tree before it appends the
   *     events that produced it
   * @param stats receives the counters whenever they change
   * @param log the same instance that this hub's {@link WatchFeed} is created with
   */
  public static Behavior<Command> create(
      Supplier<KeySpace> tree, Consumer<WatchStats> stats, EventLog log) {
    Behavior<Command> hub =
        Behaviors.withTimers(timers ->
            Behaviors.setup(context -> new WatcherHub(context, timers, tree, stats, log)));
    return CountedSupervision.of(hub, SupervisorStrategy.restart());
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case WatchRequest.Subscribe(var cursor, var replyTo) -> {
        Reply reply = subscribe(cursor);
        publishStats();
        replyTo.tell(reply);
        return this;
      }
      case WatchRequest.Cancel(var cursor) -> table.remove(cursor);
      case LogTask.DISPATCH -> dispatch();
      case LogTask.TRIM -> {
        trim();
        scheduleTrim();
      }
    }
    publishStats();
    return this;
  }

  @Override
  public Behavior<Command> onSignal(Signal signal) {
    if (signal instanceof PostStop || signal instanceof PreRestart) {
      endAll();
      publishStats();
    }
    return this;
  }

  private Reply subscribe(WatchCursor cursor) {
    // The cursor is opened before the tree is read. So an event that is being applied is either in
    // that tree, or its publisher sees the cursor and appends the event to the log.
    cursor.open(log);
    KeySpace now = tree.get();
    WatchQuery query = cursor.query();
    Iterator<KeyEvent> replay = Collections.emptyIterator();
    if (query.waitIndex() != 0) {
      if (now.history().from(query.waitIndex()).isEmpty() || missesEvents(query, now.history())) {
        cursor.close();
        return new Reply.Refused(now.history().cleared(query.waitIndex()));
      }
      replay = replay(query, now.history()).map(LiveEvent::event).iterator();
    }
    boolean startsInFuture = Long.compareUnsigned(query.waitIndex(), now.index()) > 0;
    if (cursor.start(replay, startsInFuture ? query.waitIndex() : now.index() + 1)) {
      table.add(cursor);
    }
    return new Reply.Watching(now.index());
  }

  /** Whether the replay of a watch would reach a bulk delete or a compacted event of its keys. */
  private boolean missesEvents(WatchQuery query, EventHistory history) {
    return Long.compareUnsigned(query.waitIndex(), history.oldestCompleteIndex()) < 0
        && replay(query, history).anyMatch(query::cannotPass);
  }

  private Stream<LiveEvent> replay(WatchQuery query, EventHistory history) {
    return replays
        .candidates(history, query.key(), query.waitIndex())
        .filter(query::matches)
        .limit(query.stream() ? Long.MAX_VALUE : 1);
  }

  private void dispatch() {
    // Trimming comes first, so that a large batch does not evict readers before they are woken.
    if (log.isTrimDue()) {
      trim();
    }
    EventLog.Backlog backlog = log.takeBacklog();
    for (long position = backlog.from(); position < backlog.to(); position++) {
      for (WatchCursor cursor : table.matching(log.at(position))) {
        offer(cursor, position);
      }
    }
    if (backlog.gap()) {
      onGap();
    }
    scheduleTrim();
  }

  private void offer(WatchCursor cursor, long position) {
    if (log.at(position).isOmitted()) {
      table.remove(cursor);
      cursor.end();
      return;
    }
    WatchCursor.Offer result = cursor.offer(position);
    if (result == WatchCursor.Offer.TOO_SLOW) {
      countSlow();
    }
    if (result != WatchCursor.Offer.CONTINUES) {
      table.remove(cursor);
    }
  }

  /** Evicts the cursors beyond the log's byte limit, and discards the events that none needs. */
  private void trim() {
    long limit = log.oldestWithinLimit();
    long needed = log.dispatched();
    for (WatchCursor cursor : log.cursors()) {
      long position = cursor.position();
      if (position < limit) {
        evict(cursor);
      } else {
        needed = Math.min(needed, position);
      }
    }
    log.trimTo(needed);
    retainedBytes = log.retainedBytes();
  }

  private void scheduleTrim() {
    if (log.retainedBytes() > 0 && !timers.isTimerActive(LogTask.TRIM)) {
      timers.startSingleTimer(LogTask.TRIM, TRIM_INTERVAL);
    }
  }

  private void evict(WatchCursor cursor) {
    evicted++;
    if (!cursor.hasEnded()) {
      countSlow();
    }
    table.remove(cursor);
    cursor.close();
  }

  private void countSlow() {
    slow++;
    LOG.debug("ending a watch because its client reads too slowly");
  }

  private void onGap() {
    LOG.atWarn()
        .addKeyValue("watchers", table.size())
        .addKeyValue("index", tree.get().index())
        .log("ending all v1 and v2 watches because events were skipped; clients must watch again");
    endAll();
    // The log's size no longer shows how outdated the history is that a replay keeps in memory.
    for (WatchCursor cursor : log.cursors()) {
      if (cursor.isReplaying()) {
        cursor.close();
      }
    }
  }

  private void endAll() {
    table.clear().forEach(WatchCursor::end);
  }

  private void publishStats() {
    stats.accept(new WatchStats(table.size(), slow, evicted, retainedBytes));
  }
}
