package io.conclave.etcd.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltWriter.Bucket;
import io.conclave.keyspace.Demand;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.keyspace.state.RevisionGap;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Exports key spaces, and compares them with what the import makes of the files. */
class EtcdExportTest {
  @TempDir Path scratch;

  private KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("export.seeds", 40));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("gate")
  void aRandomStoreSurvivesTheRoundTrip(int seed) throws Exception {
    Random random = new Random(seed);
    // Older command versions keep no history, or a bounded one.
    apply(new Command.RaiseVersion(random.nextInt(4, CommandVersion.ORIGIN.number + 1)));
    for (int steps = random.nextInt(400); steps > 0; steps--) {
      apply(randomCommand(random));
    }
    KeySpace back = roundTrip(tree);
    assertSameV3(tree, back);
    assertEquals(v2Nodes(tree), v2Nodes(back));
    long first = Math.max(tree.changes().first(), back.changes().compacted() + 1);
    for (long revision = first; revision <= tree.revision(); revision++) {
      assertEquals(
          tree.changes().from(revision).map(RevisionChanges::ttlBits),
          back.changes().from(revision).map(RevisionChanges::ttlBits),
          "the TTLs at revision " + revision);
    }
    assertSameV3(back, roundTrip(back));
  }

  @Test
  void thePlanEndsAtTheKeyAtWhichItsClientHasGone() {
    apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number));
    for (int key = 0; key < 100; key++) {
      apply(new Command.Operate(put(Bytes.utf8("/k" + key), Bytes.EMPTY, 0)));
    }
    var keysLeft = new AtomicInteger(10);
    Demand demand = Demand.until(() -> keysLeft.getAndDecrement() <= 0);
    assertThrows(
        IOException.class,
        () -> EtcdExport.of(tree, LogPosition.ORIGIN, ClusterOrigin.NEW, scratch, demand));
    assertEquals(-1, keysLeft.get());
  }

  private Command randomCommand(Random random) {
    long lease = List.of(1L, 2L, -1L, Long.MIN_VALUE).get(random.nextInt(4));
    KeyPath path = KeyPath.of(Bytes.utf8("/" + name(random)));
    Ttl ttl = random.nextBoolean() ? Ttl.PERMANENT : new Ttl.Seconds(100);
    int kind = random.nextInt(100);
    if (kind < 40) {
      return new Command.Operate(put(key(random), value(random), kind < 10 ? lease : 0));
    } else if (kind < 50) {
      List<KeyOperation> writes =
          List.of(
              put(key(random), value(random), 0),
              new KeyOperation.DeleteRange(KeyRange.of(key(random)), false),
              put(key(random), value(random), 0));
      return new Command.Operate(new KeyOperation.Txn(List.of(), writes, List.of()));
    } else if (kind < 55) {
      KeyRange keys = new KeyRange(key(random), key(random));
      return new Command.Operate(new KeyOperation.DeleteRange(keys, false));
    } else if (kind < 75) {
      return new Command.Set(path, value(random), kind < 58, ttl, false);
    } else if (kind < 80) {
      return new Command.Update(path, Bytes.EMPTY, false, ttl, true);
    } else if (kind < 86) {
      return new Command.Delete(path, true, true);
    } else if (kind < 94) {
      return new Command.Grant(lease, 10 + kind);
    } else if (kind < 97) {
      return new Command.Revoke(lease);
    }
    long revision = Math.max(0, tree.revision() - random.nextInt(3) * random.nextInt(30));
    return switch (random.nextInt(5)) {
      case 0 -> new Command.DiscardHistory(revision);
      case 1 -> new Command.RaiseVersion(CommandVersion.ORIGIN.number);
      default -> new Command.Compact(revision);
    };
  }

  private static String name(Random random) {
    return random.nextInt(5) + (random.nextInt(4) > 0 ? "/" + random.nextInt(6) : "");
  }

  private static Bytes key(Random random) {
    return Bytes.utf8((random.nextInt(4) > 0 ? "/" : "") + name(random));
  }

  private static Bytes value(Random random) {
    byte[] value = new byte[random.nextInt(List.of(2, 100, 2000, 20_000).get(random.nextInt(4)))];
    random.nextBytes(value);
    return Bytes.adopt(value);
  }

  private static KeyOperation put(Bytes key, Bytes value, long lease) {
    return new KeyOperation.Put(key, value, lease, false, false, false);
  }

  @Test
  void anEmptyStoreHasEtcdsFirstRevision() throws Exception {
    KeySpace back = roundTrip(tree);
    assertEquals(1, back.revision());
    assertEquals(0, back.keyCount());
    assertEquals(0, back.changes().compacted());
  }

  @Test
  void theRevisionMayBeAboveTheLastChangeOfAKey() throws Exception {
    fill(3);
    apply(new Command.Set(KeyPath.of(Bytes.utf8("/d")), Bytes.EMPTY, true, Ttl.PERMANENT, false));
    try (var export =
        EtcdExport.plan(
            tree, 500, LogPosition.ORIGIN, Map.of(), Map.of(), scratch, Demand.LASTING)) {
      KeySpace back = imported(export);
      assertEquals(500, back.revision());
      assertEquals(events(tree, 1), events(back, 1));
    }
  }

  /** A compaction to the revision before the history would allow a watch that misses deletes. */
  @Test
  void aHistoryThatStartsLateIsMarkedAsCompactedAtItsStart() throws Exception {
    apply(new Command.RaiseVersion(CommandVersion.OPERATE.number)); // It keeps no history.
    for (int i = 0; i < 3; i++) {
      apply(new Command.Operate(put(Bytes.utf8("/k/" + i), Bytes.utf8("v"), 0)));
    }
    long restored = tree.revision();
    assertEquals(restored, roundTrip(tree).changes().compacted());
    fill(2);
    KeySpace back = roundTrip(tree);
    assertEquals(restored + 1, back.changes().compacted());
    assertFalse(back.canReadAt(restored));
    assertSameV3(tree, back);
  }

  @Test
  void skippedRevisionsStayRefusedAndTheHistoryBeforeThemStays() throws Exception {
    fill(3);
    long first = tree.revision();
    apply(new Command.SkipIndexes(5_000_000_000L));
    fill(2);
    long second = tree.revision();
    apply(new Command.SkipIndexes(200));
    KeySpace back = roundTrip(roundTrip(tree));
    assertEquals(
        List.of(
            new RevisionGap(first, first + 5_000_000_000L), new RevisionGap(second, second + 200)),
        back.storage().gaps());
    assertEquals(second + 200, back.revision());
    assertFalse(back.canReadAt(first + 1));
    assertFalse(back.canReadAt(second + 199));
    assertEquals(3, back.at(first).orElseThrow().keyCount());
    assertEquals(events(tree, 1), events(back, 1));
    assertTrue(back.supports(CommandVersion.SKIP_INDEXES), "older formats have no gaps");
  }

  @Test
  void aGapEndsOnlyWithTheCompactionOfAllItsRevisions() throws Exception {
    fill(3);
    long before = tree.revision();
    apply(new Command.SkipIndexes(1000));
    fill(2);
    apply(new Command.Compact(before + 998));
    assertFalse(roundTrip(tree).canReadAt(before + 999));
    apply(new Command.Compact(before + 1001));
    KeySpace back = roundTrip(tree);
    assertFalse(back.canReadAt(before + 999));
    assertFalse(back.supports(CommandVersion.SKIP_INDEXES));
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 4, 5, Long.MAX_VALUE})
  void aGapWithAnImpossibleEndIsDamage(long after) throws Exception {
    fill(3);
    Map<Bytes, Bytes> own = new HashMap<>();
    ConclaveBucket.write(tree, 1, ClusterOrigin.NEW, own::put);
    own.put(Bytes.utf8("gaps/").concat(EtcdExport.number(5)), EtcdExport.number(after));
    Map<String, Bucket> buckets = Map.of(ConclaveBucket.NAME, Bucket.of(own));
    try (var export =
        EtcdExport.plan(tree, 9, LogPosition.ORIGIN, Map.of(), buckets, scratch, Demand.LASTING)) {
      String message =
          String.valueOf(assertThrows(IOException.class, () -> imported(export)).getMessage());
      assertTrue(message.contains("revision"), message);
    }
  }

  /** The keys exceed the heap of the sort, and are deleted in one bulk removal. */
  @Test
  @Tag("gate")
  void manyKeysBeforeTheHistoryAreSortedOnDisk() throws Exception {
    fill(70_000);
    apply(new Command.Compact(tree.revision()));
    long compacted = tree.revision();
    KeyRange most = new KeyRange(Bytes.utf8("/k/1"), Bytes.utf8("/k/9"));
    apply(new Command.Operate(new KeyOperation.DeleteRange(most, false)));
    KeySpace back = roundTrip(tree);
    assertEquals(keys(tree), keys(back));
    assertEquals(keys(tree.at(compacted).orElseThrow()), keys(back.at(compacted).orElseThrow()));
    assertEquals(events(tree, compacted), events(back, compacted));
  }

  private void fill(int count) {
    apply(new Command.RaiseVersion(CommandVersion.VALUE_FILES.number));
    KeySpaceBatch batch = tree.batch();
    for (int i = 0; i < count; i++) {
      batch.apply(new Command.Operate(put(Bytes.utf8("/k/" + i), Bytes.utf8("v"), 0)), Stamp.ZERO);
    }
    tree = batch.seal();
  }

  private void apply(Command command) {
    tree = tree.apply(command, new Stamp(0, tree.index())).after();
  }

  private KeySpace roundTrip(KeySpace source) throws IOException {
    try (EtcdExport export =
        EtcdExport.of(source, new LogPosition(2, 9), ClusterOrigin.NEW, scratch)) {
      return imported(export);
    }
  }

  private KeySpace imported(EtcdExport export) throws IOException {
    Path file = Files.createTempFile(scratch, "snapshot", ".db");
    try (OutputStream out = Files.newOutputStream(file)) {
      export.writeTo(out);
    }
    assertEquals(export.sizeBytes() + SnapshotHash.BYTES, Files.size(file));
    var options = new ImportOptions(false, Optional.empty(), scratch, unused -> {});
    V3Import.Imported imported = V3Import.ofSnapshotFile(file, options);
    assertEquals(List.of(), imported.warnings());
    return imported.tree();
  }

  private static void assertSameV3(KeySpace expected, KeySpace actual) {
    assertTrue(
        actual.revision() >= expected.revision()
            && actual.revision() <= Math.max(1, expected.index()));
    assertEquals(keys(expected), keys(actual));
    assertEquals(leases(expected), leases(actual));
    long compacted = actual.changes().compacted();
    long first = expected.changes().first();
    assertTrue(compacted >= Math.max(expected.changes().compacted(), first - 2));
    assertTrue(compacted <= Math.max(expected.changes().compacted(), first));
    for (long revision = compacted; revision < expected.revision(); revision += 7) {
      if (revision > 0) {
        assertEquals(
            keys(expected.at(revision).orElseThrow()), keys(actual.at(revision).orElseThrow()));
      }
    }
    long from = Math.max(Math.max(compacted, first), expected.clientCompaction() + 1);
    assertEquals(events(expected, from), events(actual, from));
  }

  private static List<KeyValue> keys(KeySpace tree) {
    return List.copyOf(BaseKeys.live(tree, KeyRange.ALL));
  }

  private static List<String> leases(KeySpace tree) {
    List<String> leases = new ArrayList<>();
    tree.allLeases().forEach(lease -> leases.add(lease.id() + " " + lease.seconds()));
    return leases;
  }

  /** Returns the origin of each revision, followed by its changes. */
  private static List<Record> events(KeySpace tree, long from) {
    List<Record> events = new ArrayList<>();
    Optional<RevisionChanges> next = tree.changes().from(from);
    for (; next.isPresent(); next = tree.changes().from(next.get().revision() + 1)) {
      events.add(next.get().origin());
      next.get().forEach(KeyRange.ALL, events::add);
    }
    return events;
  }

  private static List<String> v2Nodes(KeySpace tree) {
    List<String> nodes = new ArrayList<>();
    tree.storedNodes()
        .forEachRemaining(node ->
            nodes.add(
                "%d %s %s %d %d %d"
                    .formatted(
                        node.depth(),
                        node.name(),
                        node.kind(),
                        node.createdIndex(),
                        node.modifiedIndex(),
                        node.deadline())));
    return nodes;
  }

  @Test
  void aGapKeepsItsBytes() {
    fill(3);
    apply(new Command.SkipIndexes(256 - tree.revision()));
    apply(new Command.Set(KeyPath.of("/x"), Bytes.utf8("1"), false, Ttl.PERMANENT, false));
    apply(new Command.SkipIndexes(255));
    Map<Bytes, Bytes> own = new HashMap<>();
    ConclaveBucket.write(tree, 1, ClusterOrigin.NEW, own::put);
    assertEquals(
        Bytes.copyOf(new byte[] {0, 0, 0, 0, 0, 0, 2, 0}),
        own.get(Bytes.utf8("gaps/\0\0\0\0\0\0\1\1")));
  }
}
