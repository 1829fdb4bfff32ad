package io.conclave.base;

/** Estimates the heap size of a byte array, assuming compact object headers. */
public final class HeapArray {
  private static final int HEADER_BYTES = 12;

  /**
   * G1's region size, as {@code deploy/jvm.options} sets it. An array of at least half a region
   * occupies whole regions.
   */
  private static final int REGION_BYTES = 1 << 20;

  private HeapArray() {}

  /** Returns the size of an array of {@code length} bytes, without the rest of its last region. */
  public static long objectBytesOf(long length) {
    return HEADER_BYTES + length + 7 & -8L;
  }

  /** Returns the bytes of heap that an array of {@code length} bytes occupies. */
  public static long bytesOf(long length) {
    long object = objectBytesOf(length);
    return occupiesRegions(length)
        ? Math.ceilDiv(object, REGION_BYTES) * (long) REGION_BYTES
        : object;
  }

  /** Whether an array of {@code length} bytes occupies whole regions. */
  public static boolean occupiesRegions(long length) {
    return objectBytesOf(length) >= REGION_BYTES / 2;
  }
}
