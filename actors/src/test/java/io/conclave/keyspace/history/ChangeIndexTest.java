package io.conclave.keyspace.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.fake.FakeDiskValue;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Selects from a history of small pages, in which each revision writes a key of its own. */
final class ChangeIndexTest {
  private static final KeyRange ALL = KeyRange.withPrefix(Bytes.utf8("/"));

  private final ChangeIndex index = new ChangeIndex(16 << 20);
  private KeySpace tree = KeySpace.initial(10).withHistory(new HistoryLimits(10, 40_000));
  private final long first;

  ChangeIndexTest() {
    apply(new Command.RaiseVersion(CommandVersion.INFERRED_MARKS.number));
    first = tree.revision() + 1;
  }

  @Test
  void aRunHasTheKeysOfEachOfItsPages() {
    write(2_700);
    var history = (PagedHistory) tree.changes();
    assertTrue(
        history.openPage() > 2 * ChangeIndex.pagesOfRun(ChangeIndex.TOP_LEVEL),
        history.openPage() + " pages");
    // Each pass adds a level of runs.
    for (int level = 0; level <= ChangeIndex.TOP_LEVEL; level++) {
      assertEquals(List.of(), revisionsOf(KeyRange.of(Bytes.utf8("/none"))));
    }
    for (long page = history.pageOf(first); page < history.openPage(); page++) {
      long revision = history.page(page).last();
      assertEquals(List.of(revision), revisionsOf(KeyRange.of(keyAt(revision))), "page " + page);
    }
  }

  @Test
  void theKeysAndRowsCountTowardsTheLimitUntilTheyAreDropped() {
    write(400);
    assertEquals(400, revisionsOf(ALL).size());
    long ofKeys = index.bytes();
    assertEquals(400, revisionsOf(ALL).size());
    long withBlobs = index.bytes();
    index.sweep();
    long withRows = index.bytes();
    assertTrue(withRows < withBlobs, withBlobs + " bytes, and after a sweep " + withRows);
    assertTrue(0 < ofKeys && ofKeys < withRows, ofKeys + " bytes, and then " + withRows);
    index.sweep();
    assertEquals(withRows, index.bytes());
    for (int second = 2; second < 60; second++) {
      index.sweep();
    }
    assertEquals(0, index.bytes());
  }

  private List<Long> revisionsOf(KeyRange keys) {
    List<Long> found = new ArrayList<>();
    for (long next = first; next <= tree.revision(); ) {
      Selection some = tree.changes().select(next, keys, index, true);
      some.revisions()
          .forEach(changes -> changes.forEach(keys, change -> found.add(change.revision())));
      assertTrue(some.next() > next, "the selection is stuck at " + next);
      next = some.next();
    }
    return found;
  }

  private void write(int count) {
    Bytes value = Bytes.utf8("v".repeat(500));
    for (int i = 0; i < count; i++) {
      apply(
          new Command.Operate(
              new KeyOperation.Put(keyAt(tree.revision() + 1), value, false, false, false)));
    }
  }

  private static Bytes keyAt(long revision) {
    return Bytes.utf8("/key/" + revision);
  }

  private void apply(Command command) {
    KeySpaceBatch batch = tree.batch(bytes -> new FakeDiskValue(bytes, () -> {}));
    batch.apply(command, Stamp.ZERO);
    tree = batch.seal();
  }
}
