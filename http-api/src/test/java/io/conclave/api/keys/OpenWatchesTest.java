package io.conclave.api.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.auth.AccessControl;
import io.conclave.api.keys.OpenWatches.Opened;
import io.conclave.base.Bytes;
import io.conclave.keyspace.Published;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.clients.ClientTable;
import io.conclave.raft.core.Stamp;
import io.conclave.reading.ReadThreads;
import io.conclave.watch.EventLog;
import io.conclave.watch.WatchFeed;
import io.conclave.watch.WatchQuery;
import io.conclave.watch.WatchStats;
import io.conclave.watch.WatcherHub;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Open watches and their texts, with a real hub and without connections. */
final class OpenWatchesTest {
  private static final ActorTestKit KIT = ActorTestKit.create();
  private static final int EVENTS_MAX = 100_000;
  private static final int TEXT_BYTES_MAX = 10_000;

  /** Two texts of this size fit into the limit, and three don't. */
  private static final int LONG = 4_000;

  /** Encodes an event as its index, and claims that the text is as long as the value. */
  private static final OpenWatches.Writer INDEXES =
      new OpenWatches.Writer() {
        @Override
        public long bytesMax(KeyEvent event) {
          return event.node().value().length();
        }

        @Override
        public ByteString write(KeyEvent event, int bytesMax) {
          return ByteString.fromString(Long.toString(event.index()));
        }
      };

  private final Published<KeySpace> tree = new Published<>(KeySpace.initial(100));
  private final Published<WatchStats> stats = new Published<>(WatchStats.NONE);
  private final EventLog log = new EventLog(EVENTS_MAX, 40 << 20);
  private final ActorRef<WatcherHub.Command> hub =
      KIT.spawn(WatcherHub.create(tree::get, stats::set, log));
  private final WatchFeed feed = new WatchFeed(hub, log);
  private final OpenWatches watches =
      new OpenWatches(
          hub.narrow(),
          stats::get,
          new ClientTable(System::nanoTime),
          100,
          EVENTS_MAX,
          TEXT_BYTES_MAX,
          new ReadThreads(2));
  private final AtomicBoolean allowed = new AtomicBoolean(true);

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  @Test
  void aClientThatLostItsPermissionGetsNothingFromTheHistory() {
    set("/a", 1);
    allowed.set(false);
    assertEquals(new Opened.Refused(AccessControl.REFUSED), request("/a", 1));
  }

  @Test
  void theSweepEndsAWatchThatLostItsPermission() {
    OpenWatch watch = open("/a", 0);
    watches.sweep();
    assertFalse(watch.isFinished());
    allowed.set(false);
    watches.sweep();
    assertTrue(watch.isFinished());
  }

  @Test
  void closingTheRegistryEndsCurrentAndFutureWatchesAfterTheirEvents() {
    set("/a", 1);
    OpenWatch before = open("/a", 1);
    watches.close();
    assertFalse(before.isFinished());
    assertTrue(before.poll().isPresent());
    assertTrue(before.isFinished());
    assertTrue(open("/a", 0).isFinished());
  }

  @Test
  void onlyAWatchWithoutAConnectionIsAnOrphan() {
    OpenWatch watch = open("/a", 0);
    long later = System.nanoTime() + 1;
    assertTrue(watch.isOrphanedSince(later));
    assertFalse(watch.isOrphanedSince(later - 3_600_000_000_000L));
    watch.attach(() -> {});
    assertFalse(watch.isOrphanedSince(later));
  }

  @Test
  void aLongTextIsEncodedAndCountedOnce() {
    set("/a", LONG);
    List<OpenWatch> all = List.of(open("/a", 1), open("/a", 1), open("/a", 1), open("/a", 1));
    ByteString text = open("/a", 1).poll().orElseThrow();
    all.forEach(watch -> assertSame(text, watch.poll().orElseThrow()));
    assertTrue(all.stream().noneMatch(OpenWatch::isEvicted));
  }

  @Test
  void allWatchesThatSendTheOldestTextAreEvictedAboveTheLimit() {
    OpenWatch first = sendingLongText("/a");
    OpenWatch sameText = open("/a", 1);
    assertTrue(sameText.poll().isPresent());
    OpenWatch second = sendingLongText("/b");
    assertFalse(first.isEvicted());
    OpenWatch third = sendingLongText("/c");
    assertTrue(first.isEvicted() && sameText.isEvicted());
    assertFalse(second.isEvicted() || third.isEvicted());
  }

  @Test
  void aTextIsReleasedByTheNextPollOrByClosing() {
    OpenWatch polled = sendingLongText("/a");
    OpenWatch closed = sendingLongText("/b");
    assertEquals(Optional.empty(), polled.poll());
    closed.close();
    sendingLongText("/c");
    sendingLongText("/d");
    assertFalse(polled.isEvicted() || closed.isEvicted());
  }

  /** The client has closed only its own side, so it may still be reading the text, or stall. */
  @Test
  void theTextOfACancelledWatchStillCounts() {
    OpenWatch cancelled = sendingLongText("/a");
    cancelled.cancel();
    assertTrue(cancelled.isFinished());
    sendingLongText("/b");
    sendingLongText("/c");
    assertTrue(cancelled.isEvicted());
  }

  @Test
  void aTextAboveTheLimitEvictsOnlyItsOwnWatch() {
    OpenWatch other = sendingLongText("/a");
    set("/b", TEXT_BYTES_MAX + 1);
    OpenWatch watch = open("/b", 1);
    assertEquals(Optional.empty(), watch.poll());
    assertTrue(watch.isEvicted());
    assertFalse(other.isEvicted());
  }

  /** The writer, the hub and the reader run on three threads while the log grows and is trimmed. */
  @Test
  void aReaderOnItsOwnThreadGetsEachOfItsEventsOnce() throws InterruptedException {
    int rounds = 10_000;
    OpenWatch watch = open("/a", 0);
    Semaphore woken = new Semaphore(0);
    watch.attach(woken::release);
    CompletableFuture<Void> writes =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < rounds; i++) {
            set("/other", 1);
            set("/a", 1);
          }
        });
    for (int round = 1; round <= rounds; round++) {
      Optional<ByteString> text = watch.poll();
      for (; text.isEmpty(); text = watch.poll()) {
        assertTrue(woken.tryAcquire(30, TimeUnit.SECONDS), "not woken in round " + round);
      }
      assertEquals(Integer.toString(2 * round), text.get().utf8String());
    }
    writes.join();
    assertEquals(Optional.empty(), watch.poll());
  }

  private OpenWatch sendingLongText(String key) {
    set(key, LONG);
    OpenWatch watch = open(key, 1);
    assertTrue(watch.poll().isPresent());
    return watch;
  }

  private OpenWatch open(String key, long waitIndex) {
    return assertInstanceOf(Opened.Watching.class, request(key, waitIndex)).watch();
  }

  private Opened request(String key, long waitIndex) {
    var query = new WatchQuery(KeyPath.of(key), false, false, true, waitIndex);
    return watches
        .open(ClientRequest.of(HttpRequest.create()), query, INDEXES, allowed::get, KIT.scheduler())
        .toCompletableFuture()
        .join();
  }

  private void set(String key, int valueBytes) {
    Bytes value = Bytes.adopt(new byte[valueBytes]);
    var command = new Command.Set(KeyPath.of(key), value, false, Ttl.PERMANENT, false);
    KeySpace.Result result = tree.get().apply(command, Stamp.ZERO);
    tree.set(result.after());
    feed.publish(result.events());
  }
}
