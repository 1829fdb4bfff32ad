package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the cache and the heap limit of reads at older revisions. */
final class OldTreesTest {
  private final KeySpace tree = twoVersionsOfEachKey();
  private final long revision = tree.revision() - 1_000;
  private long nanos;

  private static KeySpace twoVersionsOfEachKey() {
    KeySpaceBatch batch = KeySpace.initial(1).batch();
    MemberId one = new MemberId(1);
    var member = new Membership.Member(one, "one", List.of("http://a:2380"), false);
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    batch.apply(new Command.Publish(one, "one", List.of(), CommandCodec.VERSION), Stamp.ZERO);
    for (int i = 0; i < 2_000; i++) {
      Bytes key = Bytes.utf8("/" + i % 1_000);
      var put = new KeyOperation.Put(key, Bytes.utf8("v" + i), false, false, false);
      batch.apply(new Command.Operate(put), Stamp.ZERO);
    }
    return batch.seal();
  }

  private Optional<OldKeys> read(OldTrees old, long at, String from, String to) {
    KeyRange range = new KeyRange(Bytes.utf8(from), Bytes.utf8(to));
    return old.heavy(tree, Map.of(at, List.of(range))).map(trees -> trees.get(at));
  }

  @Test
  void clientsThatPageAtDifferentRevisionsKeepTheirTrees() {
    OldTrees old = new OldTrees(1 << 30, () -> nanos);
    OldKeys first = read(old, revision, "/1", "/5").orElseThrow();
    OldKeys second = read(old, revision + 1, "/1", "/5").orElseThrow();
    assertSame(first, read(old, revision, "/2", "/5").orElseThrow());
    assertSame(second, read(old, revision + 1, "/2", "/5").orElseThrow());
    assertNotSame(first, read(old, revision, "/2", "/6").orElseThrow());
    assertNotSame(first, read(old, revision, "/0", "/5").orElseThrow());
    assertNotSame(first, read(old, revision, "/2", "\0").orElseThrow());
  }

  @Test
  void aTreeExpiresAlthoughItIsInUse() {
    OldTrees old = new OldTrees(1 << 30, () -> nanos);
    OldKeys first = read(old, revision, "/1", "/5").orElseThrow();
    for (int second = 1; second <= 30; second++) {
      nanos += 1_000_000_000;
      old.sweep();
      assertSame(first, read(old, revision, "/1", "/5").orElseThrow());
    }
    nanos++;
    old.sweep();
    assertNotSame(first, read(old, revision, "/1", "/5").orElseThrow());
  }

  @Test
  void aHeavyReadSucceedsUpToAQuarterOfTheHeap() {
    assertTrue(read(new OldTrees(100_000, () -> nanos), revision, "/", "0").isPresent());
    assertEquals(Optional.empty(), read(new OldTrees(10_000, () -> nanos), revision, "/", "0"));
  }
}
