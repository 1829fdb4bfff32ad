package io.conclave.etcd;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.conclave.etcd.format.BoltFile;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Damages a file that {@code etcdctl snapshot save} wrote, and imports it. */
final class SnapshotFileFuzzTest {

  private static final int PAGE_BYTES = 4096;
  private static final int HASH_BYTES = 32;
  private static final int ROUNDS = Integer.getInteger("fuzz.rounds", 1500);
  private static final int[] EXTREMES = {0, 1, 2, -1, 0xFFFF, Integer.MAX_VALUE, Integer.MIN_VALUE};

  /** The file is read in several steps, and each of them copies it. */
  private static final int ALLOCATION_PER_BYTE = 16;

  @TempDir private Path scratch;
  private Path file;
  private byte[] sound;

  @BeforeEach
  void unpack() throws IOException {
    Samples.unpackV3(scratch);
    file = scratch.resolve("snapshot.db");
    sound = Files.readAllBytes(file);
  }

  @Test
  void aSoundFileIsAcceptedWithAndWithoutItsHash() throws IOException {
    EtcdData hashed = read(sound);
    EtcdData bare = read(Arrays.copyOf(sound, sound.length - HASH_BYTES));

    assertEquals(62, hashed.counts().keys());
    assertEquals(List.of(), hashed.warnings());
    assertEquals(hashed.fingerprint(), bare.fingerprint());
    assertTrue(bare.warnings().getFirst().contains("has no SHA-256"));
  }

  @Test
  void everyChangedByteIsDetected() {
    Random random = new Random(1);
    for (int round = 0; round < 200; round++) {
      byte[] damaged = sound.clone();
      damaged[random.nextInt(damaged.length)] ^= (byte) (1 << random.nextInt(8));

      assertContains("is damaged", assertThrows(IOException.class, () -> read(damaged)));
    }
  }

  @Test
  void aTruncatedFileIsCalledTruncated() {
    for (int length : List.of(sound.length - 1, sound.length - 31, sound.length / 2, 8192, 5000)) {
      byte[] part = Arrays.copyOf(sound, length);

      assertContains("truncated", assertThrows(IOException.class, () -> read(part)));
    }
  }

  /** Without the hash, damage may go unnoticed. The result must then be a tree that loads. */
  @Test
  @Timeout(300)
  @Tag("gate")
  void damageWithoutAHashIsRefusedOrGivesAUsableTree() throws IOException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    read(sound); // Class loading allocates too.
    int refused = 0;
    for (int seed = 0; seed < ROUNDS; seed++) {
      byte[] damaged = damaged(new Random(seed));
      long before = threads.getCurrentThreadAllocatedBytes();
      Optional<KeySpace> tree = Optional.empty();
      try {
        tree = Optional.of(read(damaged).tree());
      } catch (IOException refusal) {
        assertContains(file.toString(), refusal);
        refused++;
      } catch (RuntimeException bug) {
        throw new AssertionError("seed " + seed, bug);
      }
      long allocated = threads.getCurrentThreadAllocatedBytes() - before;
      assertTrue(allocated < (4 << 20) + ALLOCATION_PER_BYTE * sound.length, "seed " + seed);
      if (tree.isPresent()) {
        TreeCodec.Reader reader = new TreeCodec.Reader();
        TreeCodec.write(tree.get(), List.of(), reader::accept, reader::acceptLarge);
        assertEquals(tree.get(), reader.finish(), "seed " + seed);
      }
    }
    assertTrue(refused > ROUNDS / 10 && refused < ROUNDS, refused + " were refused");
  }

  private byte[] damaged(Random random) {
    ByteBuffer bytes =
        ByteBuffer.wrap(Arrays.copyOf(sound, sound.length - HASH_BYTES)).order(LITTLE_ENDIAN);
    int pages = bytes.limit() / PAGE_BYTES;
    for (int left = 1 + random.nextInt(4); left > 0; left--) {
      int page = random.nextInt(pages) * PAGE_BYTES;
      int word = page + Integer.BYTES * random.nextInt(random.nextBoolean() ? 12 : 100);
      switch (random.nextInt(5)) {
        case 0 -> bytes.put(page + random.nextInt(PAGE_BYTES), (byte) random.nextInt());
        case 1 -> bytes.putInt(word, EXTREMES[random.nextInt(EXTREMES.length)]);
        case 2 -> bytes.putInt(word, random.nextInt(pages));
        case 3 ->
            bytes.put(page + 8, sound, random.nextInt(pages) * PAGE_BYTES + 8, PAGE_BYTES - 8);
        default -> bytes.putLong(32 + Long.BYTES * random.nextInt(5), random.nextInt(2 * pages));
      }
    }
    for (int meta : List.of(16, PAGE_BYTES + 16)) {
      bytes.putLong(meta + 56, BoltFile.checksum(bytes, meta));
    }
    return bytes.array();
  }

  private EtcdData read(byte[] content) throws IOException {
    Files.delete(file); // An earlier result may still read the old file.
    Files.write(file, content);
    return EtcdData.ofSnapshotFile(file, Samples.options(scratch));
  }

  private static void assertContains(String part, IOException refusal) {
    String message = refusal.getMessage();
    assertTrue(message.contains(part) && message.lines().count() == 1, message);
  }
}
