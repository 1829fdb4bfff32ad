package io.conclave.watch.range;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which streams a member hands back, and what Go's client gets when it resumes them. */
final class HandBackTest {
  private static final ResumePoint.Client OLD_GO = new ResumePoint.Client(false, false);
  private static final ResumePoint.Client NEW_GO = new ResumePoint.Client(false, true);
  private static final ResumePoint.Client KUBERNETES = new ResumePoint.Client(true, true);

  private final HandedBackWatches handedBack = new HandedBackWatches(1 << 20);
  private final RangeWatches watches = new RangeWatches(new ChangeIndex(1 << 20), handedBack);
  private KeySpace tree = tree();
  private long clusterTime;

  private static KeySpace tree() {
    KeySpaceBatch batch = KeySpace.initial(100).batch();
    var one = new MemberId(1);
    var member = new Membership.Member(one, "one", List.of("http://a:2380"), false);
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    batch.apply(
        new Command.Publish(one, "one", List.of(), CommandVersion.VALUE_FILES.number), Stamp.ZERO);
    return batch.seal();
  }

  @Test
  void anIdleWatchStaysAndGetsNothing() {
    put("/k");
    WatchStream stream = watch("/k", false, 0);
    assertFalse(stream.handBack(NEW_GO), "it would get the put from before its start");
    put("/other");
    WatchStream unrelated = watch("/k", false, 0);
    put("/other");
    assertFalse(stream.handBack(NEW_GO));
    assertFalse(unrelated.handBack(NEW_GO), "the others may have compacted its revision");
    assertEquals(List.of(), responses(stream));
    long later = put("/k");
    assertEquals(List.of(later), revisions(responses(stream)));
  }

  @Test
  void aNewWatchMovesIfNoKeyHasChangedSince() {
    put("/other");
    WatchStream stream = watch("/k", false, 0);
    apply(new Command.Grant(1, 10));
    assertTrue(stream.handBack(OLD_GO));
    assertEquals(List.of(), responses(stream));
  }

  @Test
  void aWatchMovesWhileItsLastEventIsRecent() {
    WatchStream recent = watch("/k", false, 0);
    WatchStream stale = watch("/k", false, 0);
    put("/k");
    assertFalse(recent.handBack(OLD_GO), "its event has not been sent");
    responses(recent);
    responses(stale);
    clusterTime += ResumePoint.RECENT_MILLIS;
    put("/other");
    put("/other");
    assertTrue(recent.handBack(OLD_GO));
    assertEquals(List.of(), responses(recent));
    clusterTime++;
    put("/other");
    assertFalse(stale.handBack(OLD_GO));
    assertTrue(stale.handBack(KUBERNETES));
  }

  @Test
  void aWatchWhoseRevisionIsCompactedStays() {
    WatchStream stream = watch("/k", false, 0);
    put("/k");
    responses(stream);
    put("/other");
    apply(new Command.Compact(put("/other")));
    assertFalse(stream.handBack(KUBERNETES));
  }

  @Test
  void oneIdleWatchKeepsTheWholeStream() {
    WatchStream stream = watch("/k", true, 0);
    stream.create(spec("/idle", false), 0);
    put("/k");
    put("/other");
    put("/other");
    responses(stream);
    assertFalse(stream.handBack(NEW_GO));
    assertEquals(List.of(), responses(stream));
    assertEquals(2, stream.size());
  }

  @Test
  void aWatchThatAskedForProgressGetsItBeforeItMoves() {
    WatchStream stream = watch("/k", true, put("/other") + 1);
    put("/other");
    long newest = put("/other");
    apply(new Command.Compact(newest));
    assertTrue(stream.handBack(OLD_GO));
    put("/k");
    assertEquals(List.of(new WatchResponse.Progress(0, newest)), responses(stream));
  }

  @Test
  void onlyACorrectedClientMovesAfterANotificationAtItsLastEvent() {
    WatchStream stream = watch("/k", true, 0);
    put("/k");
    stream.requestProgress();
    assertEquals(2, responses(stream).size());
    assertFalse(stream.handBack(ResumePoint.Client.of("3.4", "grpc-go/1.64.0", true)));
    assertFalse(stream.handBack(ResumePoint.Client.of("3.5", "grpc-go/1.41.0", true)));
    assertFalse(stream.handBack(ResumePoint.Client.of("3.5", "grpc-go/1.64.0", false)));
    assertTrue(stream.handBack(ResumePoint.Client.of("3.5", "grpc-go/1.64.0", true)));
    assertEquals(NEW_GO, ResumePoint.Client.of("3.6", "", false));
  }

