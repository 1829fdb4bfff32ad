package io.conclave.watch.range;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.fake.FakeDiskValue;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.history.Selection;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Resumes many watches across a history with small pages, on a disk that counts its reads. */
final class ResumingTest {
  private final SplittableRandom random = new SplittableRandom(1);
  private KeySpace tree = KeySpace.initial(10).withHistory(new HistoryLimits(10, 40_000));
  private int pages;
  private int reads;

  ResumingTest() {
    apply(new Command.RaiseVersion(CommandVersion.INFERRED_MARKS.number));
  }

  private void apply(Command command) {
    KeySpaceBatch batch =
        tree.batch(bytes -> {
          pages++;
          return new FakeDiskValue(bytes, () -> reads++);
        });
    batch.apply(command, Stamp.ZERO);
    tree = batch.seal();
  }

  private void put(String key) {
    put(key, Bytes.utf8("v"));
  }

  private void put(String key, Bytes value) {
    apply(new Command.Operate(new KeyOperation.Put(Bytes.utf8(key), value, false, false, false)));
  }

  private void putBusyKeys(int count) {
    for (int i = 0; i < count; i++) {
      put("/busy/" + i % 500);
    }
  }

  private static KeyRange below(String prefix) {
    return KeyRange.withPrefix(Bytes.utf8(prefix));
  }

  private record Resumed(KeyRange keys, long from) {}

  /** Returns the changes that each watch receives. The watches are spread over the streams. */
  private Map<Resumed, List<String>> resume(List<Resumed> all, int streamCount, ChangeIndex index) {
    var watches = new RangeWatches(index, new HandedBackWatches(0));
    watches.advance(tree);
    List<WatchStream> streams = new ArrayList<>();
    while (streams.size() < streamCount) {
      streams.add(new WatchStream(watches, () -> {}));
    }
    for (int i = 0; i < all.size(); i++) {
      var spec = new WatchSpec(i + 1, all.get(i).keys, true, true, false, false, false);
      streams.get(i % streamCount).create(spec, all.get(i).from);
    }
    Map<Long, List<String>> received = new HashMap<>();
    for (boolean isBusy = true; isBusy; ) {
      isBusy = false;
      for (WatchStream stream : streams) {
        Optional<WatchResponse> response = stream.next();
        if (response.isPresent() && response.get() instanceof WatchResponse.Changes changes) {
          changes
              .changes()
              .forEach(one ->
                  received.computeIfAbsent(changes.id(), id -> new ArrayList<>()).add(text(one)));
        }
        stream.takePageRequest().ifPresent(request -> stream.pageLoaded(request.load()));
        isBusy |= response.isPresent() || stream.isBehind();
      }
    }
    Map<Resumed, List<String>> result = new HashMap<>();
    for (int i = 0; i < all.size(); i++) {
      result.put(all.get(i), received.getOrDefault(i + 1L, List.of()));
    }
    return result;
  }

