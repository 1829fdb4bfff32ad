package io.conclave.etcd;

import static io.conclave.etcd.format.StoredMessages.decode;
import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltFile;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The sample is a file that {@code etcdctl snapshot save} wrote. */
final class BoltFileTest {
  private static final int PAGE_BYTES = 4096;

  @TempDir private Path samples;
  private Path file;
  private ByteBuffer bytes;

  @BeforeEach
  void unpack() throws IOException {
    Samples.unpackV3(samples);
    file = samples.resolve("snapshot.db");
    bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(LITTLE_ENDIAN);
  }

  @Test
  void readsBranchLeafAndOverflowPagesInOrder() throws IOException {
    List<Bytes> values = values();
    assertEquals(62, values.size());
    for (int i = 0; i < 60; i++) {
      assertEquals(
          "%0200d".formatted(i + 1), decode(KeyValue::parse, values.get(i)).value().utf8());
    }
    assertEquals("%020000d".formatted(1), decode(KeyValue::parse, values.get(60)).value().utf8());
  }

  @Test
  void readsInlineBuckets() throws IOException {
    try (BoltFile database = BoltFile.open(file)) {
      assertEquals(Optional.of(Bytes.utf8("3.4.0")), database.get("cluster", "clusterVersion"));
      assertEquals(Optional.empty(), database.get("cluster", "missing"));
      assertEquals(Optional.empty(), database.get("missing", "clusterVersion"));
    }
  }

  @Test
  void usesTheOtherMetaPageIfOneIsTorn() throws IOException {
    for (int page = 0; page < 2; page++) {
      byte[] torn = bytes.array().clone();
      torn[page * PAGE_BYTES + 32]++;
      Files.write(file, torn);
      assertEquals(62, values().size());
    }
  }

  @Test
  void refusesWrongChecksumsOnBothMetaPages() throws IOException {
    bytes.putLong(32, 3).putLong(PAGE_BYTES + 32, 3).putLong(64, -1).putLong(PAGE_BYTES + 64, -1);
    assertDamaged(bytes.array(), "no valid meta page");
  }

  @Test
  void refusesATruncatedFile() throws IOException {
    assertDamaged(Arrays.copyOf(bytes.array(), 3 * PAGE_BYTES), "ends before the last of its");
    assertDamaged(Arrays.copyOf(bytes.array(), 30), "no valid meta page");
  }

  @Test
  void refusesABranchThatPointsToItself() throws IOException {
    for (int page = 2; page < bytes.limit() / PAGE_BYTES; page++) {
      if (bytes.getShort(page * PAGE_BYTES + 8) == 1) {
        bytes.putLong(page * PAGE_BYTES + 24, page);
      }
    }
    assertDamaged(bytes.array(), "do not form a tree");
  }

  @Test
  void reportsRandomDamageOfPageHeadersAsDamage() throws IOException {
    var random = new Random(1);
    int refused = 0;
    for (int round = 0; round < 500; round++) {
      byte[] damaged = bytes.array().clone();
      int page = random.nextInt(damaged.length / PAGE_BYTES);
      damaged[page * PAGE_BYTES + random.nextInt(96)] = (byte) random.nextInt();
      Files.write(file, damaged);
      try {
        values();
      } catch (IOException damage) {
        assertTrue(damage.getMessage().startsWith(file + " is damaged: "), damage::toString);
        refused++;
      }
    }
    assertTrue(refused > 0);
  }

  @Test
  void detectsACommitByAnotherProcess() throws IOException {
    try (BoltFile database = BoltFile.open(file)) {
      assertFalse(database.hasChanged());
      bytes.putLong(64, Long.MAX_VALUE).putLong(72, BoltFile.checksum(bytes, 16));
      Files.write(file, bytes.array());
      assertTrue(database.hasChanged());
    }
  }

  private void assertDamaged(byte[] content, String finding) throws IOException {
    Files.write(file, content);
    String message = assertThrows(IOException.class, this::values).getMessage();
    assertTrue(message.startsWith(file + " is damaged") && message.contains(finding), message);
  }

  private List<Bytes> values() throws IOException {
    List<Bytes> values = new ArrayList<>();
    try (BoltFile database = BoltFile.open(file)) {
      database.forEach("key", (key, value) -> values.add(value));
    }
    return values;
  }
}
