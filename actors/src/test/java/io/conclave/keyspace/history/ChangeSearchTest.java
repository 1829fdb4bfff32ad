package io.conclave.keyspace.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Stamp;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ChangeSearchTest {

  private static final long WALL_OFFSET = 1_700_000_000_000L;
  private static final KeyRange PREFIX = new KeyRange(Bytes.utf8("/a/"), Bytes.utf8("/a0"));

  /** The small byte limit gives pages of about one kilobyte. */
  private KeySpace tree = KeySpace.initial(new HistoryLimits(10, 16 << 10));

  private long now;

  @Test
  void recordsTheTimeTheUserAndTheCauseThroughPagesAndSnapshots() {
    apply(new Command.RaiseVersion(CommandVersion.VALUE_FILES.number));
    apply(put("/a/old", 0));
    apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
    apply(new Command.Grant(7, 60));
    apply(by(new Caller.Known(Bytes.utf8("ann"), Bytes.EMPTY), "ignored", put("/a/leased", 7)));
    apply(by(new Caller.Guest(), "web", set("/a/ttl", false)));
    apply(set("/a/ttl", true));
    apply(new Command.Revoke(7));
    now += 5000;
    apply(new Command.Sync());
    List<String> expected =
        List.of(
            "0  UNKNOWN",
            "5 ann V3",
            "6 CN=web V2",
            "7  REFRESH",
            "8  LEASE_REVOCATION",
            "5009  TTL_EXPIRY");

    for (int round = 0; round < 2; round++) {
      TreeCodec.Reader reader = new TreeCodec.Reader();
      TreeCodec.write(tree, List.of(), reader::accept, reader::acceptLarge);
      assertEquals(tree, reader.finish());
      assertEquals(
          expected,
          all(PREFIX, false, 100, KeyRanges.ALL).stream()
              .map(ChangeSearch.Change::origin)
              .map(o -> "%d %s %s".formatted(o.time() % WALL_OFFSET, o.user().utf8(), o.cause()))
              .toList());
      for (int i = 0; i < 500; i++) {
        apply(put("/other", 0)); // This closes the page, and drops its objects.
      }
    }
  }

  @Test
  @Tag("gate")
  void everyOrderAndLimitGivesTheChangesThatAWatchGets() {
    for (int seed = 0; seed < 4; seed++) {
      Random random = new Random(seed);
      tree = KeySpace.initial(new HistoryLimits(10, 16 << 10));
      apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
      for (int i = 0; i < 1500; i++) {
        String key = (random.nextInt(20) == 0 ? "/a/" : "/b/") + random.nextInt(5);
        switch (random.nextInt(8)) {
          case 0 -> apply(delete(KeyRange.of(Bytes.utf8(key))));
          case 1 -> apply(random.nextInt(20) == 0 ? delete(PREFIX) : put(key, 0));
          case 2 ->
              apply(
                  random.nextInt(40) == 0
                      ? new Command.Delete(KeyPath.of("/a"), true, true)
                      : put(key, 0));
          default -> apply(put(key, 0));
        }
      }
      apply(new Command.Compact(1 + random.nextInt(300)));
      KeyRanges visible =
          seed % 2 == 0
              ? KeyRanges.ALL
              : KeyRanges.of(
                  List.of(
                      new KeyRange(Bytes.utf8("/"), Bytes.utf8("/a/3")),
                      KeyRange.from(Bytes.utf8("/a/4"))));
      for (KeyRange keys : List.of(PREFIX, KeyRange.of(Bytes.utf8("/a/1")), KeyRange.ALL)) {
        assertEquals(
            watched(keys, KeyRanges.ALL).stream()
                .collect(Collectors.groupingBy(KeyChange::revision, Collectors.counting())),
            keysByRevision(keys));
        List<KeyChange> watched = watched(keys, visible);
        for (int limit : List.of(2, 1000)) {
          assertEquals(texts(watched), found(keys, false, limit, visible));
          List<KeyChange> newestFirst =
              watched.stream().sorted(Comparator.comparingLong(each -> -each.revision())).toList();
          assertEquals(texts(newestFirst), found(keys, true, limit, visible));
        }
      }
    }
  }

  /** Later writes pack the removed keys, so the rounds meet all of their forms. */
  @Test
  @Tag("gate")
  void aLatePartOfALargeDeleteDoesNotVisitTheEarlierKeys() {
    tree = KeySpace.initial(new HistoryLimits(10, 1 << 30));
    apply(new Command.RaiseVersion(CommandCodec.VERSION));
    List<String> keys = IntStream.range(0, 30_000).mapToObj("/a/%05d"::formatted).toList();
    keys.forEach(key -> apply(put(key, 0)));
    apply(delete(PREFIX));
    long at = tree.revision();
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    for (int round = 0; round < 10; round++) {
      for (int skip = 0; skip < keys.size(); skip += 2_999) {
        var query =
            new ChangeSearch.Query(PREFIX, KeyRanges.ALL, at, at, false, skip, 3, 999, true);
        var _ = tree.searchChanges(query); // loads classes and pages
        long before = threads.getCurrentThreadAllocatedBytes();
        ChangeSearch.Result part = tree.searchChanges(query);
        long bytes = threads.getCurrentThreadAllocatedBytes() - before;
        assertEquals(
            keys.subList(skip, skip + 3),
            part.changes().stream().map(change -> change.key().utf8()).toList());
        assertEquals(Optional.of(new ChangeSearch.Position(at, skip + 3)), part.next());
        assertTrue(bytes < 1 << 20, bytes + " bytes to skip " + skip);
      }
      for (int i = 0; i < 1_000; i++) {
        apply(put("/b/k", 0));
      }
    }
  }

  @Test
  void findsTheRevisionAtATime() {
    apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
    Map<Long, Long> revisionsByTime = new TreeMap<>(Map.of(now, 0L));
    for (int i = 0; i < 300; i++) {
      now += 10;
      apply(put("/a/k", 0));
      revisionsByTime.put(now, tree.revision());
      revisionsByTime.put(now + 10, tree.revision());
    }
    revisionsByTime.forEach((time, revision) -> assertEquals(OptionalLong.of(revision), at(time)));

    apply(new Command.Compact(100));
    assertTrue(at(50).isEmpty());
    assertEquals(OptionalLong.of(300), at(now));
  }

  @ParameterizedTest
  @CsvSource({"3, 1, 1", "300, 150, 150", "300, 7, 9", "20000, 3000, 15000"})
  void aTimeAfterAClockThatWasAheadHasTwoCandidates(int count, int firstAhead, int lastAhead) {
    apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
    for (int i = 1; i <= count; i++) {
      long error = i >= firstAhead && i <= lastAhead ? 7_200_000 : 0;
      tree = tree.apply(put("/a/k", 0), new Stamp(10L * i, WALL_OFFSET + error)).after();
    }
    TimeMatch after = match(10L * (lastAhead + 1)).orElseThrow();
    assertEquals(firstAhead - 1, after.lowest(count));
    assertEquals(lastAhead + 1, after.highest(count));
    assertTrue(after.ambiguity(Long::toString).isPresent());
    assertTrue(match(10L * firstAhead - 1).orElseThrow().ambiguity(Long::toString).isEmpty());
  }

  @ParameterizedTest
  @CsvSource({"3, /a", "3, /a/ttl/sub", "1, /a/ttl/sub/0", "300, /a", "3, v3"})
  void deletedKeysKeepTheTtlOfTheirDirectory(int count, String deleted) {
    apply(new Command.RaiseVersion(CommandVersion.INHERITED_TTL.number));
    apply(new Command.Set(KeyPath.of("/a/ttl"), Bytes.EMPTY, true, new Ttl.Seconds(99), false));
    apply(put("/a/plain", 0));
    for (int i = 0; i < count; i++) {
      apply(put("/a/ttl/sub/" + i, 0));
    }
    apply(
        deleted.equals("v3")
            ? delete(PREFIX)
            : new Command.Delete(KeyPath.of(deleted), true, true));
    for (int round = 0; round < 2; round++) {
      TreeCodec.Reader reader = new TreeCodec.Reader();
      TreeCodec.write(tree, List.of(), reader::accept, reader::acceptLarge);
      tree = reader.finish();
      assertEquals(
          count,
          all(PREFIX, false, 10_000, KeyRanges.ALL).stream()
              .filter(change -> change.before().filter(ChangeSearch.State::hasTtl).isPresent())
              .count());
      for (int i = 0; i < 500; i++) {
        apply(put("/other", 0)); // This closes the page, and packs a large removal.
      }
    }
  }

  @Test
  void compactedChangesCanBeSearchedForSomeSeconds() {
    apply(new Command.RaiseVersion(CommandCodec.VERSION));
    long first = tree.revision() + 1;
    for (int i = 0; i < 20; i++) {
      apply(put("/a/k", 0));
    }
    apply(new Command.Compact(tree.revision()));
    var history = (PagedHistory) tree.changes();
    var query =
        new ChangeSearch.Query(PREFIX, KeyRanges.ALL, first, 99, false, 0, 99, 1 << 20, true);
    assertEquals(1, tree.searchChanges(query).changes().size());
    assertEquals(20, ChangeSearch.runWithRetained(history, query).changes().size());
    assertTrue(history.retains(first, now + 9_000));
    assertFalse(history.retains(first, now + 11_000));
  }

  @ParameterizedTest
  @CsvSource({"11000, true", "11000, false", "60000, true", "60000, false"})
  void writesAfterAnIdlePeriodDoNotBringBackCompactedChanges(long idleMillis, boolean compacts) {
    apply(new Command.RaiseVersion(CommandCodec.VERSION));
    for (int i = 0; i < 2; i++) {
      apply(put("/a/k", 0));
      apply(put("/a/k", 0));
      apply(new Command.Compact(tree.revision()));
    }
    long compacted = tree.revision() - 1;
    apply(put("/a/k", 0));
    assertTrue(history().retains(compacted, now + 9_000));
    now += idleMillis;
    for (int i = 0; i < 3; i++) {
      assertFalse(history().retains(compacted, now));
      apply(compacts && i == 0 ? new Command.Compact(tree.revision()) : put("/a/k", 0));
      assertTrue(history().retains(compacted + 1, now + 9_000));
    }
  }

  @Test
  void frequentCompactionsRetainEachChangeForTenToTwentySeconds() {
    apply(new Command.RaiseVersion(CommandCodec.VERSION));
    apply(put("/a/k", 0));
    Map<Long, Long> timesByRevision = new HashMap<>();
    Random random = new Random(1);
    for (int i = 0; i < 100; i++) {
      apply(put("/a/k", 0));
      apply(new Command.Compact(tree.revision()));
      timesByRevision.put(tree.revision() - 1, now);
      now += random.nextInt(7000);
      timesByRevision.forEach((revision, time) ->
          assertTrue(
              history().retains(revision, now) ? now - time < 20_000 : now - time >= 10_000));
    }
  }

  @Test
  @Tag("gate")
  void knowsFromWhichRevisionDeletesHaveTheTtlsOfDirectories() {
    apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
    apply(new Command.Set(KeyPath.of("/a"), Bytes.EMPTY, true, new Ttl.Seconds(99), false));
    assertEquals(0, history().directoryTtlsFrom());
    apply(new Command.RaiseVersion(CommandVersion.INHERITED_TTL.number));
    apply(put("/a/k", 0));
    long upgraded = tree.revision();
    apply(delete(PREFIX));
    assertEquals(upgraded, history().directoryTtlsFrom());

    // The long name makes this a bulk delete, and the tree holds it only once.
    for (int i = 0; i < 600; i++) {
      apply(put("/a/" + "d".repeat(60_000) + "/" + i, 0));
      apply(new Command.Compact(tree.revision()));
    }
    apply(delete(PREFIX));
    apply(put("/a/k", 0));
    assertEquals(tree.revision(), history().directoryTtlsFrom());
  }

  private PagedHistory history() {
    return (PagedHistory) tree.changes();
  }

  private OptionalLong at(long time) {
    return match(time).stream().mapToLong(match -> match.lowest(tree.revision())).findAny();
  }

  private Optional<TimeMatch> match(long time) {
    return TimeSearch.run(tree.changes(), WALL_OFFSET + time, tree.revision());
  }

  private List<KeyChange> watched(KeyRange keys, KeyRanges visible) {
    List<KeyChange> all = new ArrayList<>();
    for (var next = tree.changes().from(0);
        next.isPresent();
        next = tree.changes().from(next.get().revision() + 1)) {
      next.get().forEach(keys, all::add);
    }
    return all.stream().filter(change -> visible.encloses(KeyRange.of(change.key()))).toList();
  }

  private static List<String> texts(List<KeyChange> changes) {
    return changes.stream()
        .map(each -> each.revision() + each.key().utf8() + each.now().isPresent())
        .toList();
  }

  private List<String> found(KeyRange keys, boolean newestFirst, int limit, KeyRanges visible) {
    return all(keys, newestFirst, limit, visible).stream()
        .map(each -> each.revision() + each.key().utf8() + each.after().isPresent())
        .toList();
  }

  private List<ChangeSearch.Change> all(
      KeyRange keys, boolean newestFirst, int limit, KeyRanges visible) {
    List<ChangeSearch.Change> all = new ArrayList<>();
    var next = Optional.of(new ChangeSearch.Position(newestFirst ? Long.MAX_VALUE : 0, 0));
    while (next.isPresent()) {
      long first = newestFirst ? 0 : next.get().revision();
      long last = newestFirst ? next.get().revision() : Long.MAX_VALUE;
      ChangeSearch.Result part =
          tree.searchChanges(
              new ChangeSearch.Query(
                  keys,
                  visible,
                  first,
                  last,
                  newestFirst,
                  next.get().skip(),
                  limit,
                  1 << 20,
                  true));
      all.addAll(part.changes());
      next = part.next();
    }
    return all;
  }

  private Map<Long, Long> keysByRevision(KeyRange keys) {
    Map<Long, Long> counts = new HashMap<>();
    for (long next = tree.revision(); next > 0; ) {
      var query = new RevisionSearch.Query(List.of(keys), 0, next, Bytes.EMPTY, "", 7, 1 << 20);
      RevisionSearch.Result part = RevisionSearch.run((PagedHistory) tree.changes(), query);
      for (RevisionSearch.Summary each : part.revisions()) {
        each.groups().forEach(group -> counts.merge(each.revision(), group.count(), Long::sum));
      }
      next = part.next();
    }
    return counts;
  }

  private void apply(Command command) {
    Command logged = CommandCodec.decode(CommandCodec.encode(command));
    tree = tree.apply(logged, new Stamp(++now, WALL_OFFSET)).after();
  }

  private static Command by(Caller caller, String certificate, Command command) {
    return new Command.WithCaller(caller, false, false, Bytes.utf8(certificate), command);
  }

  private static Command put(String key, long lease) {
    return new Command.Operate(
        new KeyOperation.Put(Bytes.utf8(key), Bytes.utf8("value"), lease, false, false, false));
  }

  private static Command set(String key, boolean refresh) {
    return new Command.Set(KeyPath.of(key), Bytes.EMPTY, false, new Ttl.Seconds(1), refresh);
  }

  private static Command delete(KeyRange keys) {
    return new Command.Operate(new KeyOperation.DeleteRange(keys, false));
  }
}
