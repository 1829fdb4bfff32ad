package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.fake.FakeDiskValue;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.history.Selection;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the history of command version 7, with pages of 1 KiB on a disk that counts its reads. */
final class PagedHistoryTest {
  private static final HistoryLimits LIMITS = new HistoryLimits(10, 10_000);
  private static final int ROUNDS = 1_500;
  private static final int LEASES = 2;

  private KeySpace tree = FlatKeyProperties.withRevisions().withHistory(LIMITS);
  private final List<Bytes> disk = new ArrayList<>();
  private int reads;
  private boolean damaged;
  private long time;

  /** A value that is never cached. */
  private Value onDisk(Bytes bytes) {
    return new FakeDiskValue(bytes, this::onRead);
  }

  private void onRead() {
    if (damaged) {
      throw new UnreadableValue(UnreadableValue.Reason.DAMAGED, "damaged");
    }
    reads++;
  }

  private Value keep(Bytes bytes) {
    disk.add(bytes);
    return onDisk(bytes);
  }

  /** Applies a command, which must not read the disk, and returns the revision after it. */
  private long apply(Command command) {
    int before = reads;
    KeySpaceBatch batch = tree.batch(this::keep);
    batch.apply(command, new Stamp(time, 0));
    tree = batch.seal();
    long revision = tree.revision();
    assertEquals(before, reads);
    return revision;
  }

  private long apply(KeyOperation operation) {
    return apply(new Command.Operate(operation));
  }

  private static Put put(String key, String value) {
    return new Put(Bytes.utf8(key), Bytes.utf8(value), false, false, false);
  }

  private static KeyRange key(String key) {
    return KeyRange.of(Bytes.utf8(key));
  }

  private static KeyRange below(String directory) {
    return new KeyRange(Bytes.utf8(directory + "/"), Bytes.utf8(directory + "0"));
  }

  private void updateOften(String key, int times) {
    for (int i = 0; i < times; i++) {
      apply(put(key, "value " + i));
    }
  }

  private static List<KeyValue> read(KeySpace from, KeyRange range) {
    var found = (KeyResult.Found) ((Outcome.Operated) from.read(Range.of(range))).result();
    return List.copyOf(found.keys());
  }

  private List<KeyValue> readAt(long revision, KeyRange range) {
    return read(
        tree.withKeys(tree.keysAt(revision, List.of(range), Long.MAX_VALUE).orElseThrow()), range);
  }

  /** Returns the tree after a snapshot with handles, which must not read the disk. */
  private KeySpace restarted(KeySpace from) {
    int before = reads;
    TreeCodec.Reader snapshot = new TreeCodec.Reader(this::keep);
    TreeCodec.write(from, List.of(), snapshot::accept, snapshot::acceptLarge);
    KeySpace restored = snapshot.finish().withHistory(LIMITS);
    assertEquals(before, reads);
    return restored;
  }

  private KeySpace copied(KeySpace from) {
    TreeCodec.Reader snapshot = new TreeCodec.Reader(this::onDisk);
    TreeCodec.write(from, snapshot::accept);
    return snapshot.finish().withHistory(LIMITS);
  }

  private static List<KeyChange> watch(ChangeHistory history, long from) {
    List<KeyChange> changes = new ArrayList<>();
    for (List<RevisionChanges> some = history.load(from);
        !some.isEmpty();
        some = history.load(some.getLast().revision() + 1)) {
      some.forEach(revision -> revision.forEach(KeyRange.ALL, changes::add));
    }
    return changes;
  }

  private static String randomKey(SplittableRandom random) {
    String name = "k" + random.nextInt(1 + random.nextInt(12));
    return List.of("/a/", "/a/b/", "/c/", "").get(random.nextInt(4)) + name;
  }

