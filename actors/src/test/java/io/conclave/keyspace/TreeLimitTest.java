package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeLimit.Pending;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TreeLimitTest {
  private static final TreeLimit LIMIT = new TreeLimit(10 << 20, 1L << 40);
  private static final KeyPath LARGE = KeyPath.of("/large");

  private final KeySpace full =
      KeySpace.initial(1).apply(set("/large", (9 << 20) + 1_000), Stamp.ZERO).after();

  private static Command.Set set(String key, int bytes) {
    Bytes value = Bytes.adopt(new byte[bytes]);
    return new Command.Set(KeyPath.of(key), value, false, Ttl.PERMANENT, false);
  }

  private Optional<String> refusal(Command command) {
    return LIMIT.refusal(full, command, Pending.NONE).map(TreeLimit.Excess::message);
  }

  @Test
  void aWriteThatFindsNoRoomIsToldWhatToDo() {
    assertEquals(Optional.empty(), refusal(set("/small", 1_000)));
    String cause = refusal(set("/other", 1 << 20)).orElseThrow();
    assertTrue(
        cause.startsWith(
            "database space exceeded: the keys use 9 MiB, the limit is 10 MiB, and this write would"
                + " add 1048"),
        cause);
    assertTrue(cause.endsWith("with a larger --quota-backend-bytes"), cause);
  }

  @Test
  void aWriteThatDoesNotFitTheHeapIsToldWhatToDo() {
    String cause =
        new TreeLimit(-1, 500)
            .refusal(full, set("/small", 600), Pending.NONE)
            .orElseThrow()
            .message();
    assertTrue(cause.startsWith("out of memory for keys: they use 0 MiB, the limit is"), cause);
    assertTrue(
        cause.endsWith(
            "delete keys, or give the members a larger heap (more memory, or -Xmx in JAVA_OPTS)"),
        cause);
  }

  /** They are on disk, where nothing rounds them up to heap regions. */
  @Test
  void largeValuesCountWithTheirLength() {
    KeySpace one = KeySpace.initial(1).apply(set("/a", 530_000), Stamp.ZERO).after();
    KeySpace two = one.apply(set("/b", 530_000), Stamp.ZERO).after();
    assertEquals(530_000, two.treeBytes() - one.treeBytes(), 200);
    assertEquals(0, two.treeHeapBytes() - one.treeHeapBytes(), 200);
  }

  /** Otherwise the histories of old and new members would differ during an upgrade. */
  @Test
  void theHistoryOfEarlierReleasesStillRoundsRemovedValuesUp() {
    StoreRig store = new StoreRig(CommandVersion.VALUE_FILES.number - 1);
    store.apply(set("/dir/sub/a", 530_000));
    long before = store.tree.changes().bytes();
    store.apply(new Command.Delete(KeyPath.of("/dir"), true, true));
    assertEquals(1 << 20, store.tree.changes().bytes() - before, 1000);
  }

  @Test
  void deepKeysCountInAnEmptyStoreAndWhileTheyArePending() {
    var limit = new TreeLimit(0, 40 << 20);
    KeySpace empty = KeySpace.initial(1);
    assertEquals(Optional.empty(), limit.refusal(empty, deepPuts(100), Pending.NONE));
    assertTrue(limit.refusal(empty, deepPuts(400), Pending.NONE).isPresent());
    assertTrue(limit.refusal(empty, deepPuts(100), new Pending(0, 30 << 20)).isPresent());
  }

  private static Command deepPuts(int count) {
    List<KeyOperation> puts =
        IntStream.range(0, count)
            .<KeyOperation>mapToObj(number -> put("/" + number + "/d".repeat(990), 1))
            .toList();
    return new Command.Operate(new KeyOperation.Txn(List.of(), puts, List.of()));
  }

  @Test
  void whatIsUnderWayCounts() {
    Command small = set("/small", 1_000);
    assertEquals(Optional.empty(), LIMIT.refusal(full, small, Pending.NONE));
    assertTrue(LIMIT.refusal(full, small, new Pending(1 << 20, 0)).isPresent());
  }

  @Test
  void whatMakesTheTreeSmallerPassesHoweverFullItIs() {
    KeySpace overfull = full.apply(set("/more", 2 << 20), Stamp.ZERO).after();
    assertEquals(
        Optional.empty(),
        LIMIT.refusal(overfull, new Command.Delete(LARGE, false, false), Pending.NONE));
    assertEquals(Optional.empty(), LIMIT.refusal(overfull, new Command.Sync(), Pending.NONE));
    assertEquals(Optional.empty(), LIMIT.refusal(overfull, set("/large", 5 << 20), Pending.NONE));
    assertTrue(LIMIT.refusal(overfull, set("/large", 10 << 20), Pending.NONE).isPresent());
  }

  /**
   * Otherwise a client that fills the tree would make other clients' registrations and locks
   * expire.
   */
  @Test
  void aTtlCanAlwaysBeRenewed() {
    Command renewal =
        new Command.Set(KeyPath.of("/s/a"), Bytes.utf8("x"), false, new Ttl.Seconds(30), false);
    KeySpace overfull =
        full.apply(renewal, Stamp.ZERO).after().apply(set("/more", 8 << 20), Stamp.ZERO).after();
    assertEquals(Optional.empty(), LIMIT.refusal(overfull, renewal, Pending.NONE));
  }

  private static KeyOperation put(String key, int bytes) {
    return new KeyOperation.Put(Bytes.utf8(key), Bytes.adopt(new byte[bytes]), false, false, false);
  }

  @Test
  void aFullStoreLetsExistingKeysGrowALittle() {
    var limit = new TreeLimit(full.treeBytes(), Long.MAX_VALUE);
    var mark = new Command.Operate(put("/large", (9 << 20) + 1_100));
    assertEquals(Optional.empty(), limit.refusal(full, mark, Pending.NONE));
    assertTrue(limit.refusal(full, mark, new Pending(1 << 20, 0)).isPresent());
    assertTrue(
        limit
            .refusal(full, new Command.Operate(put("/large", (9 << 20) + 9_000)), Pending.NONE)
            .isPresent());
    assertTrue(limit.refusal(full, new Command.Operate(put("/new", 1)), Pending.NONE).isPresent());
  }

  @Test
  void aFullStoreTakesTheLastStatusOfAPod() {
    KeySpace tree =
        full.apply(new Command.RaiseVersion(CommandCodec.VERSION), Stamp.ZERO)
            .after()
            .apply(new Command.Operate(put("/registry/pods/n/a", 3000)), Stamp.ZERO)
            .after();
    var lastStatus = new Command.Operate(put("/registry/pods/n/a", 33_000));
    var byQuota = new TreeLimit(tree.treeBytes(), Long.MAX_VALUE);
    assertEquals(Optional.empty(), byQuota.refusal(tree, lastStatus, Pending.NONE));
    var lowered = new TreeLimit(tree.treeBytes() / 2, Long.MAX_VALUE);
    assertEquals(Optional.empty(), lowered.refusal(tree, lastStatus, Pending.NONE));
    assertTrue(
        byQuota
            .refusal(tree, new Command.Operate(put("/registry/pods/n/b", 1)), Pending.NONE)
            .isPresent());
  }

  /** Without the comparison, many transactions could count on the same delete. */
  @Test
  void aTransactionMakesRoomOnlyWithTheDeletesThatItGuards() {
    var limit = new TreeLimit(full.treeBytes(), Long.MAX_VALUE);
    KeyRange large = KeyRange.of(LARGE.bytes());
    List<KeyOperation> move =
        List.of(new KeyOperation.DeleteRange(large, false), put("/moved", 8 << 20));
    var guard =
        new KeyOperation.Compare(
            large,
            KeyOperation.Target.MOD,
            KeyOperation.Relation.EQUAL,
            full.revision(),
            Bytes.EMPTY);
    assertEquals(
        Optional.empty(),
        limit.refusal(
            full,
            new Command.Operate(new KeyOperation.Txn(List.of(guard), move, List.of())),
            Pending.NONE));
    assertTrue(
        limit
            .refusal(
                full,
                new Command.Operate(new KeyOperation.Txn(List.of(), move, List.of())),
                Pending.NONE)
            .isPresent());
    KeyOperation nested = new KeyOperation.Txn(List.of(guard), move, List.of());
    for (int depth = 0; depth < 60; depth++) {
      nested =
          new KeyOperation.Txn(List.of(guard), List.of(put("/" + depth, 1), nested), List.of());
    }
    assertTrue(
        limit.refusal(full, new Command.Operate(nested), Pending.NONE).orElseThrow().growth()
            > 8 << 20);
  }

  /** The condition may hold by the time the command is applied. */
  @Test
  void aConditionThatFailsNowMakesNoRoom() {
    Bytes value = Bytes.adopt(new byte[8 << 20]);
    KeySpace tree = full.apply(set("/small", 1), Stamp.ZERO).after();
    Command.Condition other = new Command.Condition(true, Bytes.utf8("other"), 0);
    Command swap =
        new Command.CompareAndSwap(KeyPath.of("/small"), value, false, Ttl.PERMANENT, false, other);
    assertTrue(LIMIT.refusal(tree, swap, Pending.NONE).isPresent());
    Command create = new Command.Create(KeyPath.of("/small"), value, false, Ttl.PERMANENT);
    assertTrue(LIMIT.refusal(tree, create, Pending.NONE).isPresent());
  }
}
