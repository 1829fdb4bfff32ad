package io.conclave.keyspace.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A key that the index lacks would hide its events from a watch that resumes. */
final class PageKeysTest {
  private static final List<Bytes> KEYS =
      Stream.of("a", "aa", "ab", "b", "ba", "bab", "c", "d", "é").map(Bytes::utf8).toList();

  @Test
  void aUnionHasExactlyTheKeysOfItsParts() {
    var random = new SplittableRandom(1);
    for (int round = 0; round < 200; round++) {
      List<Bytes> all = new ArrayList<>();
      List<List<Bytes>> pages = new ArrayList<>();
      List<PageKeys> parts = new ArrayList<>();
      for (int count = random.nextInt(1, 17); parts.size() < count; ) {
        List<Bytes> changed =
            random.ints(random.nextInt(4), 0, KEYS.size()).mapToObj(KEYS::get).toList();
        all.addAll(changed);
        pages.add(changed);
        parts.add(PageKeys.of(new ArrayList<>(changed)));
      }
      PageKeys union = PageKeys.unionOf(parts);
      for (Bytes key : KEYS) {
        for (KeyRange range :
            List.of(KeyRange.of(key), KeyRange.withPrefix(key), KeyRange.from(key))) {
          int expected = 0;
          for (int part = 0; part < pages.size(); part++) {
            expected |= pages.get(part).stream().anyMatch(range::contains) ? 1 << part : 0;
          }
          assertEquals(expected, union.partsWith(range), () -> range + " in " + pages);
        }
      }
      assertEquals(PageKeys.of(all).heapBytes(), union.heapBytes(), "a key is kept once");
    }
  }
}