  private static KeyRange randomRange(SplittableRandom random) {
    return switch (random.nextInt(5)) {
      case 0 -> KeyRange.ALL;
      case 1 -> below(random.nextBoolean() ? "/a" : "/many");
      case 2 -> new KeyRange(Bytes.utf8(randomKey(random)), Bytes.utf8(randomKey(random)));
      default -> key(randomKey(random));
    };
  }

  private static Command manyKeys(int count) {
    List<KeyOperation> puts =
        IntStream.range(0, count).<KeyOperation>mapToObj(i -> put("/many/" + i, "m")).toList();
    return new Command.Operate(new Txn(List.of(), puts, List.of()));
  }

  private Command randomCommand(SplittableRandom random) {
    String key = randomKey(random);
    String value = "v" + random.nextInt() + (random.nextInt(8) == 0 ? "x".repeat(1100) : "");
    KeyPath path = KeyPath.of(key.startsWith("/") ? key : "/" + key);
    long lease = random.nextInt(LEASES + 1);
    int dice = random.nextInt(200);
    if (dice < 70) {
      return new Command.Operate(
          new Put(Bytes.utf8(key), Bytes.utf8(value), lease, false, false, false));
    } else if (dice < 100) {
      Ttl ttl = dice < 80 ? new Ttl.Seconds(3) : Ttl.PERMANENT;
      return new Command.Set(path, Bytes.utf8(value), dice == 99, ttl, dice < 75);
    } else if (dice < 110) {
      return new Command.Update(path, Bytes.utf8(value), false, Ttl.PERMANENT, false);
    } else if (dice < 130) {
      List<KeyOperation> writes =
          List.of(put(key, value), new DeleteRange(key(randomKey(random)), false), put(key, "2"));
      return new Command.Operate(new Txn(List.of(), writes, List.of()));
    } else if (dice < 160) {
      return new Command.Operate(new DeleteRange(key(key), false));
    } else if (dice < 168) {
      return new Command.Delete(KeyPath.of(dice < 164 ? "/a/b" : "/many"), true, true);
    } else if (dice < 170) {
      return manyKeys(300);
    } else if (dice < 172) {
      return new Command.Operate(new DeleteRange(randomRange(random), false));
    } else if (dice < 174) {
      return new Command.Revoke(lease);
    } else if (dice < 184) {
      return new Command.Grant(1 + lease % LEASES, 1_000);
    } else if (dice < 186) {
      return new Command.Compact(1 + random.nextLong(tree.revision()));
    } else if (dice < 190) {
      return new Command.SetClusterVersion("3.4." + dice);
    }
    return new Command.Sync();
  }

