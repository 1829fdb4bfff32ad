package io.conclave.persistence.snapshot;

import io.conclave.base.Bytes;
import io.conclave.base.HeapTooSmall;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.HeapCount;
import io.conclave.persistence.values.Handle;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;

/**
 * Stops the loading of data shortly before it exhausts the heap. It measures the heap of the whole
 * JVM, because an estimate would refuse data that fits.
 */
public final class HeapRoom {
  /** Room for the allocations between two checks, and for the rest of the start. */
  private static final long MARGIN_BYTES = 12 << 20;

  /** The collector can't fill its regions completely. */
  private static final int WASTE_DIVISOR = 32;

  private HeapRoom() {}

  /** Ends a load. The catcher drops what was loaded, and finds out how much heap is needed. */
  public static final class Exhausted extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /** Throws {@link Exhausted} unless {@code bytes} fit. It may collect garbage first. */
  public static void require(long bytes) {
    if (!fits(bytes)) {
      throw new Exhausted();
    }
  }

  private static boolean fits(long bytes) {
    if (bytes <= unusedBytes()) {
      return true;
    }
    long before = collections();
    System.gc();
    // If the JVM ignores the request, garbage can't be told from data.
    return bytes <= unusedBytes() || collections() == before;
  }

  private static long collections() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }

  /** Returns the room that is left even if no garbage is collected. */
  public static long unusedBytes() {
    Runtime jvm = Runtime.getRuntime();
    long usable = jvm.maxMemory() - jvm.maxMemory() / WASTE_DIVISOR - MARGIN_BYTES;
    return usable - (jvm.totalMemory() - jvm.freeMemory());
  }

  /** Returns the refusal for keys of the given size. */
  public static HeapTooSmall refusal(long keyBytes) {
    return new HeapTooSmall(keyBytes, 0, Runtime.getRuntime().maxMemory());
  }

  /**
   * Reads a snapshot that did not fit once more, only to count it.
   *
   * @param holdsLargeValues as in {@link HeapCount}
   */
  static HeapTooSmall refusal(SnapshotReader.Source<?> snapshot, boolean holdsLargeValues)
      throws IOException {
    HeapCount count = new HeapCount(holdsLargeValues);
    TreeCodec.Reader reader = new TreeCodec.Reader(count, header -> count);
    snapshot.readInto(
        new SnapshotReader.Parts() {
          @Override
          public void tree(Bytes piece) {
            reader.accept(piece);
          }

          @Override
          public void value(Bytes bytes, long offset) {
            reader.acceptLarge(HeapCount.LARGE);
          }

          @Override
          public void handle(Handle handle) {
            reader.acceptLarge(HeapCount.LARGE);
          }
        });
    return refusal(count.bytes());
  }
}
