package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Expansion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.ResultSize;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the estimate of the heap that a write takes beyond its length, and where it counts. */
final class ExpansionTest {
  private static final String DEEP = "/d".repeat(990);
  private static final long PATH_BYTES = 990 * 128;

  private final StoreRig store = new StoreRig(CommandVersion.LARGE_DELETE.number);

  @Test
  void usualWritesDoNotExpand() {
    assertEquals(0, Expansion.bytesOf(StoreRig.put("/registry/pods/default/web", 1 << 20)));
    assertEquals(0, Expansion.bytesOf(txn(128, i -> put("/registry/pods/default/web-" + i))));
  }

  @Test
  void theEstimateCoversTheDirectoriesOfAnyKeys() {
    var random = new Random(1);
    for (int round = 0; round < 100; round++) {
      String top = "/" + round + "/d".repeat(random.nextInt(300));
      Command command =
          random.nextBoolean()
              ? txn(10, i -> put(top + "/" + i + "/d".repeat(random.nextInt(300))))
              : new Command.Set(KeyPath.of(top), Bytes.EMPTY, false, new Ttl.Seconds(9), false);
      long before = store.tree.treeHeapBytes();
      store.apply(command);
      long grown = store.tree.treeHeapBytes() - before;
      long error = Math.abs(grown - Expansion.bytesOf(command));
      assertTrue(error <= 4_000 + grown / 20, "round " + round + " is off by " + error);
    }
  }

  @Test
  void aSharedPathCountsOnceUnlessAReadKeepsEachCopy() {
    assertTrue(Expansion.bytesOf(txn(100, i -> put(DEEP + "/" + i))) < 2 * PATH_BYTES);
    KeyOperation read = KeyOperation.Range.of(KeyRange.ALL);
    Command mixed = txn(100, i -> i % 2 == 0 ? read : put(DEEP + "/" + i));
    assertTrue(Expansion.bytesOf(mixed) > 50 * PATH_BYTES);
  }

  @Test
  void keptValuesAndLongKeysCountWithTheirCopies() {
    Command keeping =
        txn(1_000, i -> new KeyOperation.Put(Bytes.utf8("k" + i), Bytes.EMPTY, true, false, false));
    assertTrue(Expansion.bytesOf(keeping) > 3_000_000);
    assertTrue(Expansion.bytesOf(txn(100, i -> put(i + "k".repeat(30_000)))) > 8_000_000);
  }

  @Test
  void theDirectoriesOfAnOlderTreeCountAgainstItsLimits() {
    store.apply(txn(20, i -> put("/" + i + DEEP)));
    long revision = store.tree.revision();
    long released = store.tree.changes().releasedBytes();
    store.apply(txn(20, i -> put("/" + i + DEEP)));
    assertTrue(store.tree.changes().releasedBytes() - released > 20 * PATH_BYTES);
    assertTrue(store.tree.keysAt(revision, List.of(KeyRange.ALL), 1 << 20).isEmpty());
    assertTrue(store.tree.keysAt(revision, List.of(KeyRange.ALL), 4 << 20).isPresent());
  }

  @Test
  void aDeleteThatCopiesTheDirectoriesOfV2MustFitBesideThem() {
    for (int i = 0; i < 20; i++) {
      store.apply(txn(1, any -> put("/v3/" + store.tree.revision() + DEEP)));
      store.apply(
          new Command.Set(KeyPath.of("/v2/" + i + DEEP), Bytes.EMPTY, false, Ttl.PERMANENT, false));
    }
    long heap = store.tree.treeHeapBytes() + 20 * PATH_BYTES;
    assertTrue(ResultSize.deletesExceed(store.tree, deletion("/v2/"), heap));
    assertFalse(ResultSize.deletesExceed(store.tree, deletion("/v2/"), 2 * heap));
    assertFalse(ResultSize.deletesExceed(store.tree, deletion("/v2/5"), heap));
    assertFalse(ResultSize.deletesExceed(store.tree, deletion("/v3/"), heap));
  }

  private static KeyOperation deletion(String prefix) {
    return new KeyOperation.DeleteRange(KeyRange.withPrefix(Bytes.utf8(prefix)), false);
  }

  private static KeyOperation put(String key) {
    return new KeyOperation.Put(Bytes.utf8(key), Bytes.EMPTY, false, false, false);
  }

  private static Command txn(int count, IntFunction<KeyOperation> operation) {
    List<KeyOperation> all = IntStream.range(0, count).mapToObj(operation).toList();
    return new Command.Operate(new KeyOperation.Txn(List.of(), all, List.of()));
  }
}
