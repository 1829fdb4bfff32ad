package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how far back the history reaches. {@link FlatKeyProperties} checks its contents. */
final class ChangeHistoryTest {
  private static final int BYTES_MAX = 10_000;

  private KeySpace tree = FlatKeyProperties.withRevisions();

  private Outcome apply(Command command) {
    KeySpace.Result result = tree.apply(command, Stamp.ZERO);
    tree = result.after();
    return result.outcome();
  }

  private static Put put(String key, String value) {
    return new Put(Bytes.utf8(key), Bytes.utf8(value), false, false, false);
  }

  /** Puts a key and returns the revision of the write. */
  private long puts(String key, String value) {
    return ((Outcome.Operated) apply(new Command.Operate(put(key, value)))).revision();
  }

  private String value(String key, long revision) {
    Range range = Range.of(KeyRange.of(Bytes.utf8(key)));
    KeySpace old = tree.at(revision).orElseThrow();
    var found = (KeyResult.Found) ((Outcome.Operated) old.read(range)).result();
    return found.keys().getFirst().value().utf8();
  }

  private List<String> told() {
    List<String> told = new ArrayList<>();
    for (var next = tree.changes().from(0);
        next.isPresent();
        next = tree.changes().from(next.get().revision() + 1)) {
      List<String> keys = new ArrayList<>();
      next.get().forEachKey(key -> keys.add(key.utf8()));
      told.add(String.join(" ", keys));
    }
    return told;
  }

  @Test
  void aTransactionAndARemovedDirectoryAreOneChangeEach() {
    apply(
        new Command.Operate(
            new Txn(List.of(), List.of(put("/d/a", "1"), put("b", "2")), List.of())));
    apply(new Command.Set(KeyPath.of("/d/e/f"), Bytes.utf8("3"), false, Ttl.PERMANENT, false));
    apply(new Command.Set(KeyPath.of("/d/e/f"), Bytes.EMPTY, false, Ttl.PERMANENT, true));
    apply(new Command.Create(KeyPath.of("/empty"), Bytes.EMPTY, true, Ttl.PERMANENT));
    apply(new Command.Delete(KeyPath.of("/d"), true, true));
    apply(new Command.Delete(KeyPath.of("/empty"), true, true));
    assertEquals(List.of("/d/a b", "/d/e/f", "/d/e/f", "/d/a /d/e/f"), told());
  }

  /** Scripts watch from revision 1 to see everything. */
  @Test
  void allIsKnownOfAClusterThatBeganWithIt() {
    assertEquals(0, tree.changes().first());
    KeySpaceBatch old = KeySpace.initial(10).batch();
    old.apply(
        new Command.Set(KeyPath.of("/a"), Bytes.EMPTY, false, Ttl.PERMANENT, false), Stamp.ZERO);
    assertEquals(2, old.seal().changes().first());
  }

  @Test
  void upToVersion6ItReachesBackAsFarAsItsBytes() {
    tree = FlatKeyProperties.ofCommandVersion(6).withHistory(new HistoryLimits(5, BYTES_MAX));
    long revision = 0;
    for (int i = 0; i < 100; i++) {
      revision = puts("a", "v" + i);
    }
    ChangeHistory changes = tree.changes();
    int size = told().size();
    assertTrue(size > 20 && changes.bytes() <= BYTES_MAX, "size " + size);
    assertEquals(changes.first(), changes.from(0).orElseThrow().revision());
    assertEquals("v99", value("a", revision));
    assertEquals("v" + (99 - size), value("a", changes.first() - 1));
    assertEquals(Optional.empty(), tree.at(changes.first() - 2));
  }

  @Test
  void compactionForgetsWhatWasBefore() {
    puts("a", "1");
    long second = puts("a", "2");
    puts("a", "3");
    assertEquals(new Outcome.Done(tree.index()), apply(new Command.Compact(second)));
    assertEquals("2", value("a", second));
    assertEquals(Optional.empty(), tree.at(second - 1));
    assertEquals(second, tree.changes().from(0).orElseThrow().revision());
    assertEquals(Outcome.Rejected.COMPACTED, apply(new Command.Compact(second)));
    assertEquals(Outcome.Rejected.FUTURE_REVISION, apply(new Command.Compact(tree.index() + 1)));
  }

  @ParameterizedTest
  @ValueSource(ints = {6, 7})
  void aSnapshotBringsAllOfItBack(int version) {
    tree = FlatKeyProperties.ofCommandVersion(version);
    puts("/d/a", "1");
    apply(new Command.Compact(tree.index()));
    apply(new Command.Delete(KeyPath.of("/d"), true, true));
    puts("b", "x".repeat(HeapBytes.SHARED_VALUE_BYTES_MIN));
    KeySpace restored = restored();
    assertEquals(tree.changes(), restored.changes());
    assertEquals(tree.changes().bytes(), restored.changes().bytes());
    assertEquals(tree, restored);
  }

  @Test
  void theRevisionStaysAtAWriteOfSeveralKeys() {
    apply(new Command.Grant(7, 60));
    List<KeyOperation> puts =
        Stream.of("a", "b", "c")
            .<KeyOperation>map(key -> new Put(Bytes.utf8(key), Bytes.EMPTY, 7, false, false, false))
            .toList();
    var written =
        (Outcome.Operated) apply(new Command.Operate(new Txn(List.of(), puts, List.of())));
    assertEquals(written.revision() + 2, tree.index());
    assertEquals(written.revision(), tree.revision());
    assertEquals(written.revision(), restored().revision());
    assertEquals(new Outcome.Done(written.revision()), apply(new Command.Grant(8, 60)));
    assertEquals(Outcome.Rejected.FUTURE_REVISION, apply(new Command.Compact(tree.index())));

    Outcome revoked = apply(new Command.Revoke(7));
    long ofEvents = tree.changes().from(written.revision() + 1).orElseThrow().revision();
    assertEquals(new Outcome.Done(ofEvents), revoked);
    assertEquals(ofEvents, tree.revision());
  }

  private KeySpace restored() {
    TreeCodec.Reader snapshot = new TreeCodec.Reader();
    TreeCodec.write(tree, snapshot::accept);
    return snapshot.finish();
  }

  @ParameterizedTest
  @ValueSource(ints = {6, 7})
  void compactedChangesAreRetainedForSomeSecondsOnThisMemberOnly(int version) {
    tree = FlatKeyProperties.ofCommandVersion(version);
    long first = puts("a", "1");
    puts("a", "2");
    apply(new Command.Compact(puts("a", "3")));
    assertEquals(first, tree.changes().retainedFrom(0).orElseThrow().revision());
    assertEquals(first + 2, restored().changes().retainedFrom(0).orElseThrow().revision());
    assertEquals(tree, restored());

    tree = tree.apply(new Command.Sync(), new Stamp(10_000, 0)).after();
    assertEquals(first + 2, tree.changes().firstRetained());
  }
}
