package io.conclave.keyspace.history;

/**
 * The size of a part of the history, in the terms of {@link ChangeHistory#bytes}, {@link
 * ChangeHistory#heapBytes}, {@link ChangeHistory#storedBytes} and {@link
 * ChangeHistory#removalHeapBytes}.
 */
record HistorySize(long bytes, long heapBytes, long storedBytes, long removalHeapBytes) {
  static final HistorySize ZERO = new HistorySize(0, 0, 0);

  HistorySize(long bytes, long heapBytes, long storedBytes) {
    this(bytes, heapBytes, storedBytes, 0);
  }

  static HistorySize ofRemoval(long bytes, long heapBytes, long storedBytes) {
    return new HistorySize(bytes, heapBytes, storedBytes, heapBytes);
  }

  HistorySize plus(HistorySize other) {
    return new HistorySize(
        bytes + other.bytes,
        heapBytes + other.heapBytes,
        storedBytes + other.storedBytes,
        removalHeapBytes + other.removalHeapBytes);
  }

  HistorySize minus(HistorySize other) {
    return new HistorySize(
        bytes - other.bytes,
        heapBytes - other.heapBytes,
        storedBytes - other.storedBytes,
        removalHeapBytes - other.removalHeapBytes);
  }

  boolean isWithin(long bytesMax, long heapBytesMax) {
    return bytes <= bytesMax && heapBytes <= heapBytesMax;
  }
}
