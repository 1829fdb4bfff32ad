package io.conclave.collection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the persistent map with {@link TreeMap}. Retained versions are checked again later. */
final class OrderedMapProperties {
  private static final OrderedMap.Naming<String> TEXT =
      new OrderedMap.Naming<>() {
        @Override
        public byte[] name(String entry) {
          return named(entry);
        }

        @Override
        public int compare(byte[] name, String entry) {
          return java.util.Arrays.compareUnsigned(name, named(entry));
        }
      };

  /** Weighs an entry from 0 to 2, depending on its value, so some overwrites change the weight. */
  private static final class Weights implements OrderedMap.Weighing<String> {
    private int calls;

    @Override
    public byte[] name(String entry) {
      return TEXT.name(entry);
    }

    @Override
    public int compare(byte[] name, String entry) {
      return TEXT.compare(name, entry);
    }

    @Override
    public int weight(String entry) {
      calls++;
      return Math.floorMod(entry.hashCode(), 3);
    }
  }

  /** An entry is {@code name=value}. */
  private static byte[] named(String entry) {
    return entry.substring(0, entry.indexOf('=')).getBytes(UTF_8);
  }

  private record Version(OrderedMap<String> map, List<String> entries) {}

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void behavesAsATreeMapAndKeepsOldVersions(long seed) {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    int names = 1 << random.nextInt(3, 14);
    int growing = random.nextInt(40, 80);
    NavigableMap<String, String> model = new TreeMap<>();
    OrderedMap<String> map = OrderedMap.empty(TEXT);
    List<Version> kept = new ArrayList<>();
    for (int batch = 0; batch < 400; batch++) {
      Object owner = new Object();
      boolean mostlyGrows = batch % 100 < growing;
      for (int i = random.nextInt(1, 60); i > 0; i--) {
        String name = "k" + random.nextInt(names);
        if (random.nextInt(10) < (mostlyGrows ? 8 : 2)) {
          String entry = name + "=" + batch + "." + i;
          model.put(name, entry);
          map = map.with(name.getBytes(UTF_8), entry, owner);
        } else {
          model.remove(name);
          map = map.without(name.getBytes(UTF_8), owner);
        }
      }
      if (batch % 20 == 0) {
        kept.add(new Version(map, List.copyOf(model.values())));
      }
      checkLookups(map, model, names, random);
    }
    kept.add(new Version(map, List.copyOf(model.values())));
    for (Version version : kept) {
      assertEquals(version.entries, all(version.map.iterator()), "seed " + seed);
    }
  }

  /** The map grows to three levels and shrinks to nothing, so inner nodes split and join too. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("gate")
  void weightsAgreeWithSummingInEveryVersion(long seed) {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    Weights weights = new Weights();
    List<byte[]> names = IntStream.range(0, 12_000).mapToObj(OrderedMapProperties::name).toList();
    List<byte[]> order = new ArrayList<>(names);
    OrderedMap<String> map = OrderedMap.empty(weights);
    List<OrderedMap<String>> versions = new ArrayList<>();
    Object owner = new Object();
    for (int pass = 0; pass < 3; pass++) {
      if (seed > 1) {
        Collections.shuffle(order, random);
      }
      for (byte[] name : order) {
        String entry = new String(name, UTF_8) + "=" + random.nextInt(100);
        map = pass < 2 ? map.with(name, entry, owner) : map.without(name, owner);
        if (random.nextInt(20) == 0) {
          owner = new Object();
          if (random.nextInt(60) == 0) {
            versions.add(map);
          }
        }
      }
      if (pass == 0 && seed == 3) {
        map = OrderedMap.ofSorted(weights, all(map.iterator()));
      }
    }
    versions.add(map);
    for (OrderedMap<String> version : versions) {
      int sum = 0;
      for (String entry : version) {
        if (random.nextInt(16) == 0) {
          assertEquals(sum, version.weightBelow(named(entry)), entry);
        }
        sum += weights.weight(entry);
      }
      assertEquals(sum, version.weightBelow(name(names.size())));
    }
  }

  @Test
  void summingWeighsTheEntriesOfOneLeafAtMost() {
    Weights weights = new Weights();
    List<String> entries = IntStream.range(0, 10_000).mapToObj(i -> entry(i)).toList();
    OrderedMap<String> map = OrderedMap.ofSorted(weights, entries);
    weights.calls = 0;
    assertTrue(map.weightBelow(name(9_999)) > 0);
    assertTrue(weights.calls <= OrderedMap.WIDTH, weights.calls + " entries were weighed");
  }

  @Test
  void removingEverythingLeavesAnEmptyMap() {
    OrderedMap<String> map = OrderedMap.empty(TEXT);
    Object owner = new Object();
    for (int i = 0; i < 20_000; i++) {
      map = map.with(name(i), entry(i), owner);
    }
    for (int i = 19_999; i >= 0; i -= 2) {
      map = map.without(name(i), new Object());
    }
    for (int i = 0; i < 20_000; i += 2) {
      assertTrue(!map.isEmpty());
      map = map.without(name(i), owner);
    }
    assertTrue(map.isEmpty());
    assertTrue(!map.iterator().hasNext());
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 63, 64, 65, 4096, 4097, 300_000})
  @Tag("gate")
  void aMapMadeOfSortedEntriesEqualsOneGrownByAppending(int size) {
    List<String> entries = new ArrayList<>();
    OrderedMap<String> grown = OrderedMap.empty(TEXT);
    Object owner = new Object();
    for (int i = 0; i < size; i++) {
      entries.add(entry(i));
      grown = grown.with(name(i), entry(i), owner);
    }
    OrderedMap<String> made = OrderedMap.ofSorted(TEXT, entries);
    assertEquals(entries, all(grown.iterator()));
    assertEquals(entries, all(made.iterator()));
    for (int i = 0; i < size; i += 1 + size / 100) {
      assertEquals(entry(i), made.findOrNull(name(i)));
    }
    assertNull(made.findOrNull(name(size)));
  }

  @Test
  void theWriterOfABatchNeverTouchesAMapMadeOfSortedEntries() {
    OrderedMap<String> made = OrderedMap.ofSorted(TEXT, List.of(entry(1), entry(2)));
    OrderedMap<String> changed = made.with(name(1), "n0000001=other", new Object());
    assertEquals(entry(1), made.findOrNull(name(1)));
    assertEquals("n0000001=other", changed.findOrNull(name(1)));
  }

  private static void checkLookups(
      OrderedMap<String> map,
      NavigableMap<String, String> model,
      int names,
      RandomGenerator random) {
    for (int i = 0; i < 20; i++) {
      String name = "k" + random.nextInt(names);
      assertEquals(model.get(name), map.findOrNull(name.getBytes(UTF_8)));
    }
    assertEquals(model.isEmpty(), map.isEmpty());
  }

  private static byte[] name(int i) {
    return "n%07d".formatted(i).getBytes(UTF_8);
  }

  private static String entry(int i) {
    return "n%07d=%d".formatted(i, i);
  }

  private static List<String> all(Iterator<String> entries) {
    List<String> all = new ArrayList<>();
    entries.forEachRemaining(all::add);
    return all;
  }
}
