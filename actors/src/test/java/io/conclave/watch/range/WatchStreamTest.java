package io.conclave.watch.range;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients are told of changes, whenever they read. */
final class WatchStreamTest {
  private static final KeyRange DIRECTORY = new KeyRange(Bytes.utf8("/d/"), Bytes.utf8("/d0"));

  private final RangeWatches watches =
      new RangeWatches(new ChangeIndex(1 << 20), new HandedBackWatches(0));
  private KeySpace tree = tree();
  private int wakes;
  private final WatchStream stream = new WatchStream(watches, () -> wakes++);

  private static KeySpace tree() {
    KeySpaceBatch batch = KeySpace.initial(100).batch();
    MemberId one = new MemberId(1);
    var member = new Membership.Member(one, "one", List.of("http://a:2380"), false);
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    int version = CommandVersion.REVISION.number;
    batch.apply(new Command.Publish(one, "one", List.of(), version), Stamp.ZERO);
    return batch.seal();
  }

  private void apply(Command command) {
    tree = tree.apply(command, Stamp.ZERO).after();
    watches.advance(tree);
  }

  private static Put put(String key) {
    return new Put(Bytes.utf8(key), Bytes.utf8("x"), false, false, false);
  }

  private void puts(String... keys) {
    for (String key : keys) {
      apply(new Command.Operate(put(key)));
    }
  }

  private static WatchSpec wish(long id, KeyRange keys) {
    return new WatchSpec(id, keys, true, true, false, false, false);
  }

  private void watch(WatchSpec wish, long from) {
    watches.advance(tree);
    stream.create(wish, from);
    assertInstanceOf(WatchResponse.Created.class, stream.next().orElseThrow());
  }

  private static List<String> keys(List<KeyChange> changes) {
    return changes.stream()
        .map(change -> (change.now().isPresent() ? "" : "-") + change.key().utf8())
        .toList();
  }

  /** The changes of the next answer. */
  private List<String> told() {
    return keys(((WatchResponse.Changes) stream.next().orElseThrow()).changes());
  }

  @Test
  void aWatchIsToldOfItsKeysAlone() {
    watch(wish(0, KeyRange.of(Bytes.utf8("a"))), 0);
    watch(wish(0, DIRECTORY), 0);
    puts("b", "/d", "/d/", "/d/1", "/d0");
    assertEquals(List.of("/d/", "/d/1"), told());
    assertEquals(Optional.empty(), stream.next());
    puts("a");
    assertEquals(List.of("a"), told());
    assertEquals(2, wakes);
  }

  @Test
  void aTransactionAndARemovedDirectoryComeWhole() {
    watch(wish(0, KeyRange.ALL), 0);
    Txn both = new Txn(List.of(), List.of(put("/d/1"), put("/d/2")), List.of());
    apply(new Command.Operate(both));
    assertEquals(List.of("/d/1", "/d/2"), told());
    apply(new Command.Delete(KeyPath.of("/d"), true, true));
    assertEquals(List.of("-/d/1", "-/d/2"), told());
  }

  @Test
  void filtersHideWhatIsNotWanted() {
    watch(new WatchSpec(0, DIRECTORY, false, true, false, false, false), 0);
    watch(new WatchSpec(0, DIRECTORY, true, false, false, false, false), 0);
    puts("/d/1");
    apply(new Command.Operate(new DeleteRange(DIRECTORY, false)));
    assertEquals(List.of("-/d/1"), told());
    assertEquals(List.of("/d/1"), told());
    assertEquals(Optional.empty(), stream.next());
  }

  @Test
  void aWatchMayBeginInThePastOrInTheFuture() {
    puts("a", "b", "c");
    long newest = tree.index();
    watch(wish(0, KeyRange.ALL), newest - 1);
    watch(wish(0, KeyRange.ALL), newest + 2);
    assertEquals(List.of("b", "c"), told());
    puts("d");
    assertEquals(List.of("d"), told());
    assertEquals(Optional.empty(), stream.next());
    puts("e");
    assertEquals(List.of("e"), told());
    assertEquals(List.of("e"), told());
  }

  @Test
  void whoIsTooLateIsToldWhereToGoOn() {
    puts("a", "b");
    watch(wish(7, KeyRange.ALL), 0);
    long border = tree.index() + 2;
    puts("c", "d");
    apply(new Command.Compact(border));
    tree = tree.apply(new Command.Sync(), new Stamp(60_000, 0)).after();
    watches.advance(tree);
    assertEquals(
        Optional.of(new WatchResponse.Canceled(7, tree.index(), border, "")), stream.next());
    puts("e");
    assertEquals(Optional.empty(), stream.next());
    watch(wish(7, KeyRange.ALL), border);
    assertEquals(List.of("d", "e"), told());
  }