  /**
   * The model is the keys of each tree while it was current, and each change while it was the
   * newest. A second member applies the same log in batches, and restarts between them.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("gate")
  void pastRevisionsAreAsTheyWereWhenTheyWereCurrent(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    NavigableMap<Long, KeySpace> past = new TreeMap<>();
    List<KeyChange> changes = new ArrayList<>();
    List<Bytes> otherDisk = new ArrayList<>();
    KeySpace other = tree;
    KeySpaceBatch batch = null;
    past.put(0L, tree);
    for (int round = 0; round < ROUNDS; round++) {
      String context = "seed " + seed + ", round " + round;
      time += 100;
      Command command = randomCommand(random);
      long before = tree.revision();
      past.put(apply(command), tree);
      if (command instanceof Command.Sync) {
        // Each expired key has a revision of its own, for which the model has no tree.
        LongStream.range(before + 1, tree.revision()).forEach(skipped -> past.put(skipped, null));
      }
      changes.addAll(watch(tree.changes(), before + 1));
      if (batch == null) {
        batch = other.batch(bytes -> otherDisk.add(bytes) ? onDisk(bytes) : bytes);
      }
      batch.apply(command, new Stamp(time, 0));
      if (random.nextInt(40) == 0 || round == ROUNDS - 1) {
        other = random.nextBoolean() ? restarted(batch.seal()) : copied(batch.seal());
        batch = null;
        assertEquals(tree.revision(), other.revision(), context);
        assertEquals(tree.changes().first(), other.changes().first(), context);
        assertEquals(tree.changes().bytes(), other.changes().bytes(), context);
        assertEquals(tree.changes().heapBytes(), other.changes().heapBytes(), context);
        tree = random.nextInt(4) == 0 ? restarted(tree) : tree;
        long from = random.nextLong(tree.changes().firstRetained(), tree.revision() + 1);
        assertEquals(
            changes.stream().filter(change -> change.revision() >= from).toList(),
            watch(tree.changes(), from),
            context);
      }
      long oldest = tree.changes().compacted();
      checkRead(past, random.nextLong(oldest, tree.revision() + 1), randomRange(random), context);
    }
    for (long revision : past.tailMap(tree.changes().compacted()).keySet()) {
      checkRead(past, revision, randomRange(random), "seed " + seed);
    }
    assertEquals(tree, other);
    assertEquals(disk.stream().sorted().toList(), otherDisk.stream().sorted().toList());
  }

  private void checkRead(
      NavigableMap<Long, KeySpace> past, long revision, KeyRange range, String context) {
    KeySpace then = past.floorEntry(revision).getValue();
    if (then != null) {
      assertEquals(read(then, range), readAt(revision, range), context + ", at " + revision);
    }
  }

  @Test
  void aCompactionIntoAPageKeepsItsLaterRevisions() {
    long first = tree.revision() + 1;
    updateOften("a", 200);
    for (int i = 0; i < 200; i++) {
      apply(new Command.Compact(first + i));
      assertEquals(200 - i, watch(restarted(tree).changes(), first + i).size());
    }
  }

  @Test
  void aReadLoadsNoPagesForTheChangesOfOtherKeys() {
    apply(put("/a/changed", "old"));
    apply(put("/a/deleted", "old"));
    long revision = apply(put("/a/same", "old"));
    updateOften("other", 1_000);
    apply(put("/a/changed", "new"));
    updateOften("other", 1_000);
    apply(new DeleteRange(key("/a/deleted"), false));
    for (int i = 0; i < 500; i++) {
      apply(put("/a/temporary", "new"));
      apply(new DeleteRange(key("/a/temporary"), false));
    }
    assertEquals(1, readAt(revision, key("/a/same")).size());
    assertEquals(List.of(), readAt(revision, key("/a/temporary")));
    assertEquals(0, reads);
    assertEquals("old", readAt(revision, key("/a/changed")).getFirst().value().utf8());
    assertEquals(1, reads);
    assertEquals(3, readAt(revision, below("/a")).size());
    assertTrue(reads <= 4, "reads: " + reads);
  }

  @Test
  void aKeyThatChangesAllTheTimeIsFoundInFewPages() {
    long revision = apply(put("hot", "old"));
    updateOften("hot", 3_000);
    assertEquals("old", readAt(revision, key("hot")).getFirst().value().utf8());
    assertTrue(reads <= 2, "reads: " + reads);
  }

  @Test
  @Tag("gate")
  void moreKeysThanOneBatchAreRolledBackWithinTheHeapLimit() {
    String prefix = "/" + "p".repeat(10_000) + "/";
    for (int i = 0; i < 1_000; i++) {
      apply(put(prefix + i, "old"));
    }
    KeySpace old = tree;
    for (int i = 0; i < 1_000; i++) {
      apply(i % 2 == 0 ? put(prefix + i, "new") : new DeleteRange(key(prefix + i), false));
    }
    assertEquals(read(old, KeyRange.ALL), readAt(old.revision(), KeyRange.ALL));
    assertEquals(Optional.empty(), tree.keysAt(old.revision(), List.of(KeyRange.ALL), 10_000));
  }

  @Test
  void onlyOldRevisionsNeedTheDisk() {
    long old = apply(put("a", "old"));
    updateOften("a", 1_000);
    damaged = true;
    ChangeHistory history = tree.changes();
    assertTrue(history.isRecent(tree.revision() - 30));
    assertEquals(31, watch(history, tree.revision() - 30).size());
    assertFalse(history.isRecent(old));
    assertEquals(
        Selection.End.PAGE, history.select(old, key("a"), new ChangeIndex(0), false).end());
    assertThrows(UnreadableValue.class, () -> history.load(old));
    assertThrows(UnreadableValue.class, () -> readAt(old, key("a")));
  }

  @Test
  void compactingToTheSuggestedRevisionMeetsBothLimits() {
    for (int i = 0; i < 2_000; i++) {
      apply(put("a", "x".repeat(i % 10 == 0 ? 2_000 : 20)));
    }
    ChangeHistory full = tree.changes();
    assertTrue(full.storedBytes() > 400_000 && full.heapBytes() < full.bytes() / 3);
    assertEquals(0, full.revisionKeeping(full.bytes(), full.heapBytes()));

    apply(new Command.Compact(full.revisionKeeping(200_000, Long.MAX_VALUE)));
    assertEquals(195_000, tree.changes().bytes(), 5_000);
    apply(new Command.Compact(tree.changes().revisionKeeping(Long.MAX_VALUE, 10_000)));
    assertEquals(9_500, tree.changes().heapBytes(), 500);
    assertEquals(tree.revision(), tree.changes().revisionKeeping(0, 0));
    apply(new Command.Compact(tree.revision()));
    assertEquals(0, tree.changes().revisionKeeping(0, 0));
  }

  @Test
  void aLiveLargeValueDoesNotCountAsHistory() {
    apply(put("a", "x".repeat(100_000)));
    assertTrue(tree.changes().bytes() < 100);
    apply(put("a", "small"));
    assertEquals(100_000, tree.changes().storedBytes());
  }

  @Test
  void compactedPagesAreRetainedForSomeSeconds() {
    long first = apply(put("a", "old"));
    updateOften("a", 1_000);
    long compacted = apply(new Command.Compact(tree.revision()));
    assertEquals(1_001, watch(tree.changes(), first).size());
    long released = tree.changes().releasedBytes();
    time += 10_000;
    apply(new Command.Sync());
    assertEquals(compacted, tree.changes().firstRetained());
    assertEquals(1, watch(tree.changes(), first).size());
    assertTrue(tree.changes().releasedBytes() > released);
  }

  @Test
  void overdueChangesAreReleasedOnceNoWatchNeedsThem() {
    updateOften("a", 500);
    long needed = tree.revision();
    updateOften("a", 500);
    long compacted = apply(new Command.Compact(tree.revision()));
    var held = tree.changes().releasedAt(time + 10_000, needed);
    assertEquals(needed, held.firstRetained());
    assertEquals(501, watch(held, needed).size());
    assertEquals(compacted, held.releasedAt(time + 10_000, compacted + 1).firstRetained());
  }

  @Test
  void onlyTwoLargeRemovalsAreRetained() {
    List<Long> removals = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      apply(manyKeys(1_000));
      removals.add(apply(new Command.Delete(KeyPath.of("/many"), true, true)));
      apply(new Command.Compact(apply(put("a", "1"))));
    }
    assertTrue(tree.changes().firstRetained() > removals.get(0));
    assertTrue(tree.changes().firstRetained() <= removals.get(1));
  }

  @Test
  void aLargeGapBetweenRevisionsClosesThePage() {
    long first = apply(put("a", "old"));
    for (int i = 0; i < 20_000; i++) {
      apply(new Command.SetClusterVersion("3.4.0"));
    }
    long second = apply(put("a", "new"));
    tree = restarted(tree);
    assertEquals("old", readAt(second - 1, key("a")).getFirst().value().utf8());
    apply(new Command.Compact(second));
    assertEquals(first + 1, tree.changes().first());
  }

  @Test
  void theHistoryOfVersion6IsCarriedOverWithItsRetainedChanges() {
    tree = FlatKeyProperties.ofCommandVersion(6).withHistory(LIMITS);
    updateOften("a", 100);
    long compacted = tree.revision() - 10;
    apply(new Command.Compact(compacted));
    long retained = tree.changes().firstRetained();
    List<KeyChange> changes = watch(tree.changes(), retained);
    apply(new Command.Publish(new MemberId(1), "one", List.of(), 7));
    KeySpace other = restarted(tree);
    for (int i = 0; i < 200; i++) {
      apply(put("a", "later"));
      other = other.apply(new Command.Operate(put("a", "later")), Stamp.ZERO).after();
    }
    assertTrue(retained < compacted);
    assertEquals(changes, watch(tree.changes(), retained).subList(0, changes.size()));
    assertEquals("value 89", readAt(compacted, key("a")).getFirst().value().utf8());
    assertEquals(other, tree);
    assertEquals(other.changes().bytes(), tree.changes().bytes());
  }

  /** Never change the expected bytes: pages are stored, and compared between members. */
  @Test
  void aPageHasTheGoldenBytes() {
    tree = KeySpace.initial(LIMITS);
    apply(new Command.RaiseVersion(CommandVersion.VALUE_FILES.number));
    apply(new Command.SetClusterVersion("2.2.0")); // Each of these takes an index.
    apply(new Command.SetClusterVersion("2.3.0"));
    apply(put("/d/a", "1"));
    apply(new Txn(List.of(), List.of(put("/d/a", "2"), put("b", "3")), List.of()));
    apply(new Command.Delete(KeyPath.of("/d"), true, true));
    apply(put("b", "x".repeat(1_024)));
    apply(new DeleteRange(key("b"), false));
    apply(put("c", "y".repeat(1_000)));
    assertEquals(
        "0103000101042f642f6105026103003101010205042f642f61060261040308320502610300310101620802"
            + "6205010701013302000104042f642f6106026104030832010001070162060262070509030802620501070101"
            + "330100010c016206026207050903010001010163ec0702630900"
            + "79".repeat(1_000),
        HexFormat.of().formatHex(disk.getLast().unsafeArray()));
  }

