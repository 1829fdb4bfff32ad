package io.conclave.watch;

import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.state.KeySpace;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that serves all v2 watches of this member. It scans the history of the published tree
 * and registers a watcher in one step, so that no event is missed, and forwards applied events to
 * the bounded queues of the registered watchers.
 *
 * <p>It runs outside the Raft subtree, and nothing waits for it. After a failure it restarts
 * without watchers, whose response bodies are ended properly. However a watch ends, its queued
 * events are still delivered before the body ends (divergences 5 and 6).
 *
 * <p>This single actor visits every watch below a removed directory, and shares its threads with
 * large reads, so thousands of either delay all watches.
 */
public final class WatcherHub extends AbstractMatchingBehavior<WatcherHub.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(WatcherHub.class);

  private final WatchSettings settings;
  private final Supplier<KeySpace> tree;
  private final Consumer<WatchStats> stats;
  private final WatchBacklog backlog;
  private final WatcherTable table = new WatcherTable();
  private final Map<WatchSink, Watcher> bySink = new IdentityHashMap<>();

  /** Index up to which events have been forwarded, or predate every watcher. */
  private long forwardedIndex;

  private long slow;
  private long refused;

  /** The messages that the hub accepts. */
  public sealed interface Command permits WatchRequest, Publish, Missed {}

  /** The events of a newly published tree, oldest first. Only {@link WatchFeed} sends this. */
  record Publish(List<LiveEvent> events, long bytes) implements Command {}

  /** Notifies the hub that the events after this point were dropped. */
  enum Missed implements Command {
    EVENTS
  }

  private WatcherHub(
      ActorContext<Command> context,
      WatchSettings settings,
      Supplier<KeySpace> tree,
      Consumer<WatchStats> stats,
      WatchBacklog backlog) {
    super(context);
    this.settings = settings;
    this.tree = tree;
    this.stats = stats;
    this.backlog = backlog;
    this.forwardedIndex = tree.get().index();
    backlog.watched(false);
    publishStats();
  }

  /**
   * Creates the hub's behavior, which restarts on failure.
   *
   * @param tree supplies the published tree; the key space publishes a tree before it sends the
   *     events that produced it
   * @param stats receives the counters whenever they change
   * @param backlog the same instance that this hub's {@link WatchFeed} is created with
   */
  public static Behavior<Command> create(
      WatchSettings settings,
      Supplier<KeySpace> tree,
      Consumer<WatchStats> stats,
      WatchBacklog backlog) {
    Behavior<Command> hub =
        Behaviors.setup(context -> new WatcherHub(context, settings, tree, stats, backlog));
    return Behaviors.supervise(hub).onFailure(SupervisorStrategy.restart());
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case WatchRequest.Subscribe subscribe -> {
        backlog.watched(true);
        onSubscribe(subscribe);
      }
      case WatchRequest.Cancel(WatchSink sink) -> forget(sink);
      case Publish(List<LiveEvent> events, long bytes) -> {
        backlog.release(events.size(), bytes);
        onPublish(events);
      }
      case Missed.EVENTS -> onMissed();
    }
    backlog.watched(table.size() > 0);
    return this;
  }

  @Override
  public Behavior<Command> onSignal(Signal signal) {
    if (signal instanceof PostStop || signal instanceof PreRestart) {
      endAll();
    }
    return this;
  }

  private void onSubscribe(WatchRequest.Subscribe subscribe) {
    KeySpace now = tree.get();
    WatchQuery query = subscribe.query();
    if (bySink.size() >= settings.watchersMax()) {
      refused++;
      publishStats();
      subscribe.replyTo().tell(new WatchRequest.Reply.TooMany(settings.watchersMax()));
      return;
    }
    if (query.waitIndex() == 0) {
      register(query, subscribe.sink(), now.index() + 1);
    } else {
      Optional<Stream<LiveEvent>> since = now.history().from(query.waitIndex());
      if (since.isEmpty()) {
        V2Error cleared = now.history().cleared(query.waitIndex());
        subscribe.replyTo().tell(new WatchRequest.Reply.Refused(cleared));
        return;
      }
      List<KeyEvent> past =
          since
              .get()
              .filter(live -> live.concerns(query.key(), query.recursive(), query.hidden()))
              .limit(query.stream() ? Long.MAX_VALUE : 1)
              .map(LiveEvent::event)
              .toList();
      startFromPast(query, subscribe.sink(), past, now.index());
    }
    subscribe.replyTo().tell(new WatchRequest.Reply.Watching(now.index()));
  }

  private void startFromPast(WatchQuery query, WatchSink sink, List<KeyEvent> past, long index) {
    if (!past.isEmpty()) {
      sink.past(past);
    }
    if (!past.isEmpty() && !query.stream()) {
      sink.complete();
      return;
    }
    boolean ahead = Long.compareUnsigned(query.waitIndex(), index) > 0;
    register(query, sink, ahead ? query.waitIndex() : index + 1);
  }

  private void register(WatchQuery query, WatchSink sink, long first) {
    Watcher watcher = new Watcher(query, sink, first);
    Watcher before = bySink.put(sink, watcher);
    if (before != null) {
      table.remove(before);
    }
    table.add(watcher);
    publishStats();
  }

  private void onPublish(List<LiveEvent> events) {
    int registered = table.size();
    for (LiveEvent live : events) {
      // After a restart of the Raft subtree the same entries are applied once more.
      if (Long.compareUnsigned(live.event().index(), forwardedIndex) > 0) {
        forwardedIndex = live.event().index();
        forward(live);
      }
    }
    if (table.size() != registered) {
      publishStats();
    }
  }

  private void forward(LiveEvent live) {
    List<Watcher> watchers = table.matching(live);
    if (watchers.isEmpty()) {
      return;
    }
    for (Watcher watcher : watchers) {
      boolean taken = watcher.sink().offer(live.event());
      if (!taken) {
        slow++;
        LOG.atDebug().addKeyValue("index", live.event().index()).log("watcher fell behind");
      }
      if (!taken || !watcher.query().stream()) {
        remove(watcher);
        watcher.sink().complete();
      }
    }
  }

  private void onMissed() {
    backlog.reset();
    forwardedIndex = tree.get().index();
    LOG.atWarn()
        .addKeyValue("watchers", table.size())
        .addKeyValue("index", forwardedIndex)
        .log("watcher hub fell behind, all watches end");
    endAll();
  }

  private void endAll() {
    bySink.clear();
    table.clear().forEach(watcher -> watcher.sink().complete());
    publishStats();
  }

  private void forget(WatchSink sink) {
    Watcher watcher = bySink.get(sink);
    if (watcher != null) {
      remove(watcher);
      publishStats();
    }
  }

  private void remove(Watcher watcher) {
    bySink.remove(watcher.sink());
    table.remove(watcher);
  }

  private void publishStats() {
    stats.accept(new WatchStats(table.size(), slow, refused));
  }
}
