package io.conclave.etcd.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevisionSortTest {
  @TempDir Path scratch;

  @ParameterizedTest
  @ValueSource(ints = {1, 10_000, 10_000_000})
  void sortsStablyAndRepeatedlyWithoutAVisibleFile(int heapBytesMax) throws Exception {
    Random random = new Random(heapBytesMax);
    List<Map.Entry<Long, Bytes>> records = new ArrayList<>();
    try (RevisionSort sort = new RevisionSort(scratch, heapBytesMax)) {
      for (int i = 0; i < 1000; i++) {
        Bytes record = Bytes.utf8((i + " ").repeat(random.nextInt(500)));
        records.add(Map.entry(random.nextLong(100), record));
        sort.add(records.getLast().getKey(), record);
      }
      records.sort(Map.Entry.comparingByKey());
      for (int pass = 0; pass < 2; pass++) {
        List<Map.Entry<Long, Bytes>> sorted = new ArrayList<>();
        sort.forEach((revision, record) -> sorted.add(Map.entry(revision, record)));
        assertEquals(records, sorted);
      }
      assertEquals(0, scratch.toFile().list().length);
    }
  }
}
