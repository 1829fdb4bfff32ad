package io.conclave.persistence.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ValueCacheTest {
  private final ValueCache cache = new ValueCache(100_000);

  @Test
  void theValuesOfOneEntryCountItOnce() {
    List<StoredValue> first = addViews(40_000, 20);
    addViews(40_000, 20);
    assertTrue(first.stream().allMatch(value -> value.cachedOrNull() != null));
    List<StoredValue> third = addViews(40_000, 20);
    assertTrue(first.stream().allMatch(value -> value.cachedOrNull() == null));
    assertTrue(third.stream().allMatch(value -> value.cachedOrNull() != null));
  }

  @Test
  void aSmallValueCountsWithTheEntryThatItKeepsAlive() {
    StoredValue first = addViews(40_000, 1).getFirst();
    addViews(40_000, 1);
    addViews(40_000, 1);
    assertNull(first.cachedOrNull());
  }

  @Test
  void aValueOfAnEntryThatIsTooLargeIsCopied() {
    assertEquals(2_000, addViews(1 << 20, 1).getFirst().cachedOrNull().retainedBytes());
  }

  private List<StoredValue> addViews(int entryBytes, int count) {
    Bytes entry = Bytes.adopt(new byte[entryBytes]);
    List<StoredValue> values =
        IntStream.range(0, count)
            .mapToObj(n -> new StoredValue(entry.borrow(n * 2_000, (n + 1) * 2_000)))
            .toList();
    values.forEach(value -> cache.add(value, value.read()));
    return values;
  }
}
