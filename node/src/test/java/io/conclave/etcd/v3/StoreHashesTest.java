package io.conclave.etcd.v3;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.raft.core.LogPosition;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StoreHashesTest {
  @ParameterizedTest
  @CsvSource({"40, 40, 0", "40, 45, 30", "900, 5000, 0", "900, 5000, 800"})
  void storesAreComparedWhateverTheirLengthAndCompaction(int shorter, int longer, int compacted) {
    StoreDigest behind = digest(shorter, 0, "good");
    assertTrue(behind.confirms(digest(longer, compacted, "good"), shorter - 16));
    assertTrue(behind.contradicts(digest(longer, compacted, "gold")));
  }

  private static StoreDigest digest(int last, int compacted, String firstValue) {
    var store = new KeySpaceImport(compacted, ValueKeeper.IN_HEAP);
    store.put(Bytes.utf8("first"), Bytes.utf8(firstValue), new Revisions(2, 2, 1), 0);
    for (int at = 3; at <= last; at++) {
      Bytes key = Bytes.utf8("k" + at % 7);
      if (at % 5 == 0) {
        store.delete(key, at);
      } else {
        store.put(key, Bytes.utf8("v".repeat(at % 1500)), new Revisions(at, at, 1), 0);
      }
    }
    return new StoreDigest(
        1,
        "a",
        new LogPosition(2, last),
        last,
        1,
        0,
        0,
        List.of(),
        StoreHashes.keys(store.current()));
  }
}
