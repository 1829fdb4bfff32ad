package io.conclave.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.Published;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.Stamp;
import io.conclave.watch.WatchRequest.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.PostStop;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class WatcherHubTest {
  private static final int HISTORY_MAX = 10;
  private static final int BACKLOG_MAX = 4;
  private static final int PENDING_MAX = 5;
  private static final int LOG_BYTES_MAX = 10_000;

  /** More small events than fit into the log. */
  private static final int MANY = 100;

  private final Published<KeySpace> tree = new Published<>(KeySpace.initial(HISTORY_MAX));
  private final Published<WatchStats> stats = new Published<>(WatchStats.NONE);
  private final EventLog log = new EventLog(BACKLOG_MAX, LOG_BYTES_MAX);
  private final BehaviorTestKit<WatcherHub.Command> hub =
      BehaviorTestKit.create(WatcherHub.create(tree::get, stats::set, log));
  private final WatchFeed feed = new WatchFeed(hub.getRef(), log);
  private boolean allowed = true;

  @Test
  void aLongPollEndsWithItsFirstEvent() {

    WatchReader reader = subscribe("/a", false, false, 0);
    assertEquals(new Reply.Watching(0), reader.reply);
    set("/b");
    set("/a");
    set("/a");
    assertEquals(List.of("set /a"), reader.received());
    assertTrue(reader.cursor.isFinished());
    assertEquals(0, stats.get().watchers());
  }

  @Test
  void withoutWatchesTheHubHasNothingToDo() {
    applyBehindTheHub(command("/a"));
    assertFalse(hub.selfInbox().hasMessages());
    subscribe("/a", false, false, 0);
    applyBehindTheHub(command("/a"));
    assertTrue(hub.selfInbox().hasMessages());
  }

  @Test
  void aStreamGoesOn() {
    WatchReader reader = subscribe("/", true, true, 0);
    set("/a");
    set("/_hidden/b");
    set("/b/c");
    assertEquals(List.of("set /a", "set /b/c"), reader.received());
    assertFalse(reader.cursor.isFinished());
    assertEquals(1, stats.get().watchers());
  }

  @Test
  void replayedEventsDoNotCountAsPending() {
    set("/a", HISTORY_MAX);
    WatchReader reader = subscribe("/", true, true, 1);
    set("/a", PENDING_MAX);
    assertEquals(range(1, HISTORY_MAX + PENDING_MAX), reader.indexes());
    assertFalse(reader.cursor.isFinished());
  }

  @Test
  void aStreamOnTheRemovedNodeItselfHearsOfItOnce() {
    WatchReader reader = subscribe("/a", true, true, 0);
    set("/a/b");
    apply(new Command.Delete(KeyPath.of("/a"), true, true));
    assertEquals(List.of("set /a/b", "delete /a"), reader.received());
  }

  @Test
  void theRemovalOfADirectoryConcernsOnlyWhatExistedBelowIt() {
    set("/a/b");
    WatchReader present = subscribe("/a/b", false, false, 0);
    WatchReader absent = subscribe("/a/c", false, false, 0);
    apply(new Command.Delete(KeyPath.of("/a"), true, true));
    assertEquals(List.of("delete /a"), present.received());
    assertEquals(List.of(), absent.received());
  }

  @Test
  void aPastIndexIsServedFromTheHistoryAndNeverCounted() {
    set("/a");
    set("/b");

    WatchReader reader = subscribe("/", true, false, 1);
    assertEquals(new Reply.Watching(2), reader.reply);
    assertEquals(List.of(1L), reader.indexes());
    assertTrue(reader.cursor.isFinished());
    assertEquals(WatchStats.NONE, stats.get());
  }

  @Test
  void aStreamFromThePastGetsAllOfItAndThenLiveEventsOnce() {
    set("/a");
    set("/x");
    set("/a");
    WatchReader reader = subscribe("/a", false, true, 1);
    set("/a");
    assertEquals(List.of(1L, 3L, 4L), reader.indexes());
  }

  @Test
  void aFutureIndexLetsEarlierEventsPass() {
    WatchReader reader = subscribe("/a", false, true, 3);
    set("/a");
    set("/a");
    set("/a");
    assertEquals(List.of(3L), reader.indexes());
  }

  @Test
  void anIndexBeyondTheSignedRangeIsTheFuture() {
    set("/a");

    WatchReader reader = subscribe("/a", false, false, -1);
    assertEquals(new Reply.Watching(1), reader.reply);
    set("/a");
    assertEquals(List.of(), reader.received());
    assertEquals(1, stats.get().watchers());
  }

  @Test
  void anIndexThatTheHistoryHasForgottenIsRefused() {
    for (int i = 0; i < HISTORY_MAX + 5; i++) {
      set("/a");
    }
    V2Error error =
        V2Error.of(
            V2Error.Code.EVENT_INDEX_CLEARED, "the requested history has been cleared [6/5]", 15);
    WatchReader reader = subscribe("/a", false, false, 5);
    assertEquals(new Reply.Refused(error), reader.reply);
    assertFalse(log.hasCursors());
    assertEquals(0, stats.get().watchers());
  }

  @Test
  void aSlowReaderGetsItsPendingEventsAndAProperEnd() {
    WatchReader slow = subscribe("/", true, true, 0);
    WatchReader quick = subscribe("/", true, true, 0);
    for (int i = 1; i <= PENDING_MAX + 2; i++) {
      set("/a");
      assertEquals(range(1, i), quick.indexes());
    }
    hub.run(WatcherHub.LogTask.TRIM);
    assertFalse(slow.cursor.isFinished());
    assertEquals(range(1, PENDING_MAX), slow.indexes());
    assertTrue(slow.cursor.isFinished());
    hub.run(WatcherHub.LogTask.TRIM);
    assertEquals(new WatchStats(1, 1, 0, 0), stats.get());
  }

  @Test
  void anIdleWatchOutlivesAnyNumberOfOtherEventsAndRetainsNone() {
    WatchReader idle = subscribe("/a", false, true, 0);
    set("/a");
    assertEquals(List.of(1L), idle.indexes());
    set("/other", MANY);
    hub.run(WatcherHub.LogTask.TRIM);
    assertEquals(new WatchStats(1, 0, 0, 0), stats.get());
    set("/a");
    assertEquals(List.of(1L, MANY + 2L), idle.indexes());
  }

  @Test
  void aReaderSkipsTheEventsOfOtherKeys() {
    WatchReader reader = subscribe("/a", false, true, 0);
    for (int i = 0; i < 4; i++) {
      set("/other", 2);
      set("/a");
    }
    set("/other");
    assertEquals(List.of(3L, 6L, 9L, 12L), reader.indexes());
  }

  @Test
  void stalledReadersAreEvictedWhenTheLogPassesThem() {
    set("/a");
    List<WatchReader> stalled =
        List.of(
            subscribe("/a", false, true, 1),
            subscribe("/b", false, true, 0),
            subscribe("/b", false, false, 0));
    set("/b");
    for (int i = 0; i < MANY; i++) {
      set("/other");
      assertTrue(log.retainedBytes() < 2 * LOG_BYTES_MAX);
    }
    for (WatchReader reader : stalled) {
      assertTrue(reader.cursor.isFinished());
      assertEquals(List.of(), reader.indexes());
    }
    assertEquals(new WatchStats(0, 2, 3, 0), stats.get());
    assertFalse(log.hasCursors());
  }

  @Test
  void anEventThatIsLargerThanTheLogIsDelivered() {
    WatchReader reader = subscribe("/a", false, true, 0);
    Bytes value = Bytes.adopt(new byte[2 * LOG_BYTES_MAX]);
    apply(new Command.Set(KeyPath.of("/a"), value, false, Ttl.PERMANENT, false));
    set("/other");
    hub.run(WatcherHub.LogTask.TRIM);
    assertEquals(List.of(1L), reader.indexes());
  }

  @Test
  void theReaderIsWokenOnceAfterItFoundNothingAndAtTheEnd() {
    WatchReader reader = subscribe("/a", false, true, 0);
    AtomicInteger woken = new AtomicInteger();
    reader.cursor.attach(woken::incrementAndGet);
    assertEquals(List.of(), reader.indexes());
    set("/other");
    assertEquals(0, woken.get());
    set("/a", 2);
    assertEquals(1, woken.get());
    assertEquals(List.of(2L, 3L), reader.indexes());
    set("/a");
    assertEquals(2, woken.get());
    reader.cursor.end();
    assertEquals(3, woken.get());
  }

  @Test
  void aReaderGetsNoEventFromAfterItLostItsPermission() {
    WatchReader reader = subscribe("/a", false, true, 0);
    set("/a");
    allowed = false;
    set("/a");
    assertEquals(List.of(1L), reader.indexes());
    assertTrue(reader.cursor.isFinished());
    assertEquals(0, stats.get().watchers());
  }

  @Test
  void aWatchOfV1GetsTheCurrentValueOrTheRemovalThatACompactionHasPassed() {
    apply(new Command.RaiseVersion(CommandVersion.COMPACTED_EVENTS.number));
    set("/kept", 3);
    set("/gone");
    apply(new Command.Delete(KeyPath.of("/gone"), false, false));
    apply(new Command.Compact(5));
    assertEquals(List.of(3L), subscribe(WatchQuery.ofV1(KeyPath.of("/kept"), 1)).indexes());
    assertEquals(List.of(5L), subscribe(WatchQuery.ofV1(KeyPath.of("/gone"), 1)).indexes());
    assertInstanceOf(Reply.Refused.class, subscribe("/kept", false, false, 3).reply);
  }

  @Test
  void aClientsCompactionRefusesOnlyTheWatchesThatWouldReplayAnOldValue() {
    apply(new Command.RaiseVersion(CommandVersion.COMPACTED_EVENTS.number));
    set("/quiet");
    WatchReader running = subscribe("/", true, true, 0);
    set("/d/_busy", 2);
    set("/d/new");
    set("/d/new");
    apply(new Command.AutoCompact(3));
    assertEquals(List.of(2L), subscribe("/d/_busy", false, false, 2).indexes());

    apply(new Command.Compact(2));
    assertInstanceOf(Reply.Refused.class, subscribe("/d/_busy", false, false, 2).reply);
    assertInstanceOf(Reply.Refused.class, subscribe("/d/_busy", false, false, 3).reply);
    assertEquals(new Reply.Watching(5), subscribe("/d/_busy", false, false, 4).reply);
    assertEquals(List.of(1L, 4L, 5L), subscribe("/", true, true, 1).indexes());

    apply(new Command.Compact(5));
    assertInstanceOf(Reply.Refused.class, subscribe("/", true, true, 1).reply);
    assertEquals(List.of(1L), subscribe("/", true, false, 1).indexes());
    WatchReader quiet = subscribe("/quiet", false, false, 2);
    set("/quiet");
    assertEquals(List.of(6L), quiet.indexes());
    assertEquals(List.of(4L, 5L, 6L), running.indexes());
  }

  @Test
  @Tag("gate")
  void aBulkDeleteEndsOnlyTheWatchesOfItsKeys() {
    KeySpaceBatch batch = tree.get().batch();
    batch.apply(new Command.RaiseVersion(CommandVersion.LARGE_DELETE.number), Stamp.ZERO);
    for (int i = 0; i < 4_000; i++) {
      batch.apply(command("/many/" + i + "x".repeat(10_000)), Stamp.ZERO);
    }
    tree.set(batch.seal());
    long last = tree.get().index();
    WatchReader related = subscribe("/many", true, true, 0);
    WatchReader unrelated = subscribe("/a", true, true, 0);
    apply(
        new Command.Operate(
            new KeyOperation.DeleteRange(KeyRange.withPrefix(Bytes.utf8("/many/")), false)));
    set("/a");

    assertTrue(related.cursor.isFinished());
    assertEquals(List.of("set /a"), unrelated.received());
    assertEquals(List.of("set /a"), subscribe("/a", true, true, last).received());
    assertEquals(List.of(last), subscribe("/many", true, false, last).indexes());
    assertInstanceOf(Reply.Refused.class, subscribe("/many", true, false, last + 1).reply);
    assertInstanceOf(Reply.Refused.class, subscribe("/many", true, true, last).reply);
  }

  @Test
  void aGapEndsAllWatchesAndDiscardsUnfinishedReplays() {
    set("/a");
    WatchReader replaying = subscribe("/a", false, true, 1);
    WatchReader live = subscribe("/a", false, true, 0);
    set("/a");
    feed.breakOff();
    set("/a");
    assertEquals(List.of(), replaying.indexes());
    assertEquals(List.of(2L), live.indexes());
    assertTrue(replaying.cursor.isFinished() && live.cursor.isFinished());
  }

  @Test
  void aBatchAboveTheBacklogLimitPassesIfTheHubIsIdle() {
    WatchReader reader = subscribe("/a", false, true, 0);
    List<LiveEvent> batch = new ArrayList<>();
    for (int i = 0; i < 3000; i++) {
      KeySpace.Result result = tree.get().apply(command(i % 1000 == 0 ? "/a" : "/b"), Stamp.ZERO);
      tree.set(result.after());
      batch.addAll(result.events());
    }
    feed.publish(batch);
    runHub();
    assertEquals(List.of(1L, 1001L, 2001L), reader.indexes());
    assertFalse(reader.cursor.isFinished());
  }

  @Test
  void aReaderWhoHasGoneIsForgotten() {
    WatchReader reader = subscribe("/a", false, true, 0);
    hub.run(new WatchRequest.Cancel(reader.cursor));
    hub.run(new WatchRequest.Cancel(reader.cursor));
    set("/a");
    assertEquals(List.of(), reader.received());
    assertEquals(0, stats.get().watchers());
  }

  @Test
  void aBacklogAboveItsLimitEndsAllWatchesAndNewOnesGoOn() {
    WatchReader before = subscribe("/a", false, true, 0);
    for (int i = 0; i < 2 * BACKLOG_MAX; i++) {
      applyBehindTheHub(command("/a"));
    }
    assertEquals(BACKLOG_MAX, log.backlogEvents());
    runHub();
    assertEquals(List.of(1L, 2L, 3L, 4L), before.indexes());
    assertTrue(before.cursor.isFinished());
    assertEquals(WatchStats.NONE, stats.get());
    assertEquals(0, log.backlogEvents());

    WatchReader after = subscribe("/a", false, true, 5);
    assertEquals(new Reply.Watching(8), after.reply);
    set("/a");
    assertEquals(List.of(5L, 6L, 7L, 8L, 9L), after.indexes());
  }

  /** What a removal took away may be more than the whole backlog. */
  @Test
  void theRemovalOfALargeDirectoryEndsNoWatch() {
    Bytes value = Bytes.adopt(new byte[8 << 20]);
    for (int i = 0; i < 5; i++) {
      apply(new Command.Set(KeyPath.of("/a/" + i), value, false, Ttl.PERMANENT, false));
    }
    WatchReader reader = subscribe("/", true, true, 0);
    applyBehindTheHub(command("/b"));
    applyBehindTheHub(new Command.Delete(KeyPath.of("/a"), true, true));
    applyBehindTheHub(command("/b"));
    runHub();
    assertEquals(List.of("set /b", "delete /a", "set /b"), reader.received());
    assertFalse(reader.cursor.isFinished());
  }

  @Test
  void aWatchThatBeginsWhileEventsAreUnderWayHearsNoneOfThem() {
    applyBehindTheHub(command("/a"));

    WatchReader reader = subscribe("/a", false, true, 0);
    assertEquals(new Reply.Watching(1), reader.reply);
    runHub();
    set("/a");
    assertEquals(List.of(2L), reader.indexes());
  }

  @Test
  void eventsThatAreAppliedOnceMoreAreNotToldTwice() {
    WatchReader reader = subscribe("/a", false, true, 0);
    KeySpace beforeRestart = tree.get();
    set("/a");
    List<LiveEvent> again = beforeRestart.apply(command("/a"), Stamp.ZERO).events();
    feed.publish(again);
    runHub();
    assertEquals(List.of(1L), reader.indexes());
  }

  @Test
  void aHubThatFailsEndsItsWatchesAndServesTheNext() {
    WatchReader cut = subscribe("/a", false, true, 0);
    set("/a");
    applyBehindTheHub(command("/a"));
    hub.selfInbox().getAllReceived(); // the failure loses the feed's notification
    hub.run(new WatchRequest.Cancel(null));
    hub.run(WatcherHub.LogTask.TRIM);
    assertEquals(List.of(1L), cut.indexes());
    assertTrue(cut.cursor.isFinished());
    WatchReader next = subscribe("/a", false, true, 0);
    set("/a");
    assertEquals(List.of("set /a"), next.received());
  }

  @Test
  void allWatchesEndProperlyWhenTheHubStops() {
    List<WatchReader> readers =
        List.of(subscribe("/a", false, true, 0), subscribe("/a", false, false, 0));
    hub.signal(PostStop.instance());
    assertTrue(readers.stream().allMatch(reader -> reader.cursor.isFinished()));
    assertEquals(0, stats.get().watchers());
  }

  private WatchReader subscribe(String key, boolean recursive, boolean stream, long waitIndex) {
    return subscribe(new WatchQuery(KeyPath.of(key), recursive, false, stream, waitIndex));
  }

  private WatchReader subscribe(WatchQuery query) {
    TestInbox<Reply> inbox = TestInbox.create();
    WatchCursor cursor = new WatchCursor(query, PENDING_MAX, () -> allowed);
    hub.run(new WatchRequest.Subscribe(cursor, inbox.getRef()));
    return new WatchReader(cursor, inbox.receiveMessage());
  }

  private static List<Long> range(long first, long last) {
    return LongStream.rangeClosed(first, last).boxed().toList();
  }

  private void set(String key, int times) {
    for (int i = 0; i < times; i++) {
      set(key);
    }
  }

  private void set(String key) {
    apply(command(key));
  }

  private void apply(Command command) {
    applyBehindTheHub(command);
    runHub();
  }

  private void applyBehindTheHub(Command command) {
    KeySpace.Result result = tree.get().apply(command, Stamp.ZERO);
    tree.set(result.after());
    feed.publish(result.events());
  }

  private void runHub() {
    while (hub.selfInbox().hasMessages()) {
      hub.runOne();
    }
  }

  private static Command command(String key) {
    return new Command.Set(KeyPath.of(key), Bytes.utf8("v"), false, Ttl.PERMANENT, false);
  }
}