  @Test
  void aWatchIsCanceledIfASnapshotSkipsItsChanges() {
    watch(wish(7, KeyRange.of(Bytes.utf8("a"))), 0);
    for (String key : List.of("a", "b", "c")) {
      tree = tree.apply(new Command.Operate(put(key)), Stamp.ZERO).after();
    }
    long border = tree.index();
    tree = tree.apply(new Command.Compact(border), Stamp.ZERO).after();
    tree = tree.apply(new Command.Sync(), new Stamp(60_000, 0)).after();
    watches.advance(tree);
    assertEquals(Optional.of(new WatchResponse.Canceled(7, border, border, "")), stream.next());
  }

  @Test
  void aWatchThatIsAheadOfThisMemberIsNotToldAnOlderRevision() {
    watch(new WatchSpec(1, KeyRange.ALL, true, true, false, false, true), tree.index() + 5);
    stream.notifyOfProgress();
    stream.requestProgress();
    assertEquals(Optional.empty(), stream.next());
  }

  @Test
  void progressIsToldBehindAllEvents() {
    watch(wish(0, KeyRange.ALL), 0);
    puts("a");
    stream.requestProgress();
    assertEquals(List.of("a"), told());
    assertEquals(
        Optional.of(new WatchResponse.Progress(WatchResponse.ALL, tree.index())), stream.next());
    assertEquals(Optional.empty(), stream.next());
  }

  @Test
  void onlyQuietWatchesAreNotifiedOfProgress() {
    watch(new WatchSpec(1, KeyRange.of(Bytes.utf8("a")), true, true, false, false, true), 0);
    watch(new WatchSpec(2, KeyRange.of(Bytes.utf8("b")), true, true, false, false, true), 0);
    watch(wish(3, KeyRange.of(Bytes.utf8("c"))), 0);
    puts("a");
    told();
    stream.notifyOfProgress();
    assertEquals(Optional.of(new WatchResponse.Progress(2, tree.index())), stream.next());
    assertEquals(Optional.empty(), stream.next());
  }

  @Test
  void aLongAnswerComesInPartsIfTheClientWantsThat() {
    watch(new WatchSpec(0, KeyRange.ALL, true, true, false, true, false), 0);
    Bytes large = Bytes.adopt(new byte[600 << 10]);
    List<KeyOperation> puts = new ArrayList<>();
    for (String key : List.of("a", "b", "c")) {
      puts.add(new Put(Bytes.utf8(key), large, false, false, false));
    }
    apply(new Command.Operate(new Txn(List.of(), puts, List.of())));
    for (String key : List.of("a", "b", "c")) {
      stream.next().orElseThrow();
      stream.takeBack();
      var part = (WatchResponse.Changes) stream.next().orElseThrow();
      assertEquals(List.of(key), keys(part.changes()));
      assertEquals(!key.equals("c"), part.more());
    }
    assertEquals(Optional.empty(), stream.next());
  }

  /** Whatever is written, and whenever they read: all of it, once, in order. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  @Tag("gate")
  void slowReadersMissNothing(long seed) {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    tree = tree.withHistory(new HistoryLimits(10, 200_000));
    List<List<String>> wanted = new ArrayList<>();
    List<List<String>> heard = new ArrayList<>();
    List<KeyRange> ranges = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      Bytes from = Bytes.utf8("" + random.nextInt(100));
      KeyRange keys =
          switch (random.nextInt(3)) {
            case 0 -> KeyRange.of(from);
            case 1 -> KeyRange.from(from);
            default -> new KeyRange(from, Bytes.utf8("99"));
          };
      ranges.add(keys);
      wanted.add(new ArrayList<>());
      heard.add(new ArrayList<>());
      watches.advance(tree);
      stream.create(wish(i + 1, keys), 0);
    }
    for (int round = 0; round < 3_000; round++) {
      String key = "" + random.nextInt(100);
      puts(key);
      for (int i = 0; i < ranges.size(); i++) {
        if (ranges.get(i).contains(Bytes.utf8(key))) {
          wanted.get(i).add(key + "@" + tree.index());
        }
      }
      for (int reads = random.nextInt(20) == 0 ? 50 : 0; reads > 0; reads--) {
        Optional<WatchResponse> next = stream.next();
        if (next.isPresent() && random.nextInt(4) == 0) {
          stream.takeBack();
        } else {
          next.ifPresent(told -> hear(told, heard));
        }
      }
    }
    for (Optional<WatchResponse> next = stream.next(); next.isPresent(); next = stream.next()) {
      hear(next.get(), heard);
    }
    assertEquals(wanted, heard);
  }

  private static void hear(WatchResponse told, List<List<String>> heard) {
    if (told instanceof WatchResponse.Changes changes) {
      for (KeyChange change : changes.changes()) {
        heard.get((int) changes.id() - 1).add(change.key().utf8() + "@" + change.revision());
        assertTrue(change.revision() <= changes.revision());
      }
    }
  }

  /** Applies commands without the watches seeing the trees in between. */
  private void applyUnseen(Command... commands) {
    for (Command command : commands) {
      tree = tree.apply(command, Stamp.ZERO).after();
    }
    watches.advance(tree);
  }