  /** Never change the expected bytes either. */
  @Test
  void aPageWithOriginsHasTheGoldenBytes() {
    tree = KeySpace.initial(LIMITS);
    apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
    apply(
        new Command.WithCaller(
            new Caller.Guest(), false, false, Bytes.utf8("x"), new Command.Operate(put("a", "1"))));
    apply(put("c", "y".repeat(1_020)));
    assertEquals(
        "020100810004434e3d7801010161050261010031010081000001010163800802630200"
            + "79".repeat(1_020),
        HexFormat.of().formatHex(disk.getLast().unsafeArray()));
  }

  @Test
  void aCompactionToAMassDeleteFreesItsValues() {
    for (int key = 0; key < 10; key++) {
      apply(put("k" + key, "x".repeat(1 << 20)));
    }
    var delete = new Command.Operate(new KeyOperation.DeleteRange(KeyRange.ALL, false));
    KeySpaceBatch oneBatch = tree.batch(this::keep);
    oneBatch.apply(delete, Stamp.ZERO);
    long revision = apply(delete);
    assertTrue(tree.storedBytes() >= 10 << 20);

    Outcome inOneBatch = oneBatch.apply(new Command.Compact(revision), Stamp.ZERO).outcome();
    apply(new Command.Compact(revision));

    assertEquals(0, tree.storedBytes());
    assertEquals(revision, tree.changes().first());
    assertEquals(10, watch(tree.changes(), revision).size());
    assertTrue(tree.canReadAt(revision));
    assertEquals(new Outcome.Done(tree.revision()), inOneBatch);
  }
}
