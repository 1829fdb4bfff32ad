package io.conclave.keyspace;

import io.conclave.base.Value;
import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Sorts values by their places on the disk. A snapshot that numbers them in this order can be sent
 * without reading the disk at random. Its format is the usual one, because a record may refer to
 * any earlier value.
 */
public final class FileOrder {
  /** Fewer bytes are read quickly in any order. */
  private static final long LARGE_BYTES_MIN = 64 << 20;

  private FileOrder() {}

  /**
   * Returns the large values of the current keys, or none if they are not worth a walk over all
   * keys. The histories have theirs in the order of writing anyway.
   */
  public static List<Value> ofKeys(KeySpace tree) {
    if (tree.largeValueBytes() < Math.max(LARGE_BYTES_MIN, tree.treeHeapBytes())) {
      return List.of();
    }
    List<Value> values = new ArrayList<>();
    tree.storedNodes()
        .forEachRemaining(node -> {
          if (node.content() instanceof PlacedValue value) {
            values.add(value);
          }
        });
    return sorted(values);
  }

  /** Values without a place come first, and keep their order. */
  public static List<Value> sorted(List<Value> values) {
    long[] places = new long[values.size()];
    Arrays.setAll(places, at -> values.get(at) instanceof PlacedValue value ? value.place() : 0);
    // Each place shares a long with its position, and gives up its lowest bits if that needs room.
    int positionBits = Integer.SIZE - Integer.numberOfLeadingZeros(places.length);
    int freeBits = Long.numberOfLeadingZeros(Arrays.stream(places).max().orElse(0)) - 1;
    int lostBits = Math.max(0, positionBits - freeBits);
    Arrays.setAll(places, at -> ((places[at] >> lostBits) << positionBits) | at);
    Arrays.sort(places);
    long positionMask = (1L << positionBits) - 1;
    return Arrays.stream(places).mapToObj(both -> values.get((int) (both & positionMask))).toList();
  }
}