  private static Command putAll(String... keys) {
    List<KeyOperation> puts = Stream.of(keys).<KeyOperation>map(key -> put(key)).toList();
    return new Command.Operate(new Txn(List.of(), puts, List.of()));
  }

  @Test
  void aCompactionDoesNotCancelAWatchThatIsUpToDate() {
    watch(wish(0, DIRECTORY), 0);
    long before = tree.revision();
    applyUnseen(
        putAll("/d/1"),
        putAll("other"),
        new Command.Compact(before + 2),
        putAll("other"),
        new Command.Compact(before + 3));
    assertEquals(List.of("/d/1"), told());
    assertEquals(Optional.empty(), stream.next());
  }

  @Test
  void aRevisionLargerThanTheHistoryDoesNotCancelAWatchThatIsUpToDate() {
    tree = tree.withHistory(new HistoryLimits(100, 2_000));
    watch(wish(0, DIRECTORY), 0);
    String[] many = IntStream.range(0, 100).mapToObj(i -> "other" + i).toArray(String[]::new);
    applyUnseen(putAll(many), putAll("/d/1"));
    assertEquals(List.of("/d/1"), told());
  }

  @Test
  void aWatchResumesInTheGapAfterItsLastEventDespiteACompaction() {
    apply(putAll("/d/1", "/d/2", "/d/3"));
    long lastEvent = tree.revision();
    apply(new Command.Compact(lastEvent));
    puts("/d/4");
    apply(new Command.Compact(tree.revision()));
    watch(wish(1, DIRECTORY), lastEvent + 1);
    assertEquals(List.of("/d/4"), told());
    watch(wish(2, DIRECTORY), lastEvent);
    assertEquals(
        new WatchResponse.Canceled(2, tree.revision(), tree.revision(), ""),
        stream.next().orElseThrow());
  }

  @Test
  void theChangesOfALargeRevisionAreNotCopied() {
    String[] many = IntStream.range(0, 5_000).mapToObj(i -> "/d/" + i).toArray(String[]::new);
    watch(wish(0, DIRECTORY), 0);
    applyUnseen(putAll("/d/before"), putAll(many), putAll("/d/after"));
    assertEquals(List.of("/d/before"), told());
    List<KeyChange> large = ((WatchResponse.Changes) stream.next().orElseThrow()).changes();
    assertInstanceOf(LazyList.class, large);
    assertEquals(List.of(many), keys(large));
    assertEquals(List.of("/d/after"), told());
  }

  /** The history stores the name of a directory once, but each event repeats it. */
  @Test
  void theKeysOfARemovedDirectoryWithALongNameAreNotCopied() {
    String directory = "/" + "d".repeat(30_000);
    IntStream.range(0, 100).forEach(number -> puts(directory + "/" + number));
    watch(wish(0, KeyRange.ALL), 0);
    apply(new Command.Delete(KeyPath.of(directory), true, true));
    List<KeyChange> changes = ((WatchResponse.Changes) stream.next().orElseThrow()).changes();
    assertTrue(changes instanceof LazyList);
    assertEquals(100, keys(changes).size());
    assertEquals(Optional.empty(), stream.next());
  }

  /** The remaining fragments would keep all deleted keys in memory, outside of every budget. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fragmentsOutliveTheHistoryOnlyWhileTheClientReads(boolean reads) {
    Bytes large = Bytes.adopt(new byte[1 << 20]);
    for (int number = 0; number < 8; number++) {
      apply(new Command.Operate(new Put(Bytes.utf8("/d/" + number), large, false, false, false)));
    }
    watch(new WatchSpec(0, DIRECTORY, true, true, true, true, false), 0);
    apply(new Command.Operate(new DeleteRange(DIRECTORY, false)));
    long deletion = tree.revision();
    assertEquals(List.of("-/d/0"), told());
    puts("/other");
    apply(new Command.Compact(tree.revision()));
    for (long millis = 6_000; millis <= 24_000; millis += 6_000) {
      tree = tree.apply(new Command.Sync(), new Stamp(millis, 0)).after();
      watches.advance(tree);
      if (reads) {
        told();
      }
    }
    assertTrue(tree.changes().firstRetained() > deletion);
    assertEquals(reads, stream.next().orElseThrow() instanceof WatchResponse.Changes);
  }
}
