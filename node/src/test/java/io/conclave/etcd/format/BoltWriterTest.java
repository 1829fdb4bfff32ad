package io.conclave.etcd.format;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.etcd.format.BoltWriter.Bucket;
import io.conclave.fake.FakeDiskValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BoltWriterTest {
  private static final int PAGE_BYTES = 4096;

  @TempDir Path scratch;

  private final Random random = new Random(1);

  private Bytes randomBytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return Bytes.adopt(bytes);
  }

  private Map<Bytes, Bytes> entries(int count, int keyBytesMax, int valueBytesMax) {
    Map<Bytes, Bytes> entries = new HashMap<>();
    while (entries.size() < count) {
      entries.put(
          randomBytes(1 + random.nextInt(keyBytesMax)),
          randomBytes(random.nextInt(valueBytesMax + 1)));
    }
    return entries;
  }

  private static byte[] write(Map<String, Bucket> buckets) throws IOException {
    BoltWriter writer = BoltWriter.plan(buckets);
    var out = new ByteArrayOutputStream();
    writer.writeTo(out);
    assertEquals(writer.sizeBytes(), out.size());
    return out.toByteArray();
  }

  @ParameterizedTest
  @CsvSource({"0,1,0", "1,1,0", "70000,4,0", "2000,20,9000", "5,9,2000000", "100,32768,10"})
  void theReaderFindsAllEntries(int count, int keyBytesMax, int valueBytesMax) throws Exception {
    Map<Bytes, Bytes> entries = entries(count, keyBytesMax, valueBytesMax);
    byte[] bytes = write(Map.of("a", Bucket.EMPTY, "b", Bucket.of(entries), "c", Bucket.EMPTY));
    Map<Bytes, Bytes> found = new HashMap<>();
    try (BoltFile file = BoltFile.open(Files.write(scratch.resolve("db"), bytes))) {
      file.forEach("b", found::put);
      assertTrue(file.hasBucket("c"));
    }
    assertEquals(entries, found);
  }

  /** bbolt's own check requires the first property, and its rebalancing the second. */
  @Test
  void everyPageIsUsedOnceAndEveryBranchHasTwoChildren() throws Exception {
    for (int count = 0; count < 150; count++) {
      byte[] bytes = write(Map.of("b", Bucket.of(entries(count, 1500, 2000))));
      ByteBuffer file = ByteBuffer.wrap(bytes).order(LITTLE_ENDIAN);
      int root = (int) file.getLong(32) * PAGE_BYTES;
      long bucket = file.getLong(root + 16 + file.getInt(root + 20) + file.getInt(root + 24));
      assertEquals(bytes.length / PAGE_BYTES, 4 + pagesBelow(file, bucket), count + " entries");
    }
  }

  private static int pagesBelow(ByteBuffer file, long page) {
    int at = (int) page * PAGE_BYTES;
    int pages = 1 + file.getInt(at + 12);
    if (file.getShort(at + 8) == BoltFile.BRANCH) {
      int children = file.getShort(at + 10);
      assertTrue(children >= 2, "page " + page + " has one child");
      for (int i = 0; i < children; i++) {
        pages += pagesBelow(file, file.getLong(at + 16 + 16 * i + 8));
      }
    }
    return pages;
  }

  @Test
  void valuesOfSomeKilobytesFillTheirPages() throws Exception {
    Map<Bytes, Bytes> entries = entries(1000, 20, 8000);
    long data = entries.values().stream().mapToLong(Bytes::length).sum();
    assertTrue(BoltWriter.plan(Map.of("b", Bucket.of(entries))).sizeBytes() < data * 1.08);
  }

  @Test
  void aValueIsReadOnlyWhenItIsWritten() throws Exception {
    int[] reads = {0};
    Value counted = new FakeDiskValue(Bytes.utf8("abc"), () -> reads[0]++);
    BoltWriter writer = BoltWriter.plan(Map.of("b", to -> to.put(Bytes.utf8("k"), counted)));
    assertEquals(0, reads[0]);
    writer.writeTo(OutputStream.nullOutputStream());
    assertEquals(1, reads[0]);
  }

  @Test
  void refusesAKeyThatBboltWouldRefuse() {
    Bucket tooLong = to -> to.put(randomBytes(BoltWriter.KEY_BYTES_MAX + 1));
    IOException refused =
        assertThrows(IOException.class, () -> BoltWriter.plan(Map.of("authUsers", tooLong)));
    assertEquals(
        "bucket authUsers of an etcd database can't hold a name of 32769 bytes: the limit is 1 to"
            + " 32768",
        refused.getMessage());
  }
}