  @Test
  void aWatchThatReturnsOutlastsACompactionForSomeSeconds() {
    WatchStream stream = watch("/k", false, 0);
    long resumed = put("/k") + 1;
    responses(stream);
    put("/other");
    assertTrue(stream.handBack(OLD_GO));
    long missed = put("/k");
    apply(new Command.Compact(put("/other")));
    assertEquals(List.of(missed), revisions(responses(watch("/k", false, resumed))));
    assertCanceled(watch("/other", false, resumed));
    assertCanceled(watch("/k", false, resumed - 1));
    for (int second = 0; second < 10; second++) {
      handedBack.sweep(false);
    }
    assertCanceled(watch("/k", false, resumed));
  }

  /** A model of Go's client resumes each stream that is handed back, at another member. */
  @Test
  void aWatchThatMovesGetsEachLaterChangeOnceAndNoEarlierOne() {
    var random = new Random(1);
    int moved = 0;
    for (int round = 0; round < 2_000; round++) {
      boolean isCorrected = random.nextBoolean();
      boolean wantsProgress = random.nextBoolean();
      long start = random.nextBoolean() ? 0 : tree.revision() + 1;
      long resumed = start == 0 ? tree.revision() : start;
      WatchStream stream = watch("/k", wantsProgress, start);
      List<WatchResponse> received = new ArrayList<>();
      List<Long> expected = new ArrayList<>();
      for (int step = random.nextInt(6); step > 0; step--) {
        clusterTime += random.nextInt(3_000);
        switch (random.nextInt(6)) {
          case 0 -> expected.add(put("/k"));
          case 1 -> stream.requestProgress();
          case 2 -> stream.notifyOfProgress();
          case 3 -> apply(new Command.Compact(tree.revision()));
          default -> put("/other");
        }
        received.addAll(responses(stream));
      }
      boolean moves = stream.handBack(new ResumePoint.Client(random.nextBoolean(), isCorrected));
      List<WatchResponse> last = responses(stream);
      assertTrue(last.isEmpty() || (moves && wantsProgress), "round " + round);
      received.addAll(last);
      for (WatchResponse response : received) {
        resumed =
            response instanceof WatchResponse.Progress progress
                ? progress.revision() + (isCorrected ? 1 : 0)
                : revisions(List.of(response)).getLast() + 1;
      }
      if (moves) {
        moved++;
        var other = new RangeWatches(new ChangeIndex(1 << 20), new HandedBackWatches(0));
        other.advance(tree);
        var there = new WatchStream(other, () -> {});
        there.create(spec("/k", wantsProgress), resumed);
        received.addAll(responses(there));
        assertFalse(received.getLast() instanceof WatchResponse.Canceled, "round " + round);
        assertEquals(expected, revisions(received), "round " + round);
      }
      stream.close();
    }
    assertTrue(moved > 1_000, "only " + moved + " streams have moved");
  }

  private void apply(Command command) {
    tree = tree.apply(command, new Stamp(clusterTime, 0)).after();
    watches.advance(tree);
  }

  private long put(String key) {
    apply(new Command.Operate(new Put(Bytes.utf8(key), Bytes.EMPTY, false, false, false)));
    return tree.revision();
  }

  private static WatchSpec spec(String key, boolean wantsProgress) {
    return new WatchSpec(0, KeyRange.of(Bytes.utf8(key)), true, true, false, false, wantsProgress);
  }

  private WatchStream watch(String key, boolean wantsProgress, long from) {
    watches.advance(tree);
    var stream = new WatchStream(watches, () -> {});
    stream.create(spec(key, wantsProgress), from);
    assertInstanceOf(WatchResponse.Created.class, stream.next().orElseThrow());
    return stream;
  }

  private static List<WatchResponse> responses(WatchStream stream) {
    return Stream.generate(stream::next).takeWhile(Optional::isPresent).map(Optional::get).toList();
  }

  private static List<Long> revisions(List<WatchResponse> responses) {
    return responses.stream()
        .filter(WatchResponse.Changes.class::isInstance)
        .flatMap(response -> ((WatchResponse.Changes) response).changes().stream())
        .map(KeyChange::revision)
        .toList();
  }

  private static void assertCanceled(WatchStream stream) {
    assertInstanceOf(WatchResponse.Canceled.class, stream.next().orElseThrow());
  }
}
