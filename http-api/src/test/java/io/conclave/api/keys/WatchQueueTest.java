package io.conclave.api.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.auth.AccessControl;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.watch.WatchQuery;
import io.conclave.watch.WatchRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.Test;

/** The bounded queue between the hub and one connection (spec v2-keys §13, divergence 5). */
final class WatchQueueTest {
  private static final int EVENTS_MAX = 3;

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

  private final TestInbox<WatchRequest> toHub = TestInbox.create();
  private final OpenWatches unlimited = watches(Long.MAX_VALUE);
  private final WatchQueue stream =
      new WatchQueue(EVENTS_MAX, true, unlimited, INDEXES, () -> true);
  private final WatchQueue longPoll =
      new WatchQueue(EVENTS_MAX, false, unlimited, INDEXES, () -> true);

  @Test
  void aLongPollEndsAfterItsFirstEvent() {
    assertTrue(longPoll.offer(event(1)));
    assertTrue(longPoll.isComplete());
    assertFalse(longPoll.offer(event(2)));
    assertEquals(List.of(1L), drain(longPoll));
    assertTrue(longPoll.isFinished());
  }

  @Test
  void aStreamGoesOnWhileItsReaderKeepsUp() {
    for (long index = 1; index <= 10 * EVENTS_MAX; index++) {
      assertTrue(stream.offer(event(index)));
      assertEquals(List.of(index), drain(stream));
    }
    assertFalse(stream.isComplete());
  }

  @Test
  void aFullQueueRefusesAndEndsAfterWhatItHolds() {
    for (long index = 1; index <= EVENTS_MAX; index++) {
      assertTrue(stream.offer(event(index)));
    }
    assertFalse(stream.offer(event(4)));
    assertFalse(stream.isFinished());
    assertEquals(List.of(1L, 2L, 3L), drain(stream));
    assertTrue(stream.isFinished());
    assertFalse(stream.offer(event(5)));
    assertTrue(stream.isFinished());
  }

  @Test
  void aQueueIsFullOfBytesTooButTakesAnyEventWhenItIsEmpty() {
    String half = "x".repeat((int) WatchQueue.BYTES_MAX / 2 - 300);
    assertTrue(stream.offer(event(1, half)));
    assertTrue(stream.offer(event(2, half)));
    assertEquals(List.of(1L, 2L), drain(stream));
    assertTrue(stream.offer(event(3, half.repeat(4))));
    assertEquals(List.of(3L), drain(stream));
    assertTrue(stream.offer(event(4, half)));
    assertFalse(stream.offer(event(5, half + "x".repeat(300))));
    assertEquals(List.of(4L), drain(stream));
    assertTrue(stream.isFinished());
  }

  @Test
  void thePastDoesNotCountAgainstTheLimit() {
    stream.past(events(1, 10));
    for (long index = 11; index < 11 + EVENTS_MAX; index++) {
      assertTrue(stream.offer(event(index)));
    }
    assertFalse(stream.offer(event(14)));
    assertEquals(LongStream.rangeClosed(1, 13).boxed().toList(), drain(stream));
    assertTrue(stream.isFinished());
  }

  @Test
  void readingThePastMakesNoRoomForMoreThanTheLimit() {
    stream.past(events(1, 10));
    poll(stream, 10);
    for (long index = 11; index < 11 + EVENTS_MAX; index++) {
      assertTrue(stream.offer(event(index)));
    }
    assertFalse(stream.offer(event(14)));
  }

  @Test
  void aLongPollIsOverWithItsPast() {
    longPoll.past(events(1, 1));
    assertTrue(longPoll.isComplete());
    assertFalse(longPoll.offer(event(2)));
    assertEquals(List.of(1L), drain(longPoll));
    assertTrue(longPoll.isFinished());
  }