  private static String text(KeyChange change) {
    return change.revision() + (change.now().isPresent() ? "+" : "-") + change.key().utf8();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 200})
  void watchesOfQuietKeysReadEachPageOnce(int streams) {
    long first = tree.revision() + 1;
    for (int i = 0; i < 5_000; i++) {
      put("/busy/" + random.nextInt(1_000) * 2);
    }
    put("/quiet/a");
    List<Resumed> all = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      all.add(new Resumed(below("/quiet/"), first + 10L * i));
      all.add(new Resumed(KeyRange.of(Bytes.utf8("/busy/" + (2 * i + 1))), first + 7L * i));
    }
    reads = 0;
    Map<Resumed, List<String>> received = resume(all, streams, new ChangeIndex(1 << 20));
    received.forEach(
        (watch, changes) -> assertEquals(watch.keys.isOneKey() ? 0 : 1, changes.size()));
    assertTrue(pages > 50 && reads <= pages, reads + " reads of " + pages + " pages");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5_000, 1 << 20})
  void everyWatchGetsItsChangesWhateverTheIndexHolds(int indexBytes) {
    long first = tree.revision() + 1;
    for (int i = 0; i < 4_000; i++) {
      put("/d" + (i < 2_000 ? random.nextInt(3) : random.nextInt(30)) + "/" + random.nextInt(600));
      if (i % 700 == 699 || random.nextInt(200) == 0) {
        String prefix = "/d" + random.nextInt(3) + (i % 700 == 699 ? "/" : "/1");
        apply(new Command.Operate(new KeyOperation.DeleteRange(below(prefix), false)));
      }
    }
    List<RevisionChanges> history = new ArrayList<>();
    for (List<RevisionChanges> some = tree.changes().load(first);
        !some.isEmpty();
        some = tree.changes().load(some.getLast().revision() + 1)) {
      history.addAll(some);
    }
    List<Resumed> all = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      String key = "/d" + random.nextInt(5) + "/" + random.nextInt(60);
      KeyRange keys =
          switch (i % 4) {
            case 0 -> KeyRange.of(Bytes.utf8(key));
            case 1 -> below(key);
            case 2 -> KeyRange.from(Bytes.utf8("/d" + random.nextInt(30)));
            default -> below("/d" + random.nextInt(30) + "/");
          };
      all.add(new Resumed(keys, random.nextLong(first, tree.revision())));
    }
    var index = new ChangeIndex(indexBytes);
    resume(all, 3, index)
        .forEach((watch, received) -> {
          List<String> expected = new ArrayList<>();
          history.stream()
              .filter(changes -> changes.revision() >= watch.from)
              .forEach(changes -> changes.forEach(watch.keys, one -> expected.add(text(one))));
          assertEquals(expected, received);
        });
    assertTrue(index.bytes() < indexBytes + 2_000, index.bytes() + " bytes");
  }

  /** The keys of a bulk removal are not in the blob of its page, and so not in the index. */
  @Test
  void everyResumedWatchGetsTheEventsOfABulkDelete() {
    Bytes value = Bytes.utf8("v".repeat(5_000));
    List<String> names = IntStream.range(0, 1_000).mapToObj(i -> "/bulk/" + i).sorted().toList();
    names.forEach(name -> put(name, value));
    long before = tree.revision() + 1;
    putBusyKeys(6_000);
    apply(new Command.Operate(new KeyOperation.DeleteRange(below("/bulk/"), false)));
    long deleted = tree.revision();
    putBusyKeys(6_000);

    List<String> events = names.stream().map(name -> deleted + "-" + name).toList();
    Map<Resumed, List<String>> expected =
        Map.of(
            new Resumed(below("/bulk/"), before),
            events,
            new Resumed(below("/bulk/"), deleted),
            events,
            new Resumed(below("/bulk/"), deleted + 1),
            List.of(),
            new Resumed(KeyRange.of(Bytes.utf8("/bulk/0")), before),
            events.subList(0, 1));
    List<Resumed> all =
        expected.keySet().stream()
            .sorted(
                Comparator.comparingLong(Resumed::from).thenComparing(watch -> watch.keys.key()))
            .toList();
    var index = new ChangeIndex(16 << 20);
    // The index learns the keys of pages first, and their rows and runs from later watches.
    for (int round = 0; round < 4; round++) {
      for (Resumed watch : all) {
        assertEquals(
            expected.get(watch),
            resume(List.of(watch), 1, index).get(watch),
            watch + " in round " + round);
      }
    }
  }

  @Test
  void watchesOfBusyKeysShareTheirReadsOfPages() {
    long first = tree.revision() + 1;
    putBusyKeys(10_000);
    List<Resumed> all =
        IntStream.range(0, 500)
            .mapToObj(n -> new Resumed(KeyRange.of(Bytes.utf8("/busy/" + n)), first))
            .toList();
    reads = 0;

    Map<Resumed, List<String>> received = resume(all, 12, new ChangeIndex(16 << 20));

    for (int n = 0; n < all.size(); n++) {
      int key = n;
      assertEquals(
          IntStream.range(0, 20).mapToObj(i -> first + key + 500L * i + "+/busy/" + key).toList(),
          received.get(all.get(n)));
    }
    assertTrue(pages > 100 && reads <= 2 * pages, reads + " reads of " + pages + " pages");
  }

  @Test
  void busyKeysWithLargeValuesAreDecodedAlikeWithAndWithoutTheIndex() {
    long first = tree.revision() + 1;
    for (int i = 0; i < 3_000; i++) {
      Bytes value = Bytes.utf8(String.valueOf(i).repeat(i % 40 == 0 ? 3_000 : 1));
      Bytes key = Bytes.utf8("/busy/" + random.nextInt(30));
      apply(new Command.Operate(new KeyOperation.Put(key, value, false, false, false)));
    }
    var index = new ChangeIndex(1 << 20);
    for (int n = 0; n < 30; n++) {
      KeyRange keys = below("/busy/" + n);
      List<KeyChange> expected = changes(first, keys, new ChangeIndex(0));
      assertTrue(expected.size() > 50);
      assertEquals(expected, changes(first, keys, index));
    }
  }

  private List<KeyChange> changes(long first, KeyRange keys, ChangeIndex index) {
    List<KeyChange> found = new ArrayList<>();
    for (long next = first; next <= tree.revision(); ) {
      Selection some = tree.changes().select(next, keys, index, true);
      some.revisions().forEach(changes -> changes.forEach(keys, found::add));
      next = some.next();
    }
    return found;
  }

  @Test
  void anIndexedHistoryIsSkippedInRunsThatLackTheKeys() {
    long first = tree.revision() + 1;
    for (int i = 0; i < 40_000; i++) {
      put(i == 25_000 ? "/middle" : (i % 2 == 0 ? "/a/" : "/z/") + i % 500);
    }
    var index = new ChangeIndex(16 << 20);
    var watch = new Resumed(below("/m"), first);
    for (int level = 0; level < 3; level++) {
      assertEquals(
          List.of(first + 25_000 + "+/middle"), resume(List.of(watch), 1, index).get(watch));
    }
    Selection nothing = tree.changes().select(first, below("/n"), index, false);
    assertEquals(Selection.End.HISTORY, nothing.end());
    assertTrue(pages > 400 && nothing.steps() < pages / 3, nothing.steps() + " steps, " + pages);
  }

  @Test
  void anUnusedIndexIsDropped() {
    for (int i = 0; i < 500; i++) {
      put("/busy/" + i);
    }
    var index = new ChangeIndex(1 << 20);
    resume(List.of(new Resumed(below("/quiet/"), tree.revision() - 490)), 1, index);
    index.sweep();
    assertTrue(index.bytes() > 0);
    for (int second = 0; second < 60; second++) {
      index.sweep();
    }
    assertEquals(0, index.bytes());
  }
}
