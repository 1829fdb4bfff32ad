package io.conclave.keyspace;

import static io.conclave.keyspace.StoreRig.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.HistoryValues;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.ValueName;
import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A large delete stays in the history, while its values leave the heap. */
final class LargeDeleteTest {
  private static final int KEYS = 6_000;
  private static final KeyRange SOME = KeyRange.withPrefix(Bytes.utf8("/1"));

  private StoreRig store = new StoreRig(CommandVersion.LARGE_DELETE.number);

  private long deleteAll() {
    store.apply(new Command.Operate(new KeyOperation.DeleteRange(KeyRange.ALL, false)));
    return store.tree.revision();
  }

  private static List<KeyValue> read(KeySpace tree, KeyRange range) {
    var outcome = (Outcome.Operated) tree.read(KeyOperation.Range.of(range));
    return List.copyOf(((KeyResult.Found) outcome.result()).keys());
  }

  private List<KeyChange> events(long revision, KeyRange range) {
    List<KeyChange> events = new ArrayList<>();
    RevisionChanges changes = store.tree.changes().from(revision).orElseThrow();
    changes.forEach(range, events::add);
    assertEquals(events.size(), changes.count(range, true, true));
    return events;
  }

  @Test
  void aRangeThatEndsInsideADirectoryLeavesItsOtherKeys() {
    for (int i = 0; i < 1_100; i++) {
      store.apply(put("/a/" + i, 1));
    }
    List.of("/b/1", "/b/2", "/b/3").forEach(key -> store.apply(put(key, 1)));
    var range = new KeyRange(Bytes.utf8("/"), Bytes.utf8("/b/2"));

    store.apply(new Command.Operate(new KeyOperation.DeleteRange(range, false)));

    assertEquals(
        List.of("/b/2", "/b/3"),
        read(store.tree, KeyRange.ALL).stream().map(each -> each.key().utf8()).toList());
  }

  @Test
  void deletesOfAFullHeapCauseNoCompaction() {
    var policy =
        new CompactionPolicy(Retention.UNLIMITED, new TreeLimit(-1, 6_000_000), 2_000_000, 0);
    for (int round = 0; round < 3; round++) {
      for (int key = 0; key < KEYS; key++) {
        store.apply(put("/dir/" + key, 900));
        assertEquals(Optional.empty(), policy.due(store.tree, true, 0, 1L << 40));
      }
      store.apply(new Command.Delete(KeyPath.of("/dir"), true, true));
    }
  }

  @Test
  @Tag("gate")
  void theDeletedKeysReadTheSameAtEachStepOfPackingAndAfterARestart() {
    store.apply(new Command.Grant(-7, 60));
    for (int i = 0; i < KEYS; i++) {
      Bytes key = Bytes.utf8("/" + i % 50 + (i < 100 ? "" : "/" + i));
      Bytes value = Bytes.utf8("%4d".formatted(i).repeat(i % 400));
      store.apply(
          new Command.Operate(
              new KeyOperation.Put(key, value, i % 3 == 0 ? -7 : 0, false, false, false)));
    }
    KeySpace before = store.tree;
    long revision = deleteAll();
    StoreRig running = new StoreRig();
    running.tree = store.tree;
    for (int step = 0; step < 4; step++) {
      for (KeyRange range : List.of(KeyRange.ALL, SOME, KeyRange.of(Bytes.utf8("/2/152")))) {
        List<KeyValue> expected = read(before, range);
        assertEquals(
            expected,
            events(revision, range).stream().flatMap(event -> event.previous().stream()).toList());
        OldKeys old = store.tree.keysAt(revision - 1, List.of(range), Long.MAX_VALUE).orElseThrow();
        assertEquals(expected, read(store.tree.withKeys(old), range));
      }
      store.fill(250, 900).restart();
      assertEquals(
          running.fill(250, 900).tree.changes().heapBytes(), store.tree.changes().heapBytes());
    }
    assertTrue(store.tree.changes().removalHeapBytes() < before.treeHeapBytes() / 5);
    PagedHistory history = (PagedHistory) store.tree.changes();
    HistoryValues.forEach(
        history,
        value -> true,
        (name, value) -> {
          if (name instanceof ValueName.OfPage inPage) {
            assertEquals(Optional.of(value), HistoryValues.find(history, inPage));
          }
        });
  }

  @Test
  void aCompactionToTheDeleteKeepsItsEventsAndFreesItsValues() {
    List<Bytes> keys =
        read(store.fill(KEYS, 900).tree, KeyRange.ALL).stream().map(KeyValue::key).toList();
    long revision = deleteAll();
    store.fill(100, 900).apply(new Command.Compact(revision));
    store.restart();

    assertEquals(keys, events(revision, KeyRange.ALL).stream().map(KeyChange::key).toList());
    assertTrue(events(revision, SOME).stream().allMatch(event -> event.previous().isEmpty()));
    assertTrue(store.tree.changes().bytes() < 200_000);
    assertEquals(0, store.tree.at(revision).orElseThrow().keyCount());
  }

  @Test
  void aCompactionOfAnEarlierVersionKeepsItsMeaning() {
    store = new StoreRig(CommandVersion.LARGE_DELETE.number - 1).fill(50, 100_000);
    long revision = deleteAll();
    store.apply(new Command.Compact(revision));
    assertEquals(revision + 1, store.tree.changes().first());
  }
}