  @Test
  void whoLostTheRightMeanwhileGetsNothingOfThePast() throws Exception {
    ActorTestKit kit = ActorTestKit.create();
    try {
      TestProbe<WatchRequest> hub = kit.createTestProbe();
      AtomicBoolean allowed = new AtomicBoolean(true);
      var query = new WatchQuery(KeyPath.ROOT, true, false, true, 1);
      CompletableFuture<OpenWatches.Opened> opened =
          new OpenWatches(hub.ref(), EVENTS_MAX, Long.MAX_VALUE)
              .open(query, INDEXES, allowed::get, kit.scheduler())
              .toCompletableFuture();
      var asked = hub.expectMessageClass(WatchRequest.Subscribe.class);
      allowed.set(false);
      asked.sink().past(events(1, 1));
      asked.replyTo().tell(new WatchRequest.Reply.Watching(1));
      assertEquals(new OpenWatches.Opened.Refused(AccessControl.REFUSED), opened.get());
      hub.expectMessage(new WatchRequest.Cancel(asked.sink()));
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void aStreamThatHasEndedIsNotBroughtBackByItsPast() {
    stream.complete();
    stream.past(events(1, 2));
    assertTrue(stream.isComplete());
    assertFalse(stream.offer(event(3)));
  }

  @Test
  void theEndComesAfterWhatIsQueued() {
    stream.offer(event(1));
    stream.complete();
    assertTrue(stream.isComplete());
    assertFalse(stream.isFinished());
    assertEquals(List.of(1L), drain(stream));
    assertTrue(stream.isFinished());
  }

  @Test
  void theReaderIsWokenOnceWhenItHasFoundNothingAndAtTheEnd() {
    List<String> woken = new ArrayList<>();
    stream.attach(() -> woken.add("again"));
    stream.past(events(1, 2));
    assertEquals(0, woken.size());
    assertEquals(List.of(1L, 2L), drain(stream));
    stream.offer(event(3));
    stream.offer(event(4));
    assertEquals(1, woken.size());
    assertEquals(List.of(3L, 4L), drain(stream));
    stream.offer(event(5));
    assertEquals(2, woken.size());
    stream.complete();
    assertEquals(3, woken.size());
  }

  @Test
  void aReaderThatHasGoneIsToldSoAndTakesNothing() {
    List<String> woken = new ArrayList<>();
    stream.attach(() -> woken.add("again"));
    stream.offer(event(1));
    stream.detach();
    assertEquals(1, woken.size());
    assertFalse(stream.offer(event(2)));
    stream.past(events(3, 4));
    assertEquals(Optional.empty(), stream.poll());
    assertTrue(stream.isFinished());
    assertEquals(1, woken.size());
  }

  @Test
  void onlyAQueueWithoutAReaderIsAnOrphan() {
    long later = System.nanoTime() + 1;
    assertTrue(stream.isOrphanedSince(later));
    assertFalse(stream.isOrphanedSince(later - 3_600_000_000_000L));
    stream.attach(() -> {});
    assertFalse(stream.isOrphanedSince(later));
  }

  @Test
  void anEventCountsOnceHoweverManyWaitForIt() {
    OpenWatches watches = watches(1_600);
    KeyEvent shared = event(1, "x".repeat(900));
    for (int i = 0; i < 10; i++) {
      assertTrue(open(watches).offer(shared));
    }
    assertTrue(open(watches).offer(event(2)));
    assertFalse(toHub.hasMessages());
  }

  @Test
  void theWatchThatIsFurthestBehindEndsWhenAllHoldTooMuch() {
    OpenWatches watches = watches(1_500);
    WatchQueue slow = open(watches);
    WatchQueue slower = open(watches);
    slower.past(List.of(event(1, "x".repeat(350))));
    assertTrue(slow.offer(event(2, "x".repeat(350))));
    assertFalse(slower.isEvicted());
    assertTrue(slow.offer(event(3, "x".repeat(350))));
    assertTrue(slower.isEvicted());
    assertFalse(slow.isEvicted());
    assertEquals(List.of(new WatchRequest.Cancel(slower)), toHub.getAllReceived());
    assertTrue(slower.isFinished());
    assertEquals(List.of(2L, 3L), drain(slow));
  }

  @Test
  void allWhoHoldTheOldestEventEndBeforeItIsFree() {
    OpenWatches watches = watches(1_500);
    List<WatchQueue> slow = List.of(open(watches), open(watches), open(watches));
    KeyEvent first = event(1, "x".repeat(900));
    slow.forEach(queue -> queue.offer(first));
    WatchQueue quick = open(watches);
    assertTrue(quick.offer(event(2, "x".repeat(900))));
    assertTrue(slow.stream().allMatch(WatchQueue::isEvicted));
    assertFalse(quick.isEvicted());
  }

  @Test
  void anEventCountsUntilItsReaderAsksForMore() {
    OpenWatches watches = watches(1_500);
    WatchQueue quick = open(watches);
    quick.offer(event(1, "x".repeat(900)));
    assertEquals(List.of(1L), drain(quick));
    WatchQueue slow = open(watches);
    slow.offer(event(2, "x".repeat(900)));
    assertFalse(quick.isEvicted());
    assertEquals(List.of(2L), poll(slow, 1));
    open(watches).offer(event(3, "x".repeat(900)));
    assertTrue(slow.isEvicted());
    assertFalse(quick.isEvicted());
  }

  /** Whoever began to watch later does not hold the event that brought it. */
  @Test
  void theValueBeforeCounts() {
    OpenWatches watches = watches(1_500);
    WatchQueue slow = open(watches);
    slow.offer(event(2, "", event(1, "x".repeat(900)).node()));
    assertFalse(slow.isEvicted());
    open(watches).offer(event(4, "", event(3, "x".repeat(900)).node()));
    assertTrue(slow.isEvicted());
  }

  /** A write that made directories gave them its index; the event of their end shows them. */
  @Test
  void aValueCountsThoughADirectoryHasItsIndex() {
    OpenWatches watches = watches(1_500);
    KeyEvent made = event(1, "x".repeat(900));
    KeyEvent deleted = event(2, "", event(1).node());
    for (int i = 0; i < 5; i++) {
      WatchQueue reader = open(watches);
      reader.past(List.of(made, deleted));
      assertEquals(List.of(1L, 2L), drain(reader));
    }
    WatchQueue slow = open(watches);
    slow.past(List.of(made, deleted));
    assertFalse(slow.isEvicted(), "nothing is left of those before");
  }

  /** It has closed its side, and may still take what it is being sent, or stand still. */
  @Test
  void whatAReaderIsSentCountsThoughItAsksForNothingMore() {
    OpenWatches watches = watches(10_600);
    WatchQueue reader = open(watches);
    reader.offer(event(1, "x".repeat(4_000)));
    reader.offer(event(2));
    assertEquals(List.of(1L), poll(reader, 1));
    watches.readerGone(reader);
    assertEquals(List.of(new WatchRequest.Cancel(reader)), toHub.getAllReceived());
    assertFalse(reader.offer(event(3)));
    WatchQueue other = open(watches);
    other.offer(event(4, "x".repeat(1_900)));
    assertFalse(reader.isEvicted());
    other.offer(event(5, "x".repeat(200)));
    assertTrue(reader.isEvicted());
  }

  @Test
  void aSingleEventPassesHoweverLargeItIs() {
    WatchQueue reader = open(watches(10));
    assertTrue(reader.offer(event(1, "x".repeat(300))));
    assertFalse(reader.isEvicted());
  }

  /** Each is done with it before the next one asks. A garbage collection may come in between. */
  @Test
  void readersOneAfterTheOtherShareALongText() {
    KeyEvent event = event(1, "x".repeat(10_000));
    Set<ByteString> texts = Collections.newSetFromMap(new IdentityHashMap<>());
    for (int reader = 0; reader < 100; reader++) {
      var queue = new WatchQueue(EVENTS_MAX, true, unlimited, INDEXES, () -> true);
      queue.offer(event);
      texts.add(queue.poll().orElseThrow());
      queue.detach();
    }
    assertTrue(texts.size() < 50, "written " + texts.size() + " times");
  }

  @Test
  void aLongTextCountsOnceWhileReadersAreSentIt() {
    OpenWatches watches = watches(10_600);
    List<WatchQueue> readers = List.of(open(watches), open(watches), open(watches));
    KeyEvent shared = event(1, "x".repeat(4_000));
    readers.forEach(queue -> queue.offer(shared));
    readers.forEach(queue -> assertEquals(List.of(1L), poll(queue, 1)));
    WatchQueue other = open(watches);
    other.offer(event(2, "x".repeat(1_900)));
    assertTrue(readers.stream().noneMatch(WatchQueue::isEvicted));
    other.offer(event(3, "x".repeat(200)));
    assertTrue(readers.stream().allMatch(WatchQueue::isEvicted));
    assertEquals(List.of(2L, 3L), drain(other));
  }

  @Test
  void aTextThatIsLongerThanTheMemoryEndsItsWatch() {
    WatchQueue reader = open(watches(3_000));
    assertTrue(reader.offer(event(1, "x".repeat(4_000))));
    assertEquals(List.of(), drain(reader));
    assertTrue(reader.isEvicted());
  }

  private OpenWatches watches(long bytesMax) {
    return new OpenWatches(toHub.getRef(), EVENTS_MAX, bytesMax);
  }

  private static WatchQueue open(OpenWatches watches) {
    WatchQueue queue = new WatchQueue(EVENTS_MAX, true, watches, INDEXES, () -> true);
    watches.add(queue, 0);
    return queue;
  }

  private static List<Long> drain(WatchQueue queue) {
    return poll(queue, Integer.MAX_VALUE);
  }

  private static List<Long> poll(WatchQueue queue, int eventsMax) {
    List<Long> indexes = new ArrayList<>();
    for (int i = 0; i < eventsMax; i++) {
      Optional<ByteString> next = queue.poll();
      if (next.isEmpty()) {
        break;
      }
      indexes.add(Long.parseLong(next.get().utf8String()));
    }
    return indexes;
  }

  private static List<KeyEvent> events(long first, long last) {
    return LongStream.rangeClosed(first, last).mapToObj(WatchQueueTest::event).toList();
  }

  private static KeyEvent event(long index) {
    return event(index, "");
  }

  private static KeyEvent event(long index, String value) {
    return event(index, value, null);
  }

  private static KeyEvent event(long index, String value, NodeView beforeOrNull) {
    NodeView node =
        new NodeView(
            KeyPath.of("/a"), true, Bytes.utf8(value), false, false, 0, 0, List.of(), index, index);
    return new KeyEvent(KeyEvent.Action.SET, node, beforeOrNull, index, false, true);
  }
}
