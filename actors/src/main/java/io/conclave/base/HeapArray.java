package io.conclave.base;

/** Estimates the heap size of a byte array, assuming compact object headers. */
public final class HeapArray {
  private static final int HEADER_BYTES = 12;

  /**
   * G1's region size for heaps up to 2 GiB. An array of at least half a region occupies whole
   * regions.
   */
  private static final int REGION_BYTES = 1 << 20;

  private HeapArray() {}

  /** Returns the bytes of heap that an array of {@code length} bytes occupies. */
  public static long bytesOf(long length) {
    long object = HEADER_BYTES + length + 7 & -8L;
    return object < REGION_BYTES / 2
        ? object
        : Math.ceilDiv(object, REGION_BYTES) * (long) REGION_BYTES;
  }
}
