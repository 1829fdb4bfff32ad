package io.conclave.keyspace.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares counting with walking and with a sorted set. The keys are bare or not, are parents of
 * other keys, and have bytes on both sides of the slash.
 */
@Tag("gate")
final class KeyCountProperties {
  private record Version(Directory root, NavigableSet<Bytes> keys) {}

  /** A small alphabet makes a deep tree, and a large one makes directories of several levels. */
  @ParameterizedTest
  @CsvSource({"1, //-a, 7", "2, //!-.0a\u00e9, 5", "3, /!-.0123456789abcdefghij, 5"})
  void countsWhatAWalkVisits(long seed, String alphabet, int lengthMax) {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    TreeEdit edit = new TreeEdit(Directory.EMPTY_ROOT);
    NavigableSet<Bytes> keys = new TreeSet<>();
    List<Version> versions = new ArrayList<>();
    for (int step = 0; step < 30_000; step++) {
      Bytes key = key(random, alphabet, lengthMax);
      if (keys.isEmpty() || random.nextInt(10) < (step < 18_000 ? 9 : 1)) {
        edit.putKey(
            key,
            FileNode.of(FlatKey.name(key), Bytes.EMPTY, 1, 1, Deadline.NEVER, Revisions.first(1)),
            1);
        keys.add(key);
      } else {
        Bytes existing = Objects.requireNonNullElse(keys.ceiling(key), keys.first());
        edit.removeKey(existing);
        keys.remove(existing);
      }
      if (step % 3_000 == 10 || step == 29_999) {
        versions.add(new Version(edit.frozenRoot(), new TreeSet<>(keys)));
      }
    }
    for (Version version : versions) {
      assertEquals(version.keys.size(), KeyCount.of(version.root, KeyRange.ALL));
      for (int i = 0; i < 60; i++) {
        Bytes from = key(random, alphabet, lengthMax);
        Bytes end = key(random, alphabet, lengthMax);
        check(version, i % 4 == 0 ? KeyRange.from(from) : new KeyRange(from, end));
      }
    }
  }

  private static void check(Version version, KeyRange range) {
    int walked = 0;
    for (FlatWalk walk = new FlatWalk(version.root, range); walk.next(); ) {
      walked++;
    }
    String context = range.key().utf8() + " to " + range.end().utf8();
    assertEquals(version.keys.stream().filter(range::contains).count(), walked, context);
    assertEquals(walked, KeyCount.of(version.root, range), context);
    for (int count : new int[] {0, 1, walked / 3, walked}) {
      KeyRange rest = KeyCount.skip(version.root, range, count);
      assertEquals(Math.max(walked - count, Math.min(walked, 1)), KeyCount.of(version.root, rest));
      assertEquals(range.end(), rest.end(), context);
    }
  }

  private static Bytes key(RandomGenerator random, String alphabet, int lengthMax) {
    StringBuilder key = new StringBuilder(random.nextInt(3) == 0 ? "/" : "");
    for (int i = random.nextInt(lengthMax); i >= 0; i--) {
      key.append(alphabet.charAt(random.nextInt(alphabet.length())));
    }
    return Bytes.utf8(key.toString());
  }
}
