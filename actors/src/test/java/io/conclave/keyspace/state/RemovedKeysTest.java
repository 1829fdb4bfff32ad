package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A delete of many keys must have the effect of deleting them one by one, as earlier releases do.
 */
final class RemovedKeysTest {
  private static final long LEASE = 7;
  private static final Stamp NOW = Stamp.ZERO;
  private static final KeyRange RANGE = new KeyRange(Bytes.utf8("/a/1"), Bytes.utf8("c"));

  /** Has keys that v2 cannot see, keys that are also directories, TTLs and leases. */
  private static KeySpace store(int keys, int valueBytes, boolean hasTtl) {
    KeySpaceBatch batch = FlatKeyProperties.withRevisions().batch();
    batch.apply(new Command.Grant(LEASE, 60), NOW);
    Ttl ttl = hasTtl ? new Ttl.Seconds(100) : Ttl.PERMANENT;
    batch.apply(new Command.Set(KeyPath.of("/a/5"), Bytes.EMPTY, true, ttl, false), NOW);
    var random = new Random(keys);
    List<String> forms = List.of("/a/%d/%d", "/a/%d", "/a/%d//%d", "b%d-%d", "/b/_%d/%d");
    for (int i = 0; i < keys; i++) {
      String key = forms.get(random.nextInt(forms.size())).formatted(random.nextInt(9), i);
      Bytes value = Bytes.utf8("v".repeat(valueBytes) + i);
      var put = new Put(Bytes.utf8(key), value, i % 3 == 0 ? LEASE : 0, false, false, false);
      batch.apply(new Command.Operate(put), NOW);
    }
    return batch.seal();
  }

  private static List<KeyOperation> singleDeletes(List<Bytes> keys) {
    return keys.stream()
        .<KeyOperation>map(key -> new DeleteRange(new KeyRange(key, Bytes.EMPTY), false))
        .toList();
  }

  private static KeySpace.Result run(KeySpace tree, List<KeyOperation> deletes) {
    List<KeyOperation> all = new ArrayList<>(deletes);
    all.addFirst(new Put(Bytes.utf8("/0"), Bytes.EMPTY, 0, false, false, false));
    all.add(new Put(Bytes.utf8("d"), Bytes.EMPTY, LEASE, false, false, false));
    return tree.apply(new Command.Operate(new Txn(List.of(), all, List.of())), NOW);
  }

  private static List<KeyEvent> events(KeySpace.Result result) {
    return result.events().stream().map(LiveEvent::event).toList();
  }

  @ParameterizedTest
  @CsvSource({"2000, 1, true", "2000, 1, false", "8000, 900, false", "8000, 900, true"})
  void aRangeIsDeletedLikeItsKeys(int keys, int valueBytes, boolean hasTtl) {
    KeySpace tree = store(keys, valueBytes, hasTtl);
    var found = (KeyResult.Found) ((Outcome.Operated) tree.read(Range.of(RANGE))).result();
    List<Bytes> names = found.keys().stream().map(KeyValue::key).toList();

    KeySpace.Result expected = run(tree, singleDeletes(names));
    KeySpace.Result actual = run(tree, List.of(new DeleteRange(RANGE, false)));

    assertTrue(events(expected).equals(events(actual)));
    assertTrue(expected.after().equals(actual.after()));
    assertEquals(expected.after().revision(), actual.after().revision());
    assertEquals(expected.after().treeBytes(), actual.after().treeBytes());
    TreeCodec.Reader snapshot = new TreeCodec.Reader();
    TreeCodec.write(actual.after(), snapshot::accept);
    assertTrue(actual.after().equals(snapshot.finish()));
    assertEquals(lastTtls(expected.after()), lastTtls(actual.after()));
  }

  private static BitSet lastTtls(KeySpace tree) {
    return tree.changes().from(tree.revision()).orElseThrow().ttlBits();
  }

  @ParameterizedTest
  @ValueSource(ints = {4000, 9000})
  void aLeaseEndsLikeItsKeys(int keys) {
    KeySpace tree = store(keys, 1, keys < 5000);
    List<KeyOperation> deletes = singleDeletes(tree.lease(LEASE).orElseThrow().keys());
    var revoke = new Command.Revoke(LEASE);

    KeySpace.Result expected =
        tree.apply(new Command.Operate(new Txn(List.of(), deletes, List.of())), NOW);
    KeySpace.Result actual = tree.apply(revoke, NOW);

    assertTrue(events(expected).equals(events(actual)));
    assertEquals(expected.after().history(), actual.after().history());
    assertEquals(
        expected.after().apply(revoke, NOW).after().treeBytes(), actual.after().treeBytes());
    assertEquals(expected.after().index(), actual.after().index());
    assertEquals(lastTtls(expected.after()), lastTtls(actual.after()));
  }
}
