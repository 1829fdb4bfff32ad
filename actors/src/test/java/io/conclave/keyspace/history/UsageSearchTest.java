package io.conclave.keyspace.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.history.UsageSearch.Query;
import io.conclave.keyspace.history.UsageSearch.Result;
import io.conclave.keyspace.history.UsageSearch.Usage;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class UsageSearchTest {

  private static final long WALL_OFFSET = 1_700_000_000_000L;
  private static final Comparator<Usage> LARGEST_FIRST =
      Comparator.comparingLong((Usage child) -> -child.liveBytes() - child.historyBytes())
          .thenComparing(Usage::prefix);

  private KeySpace tree;
  private long now;

  /** The model: the keys that exist, and the key of every change. */
  private final TreeSet<Bytes> keys = new TreeSet<>();

  private final List<Bytes> changed = new ArrayList<>();

  UsageSearchTest() {
    reset();
  }

  private void reset() {
    keys.clear();
    changed.clear();
    // The small byte limit gives pages of about one kilobyte.
    tree = KeySpace.initial(new HistoryLimits(10, 16 << 10));
    apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
  }

  @Test
  @Tag("gate")
  void everyPrefixAndPermissionGivesTheChildrenOfTheModelInBothOrders() {
    for (int seed = 0; seed < 15; seed++) {
      Random random = new Random(seed);
      reset();
      for (int i = 0; i < 300; i++) {
        if (random.nextInt(25) == 0) {
          delete(KeyRange.withPrefix(text(random, 2, 3)));
        } else {
          put(text(random, 1, 5), random.nextInt(10) == 0 ? 2000 : 10);
        }
      }
      for (int i = 0; i < 40; i++) {
        List<KeyRange> ranges = new ArrayList<>(i % 2 == 0 ? List.of(KeyRange.ALL) : List.of());
        for (int count = 0; count < 3; count++) {
          ranges.add(KeyRange.withPrefix(text(random, 1, 3)));
          ranges.add(KeyRange.of(text(random, 1, 3)));
          ranges.add(between(random));
        }
        check(text(random, 0, 3), ranges, 1 + random.nextInt(4));
      }
    }
  }

  private static KeyRange between(Random random) {
    Bytes common = text(random, 1, 2);
    return new KeyRange(common.concat(text(random, 0, 2)), common.concat(text(random, 0, 2)));
  }

  private void check(Bytes prefix, List<KeyRange> ranges, int limit) {
    Predicate<Bytes> counted =
        key -> key.startsWith(prefix) && ranges.stream().anyMatch(range -> range.contains(key));
    TreeMap<Bytes, long[]> model = new TreeMap<>();
    changed.stream()
        .filter(counted)
        .forEach(key -> model.computeIfAbsent(child(prefix, key), unused -> new long[2])[1]++);
    keys.stream().filter(counted).forEach(key -> model.get(child(prefix, key))[0]++);
    KeyRanges readable = KeyRanges.of(ranges);

    List<Usage> all = pages(prefix, readable, limit, false);
    assertEquals(
        model.entrySet().stream()
            .map(each -> List.of(each.getKey(), each.getValue()[0], each.getValue()[1]))
            .toList(),
        all.stream()
            .map(each -> List.of(each.prefix(), each.keys(), each.recentWrites()))
            .toList());
    assertEquals(
        all.stream().filter(each -> each.keys() > 0).map(Usage::prefix).toList(),
        pages(prefix, readable, limit, true).stream().map(Usage::prefix).toList());

    Result largest = search(prefix, readable, false, Optional.empty(), limit, false);
    assertEquals(all.stream().sorted(LARGEST_FIRST).limit(limit).toList(), largest.children());
    assertEquals(all.size() > limit, largest.more());
    assertEquals(all.stream().mapToLong(Usage::liveBytes).sum(), largest.total().liveBytes());
    assertEquals(all.stream().mapToLong(Usage::historyBytes).sum(), largest.total().historyBytes());
    assertEquals(
        largest.total(), search(prefix, readable, true, Optional.empty(), 1, false).total());
  }

  private static Bytes child(Bytes prefix, Bytes key) {
    int slash = key.utf8().indexOf('/', prefix.length());
    return slash < 0 ? key : key.slice(0, slash + 1);
  }

  @Test
  void theTotalsAreThoseOfTheQuotaAndOfTheHistory() {
    long emptyBytes = tree.treeBytes();
    for (int i = 0; i < 500; i++) {
      put(Bytes.utf8("/d" + i % 7 + "/k" + i % 50), i % 9 == 0 ? 5000 : i);
    }

    Usage total = largest("", 1).total();

    assertEquals(tree.treeBytes() - emptyBytes, total.liveBytes());
    assertEquals(tree.changes().bytes(), total.historyBytes());
  }

  @Test
  void aDeletedPrefixIsListedUntilItsHistoryIsCompacted() {
    for (int i = 0; i < 3000; i++) {
      put(Bytes.utf8("/gone/" + i), 100);
    }
    delete(KeyRange.withPrefix(Bytes.utf8("/gone/")));
    put(Bytes.utf8("/kept"), 1);

    Usage gone = largest("/", 1).children().getFirst();
    assertEquals(new Usage(Bytes.utf8("/gone/"), false, 0, 0, gone.historyBytes(), 6000), gone);
    assertTrue(gone.historyBytes() > 2 * 3000 * 100);

    apply(new Command.Compact(tree.revision()));
    assertEquals(List.of("/kept"), names(largest("/", 9)));
  }

  @Test
  void onlyWritesFromTheGivenTimeOnAreRecent() {
    for (int i = 0; i < 200; i++) {
      put(Bytes.utf8("/a"), 10);
    }
    long time = WALL_OFFSET + now - 149;
    Query query = new Query(Bytes.EMPTY, KeyRanges.ALL, false, Optional.empty(), 1, false, time, 0);

    assertEquals(150, tree.searchUsage(query).total().recentWrites());
  }

  @Test
  @Tag("gate")
  void theLargestOfVeryManyChildrenHaveExactFiguresWhateverTheSizeOfTheSketch() {
    for (int i = 0; i < 25_000; i++) {
      put(Bytes.utf8("/d/" + i), 10);
      if (i % 100 == 0) {
        put(Bytes.utf8("/d/busy"), 200);
        put(Bytes.utf8("/d/gone/" + i), 100);
      }
    }
    delete(KeyRange.withPrefix(Bytes.utf8("/d/gone/")));
    Bytes prefix = Bytes.utf8("/d/");
    List<Usage> sorted =
        pages(prefix, KeyRanges.ALL, 10_000, false).stream().sorted(LARGEST_FIRST).toList();

    assertEquals(sorted.subList(0, 50), largest("/d/", 50).children());
    Query small = new Query(prefix, KeyRanges.ALL, false, Optional.empty(), 2, false, 1, 4096);
    assertEquals(sorted.subList(0, 2), tree.searchUsage(small).children());
  }

  @Test
  @Tag("gate")
  void veryLongNamesShortenAPageButAreAllListed() {
    for (int i = 0; i < 5; i++) {
      put(Bytes.utf8("/" + i + "x".repeat(1 << 20)), 1);
    }

    assertTrue(largest("/", 100).more());
    assertEquals(5, pages(Bytes.utf8("/"), KeyRanges.ALL, 100, false).size());
  }

  @Test
  void aStartBehindThePrefixGivesNoChildren() {
    put(Bytes.utf8("/a/b"), 1);

    Result found =
        search(Bytes.utf8("/a/"), KeyRanges.ALL, true, Optional.of(Bytes.utf8("/b")), 9, false);

    assertEquals(List.of(), found.children());
    assertFalse(found.more());
  }

  private static List<String> names(Result result) {
    return result.children().stream().map(child -> child.prefix().utf8()).toList();
  }

  private Result largest(String prefix, int limit) {
    return search(Bytes.utf8(prefix), KeyRanges.ALL, false, Optional.empty(), limit, false);
  }

  private List<Usage> pages(Bytes prefix, KeyRanges readable, int limit, boolean liveOnly) {
    List<Usage> all = new ArrayList<>();
    for (boolean more = true; more; ) {
      Optional<Bytes> after =
          all.isEmpty() ? Optional.empty() : Optional.of(all.getLast().prefix());
      Result page = search(prefix, readable, true, after, limit, liveOnly);
      all.addAll(page.children());
      more = page.more();
    }
    return all;
  }

  private Result search(
      Bytes prefix,
      KeyRanges readable,
      boolean byName,
      Optional<Bytes> after,
      int limit,
      boolean liveOnly) {
    return tree.searchUsage(
        new Query(prefix, readable, byName, after, limit, liveOnly, 1, 1 << 20));
  }

  /** The alphabet has characters on both sides of the slash. */
  private static Bytes text(Random random, int lengthMin, int lengthMax) {
    StringBuilder text = new StringBuilder();
    for (int rest = random.nextInt(lengthMin, lengthMax + 1); rest > 0; rest--) {
      text.append("//-ab".charAt(random.nextInt(5)));
    }
    return Bytes.utf8(text.toString());
  }

  private void put(Bytes key, int valueBytes) {
    Bytes value = Bytes.adopt(new byte[valueBytes]);
    apply(new Command.Operate(new KeyOperation.Put(key, value, false, false, false)));
    keys.add(key);
    changed.add(key);
  }

  private void delete(KeyRange range) {
    apply(new Command.Operate(new KeyOperation.DeleteRange(range, false)));
    keys.stream().filter(range::contains).forEach(changed::add);
    keys.removeIf(range::contains);
  }

  private void apply(Command command) {
    tree = tree.apply(command, new Stamp(++now, WALL_OFFSET)).after();
  }
}
