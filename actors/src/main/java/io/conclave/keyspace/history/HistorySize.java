package io.conclave.keyspace.history;

/**
 * The size of a part of the history, in the terms of {@link ChangeHistory#bytes}, {@link
 * ChangeHistory#heapBytes} and {@link ChangeHistory#storedBytes}.
 */
record HistorySize(long bytes, long heapBytes, long storedBytes) {
  static final HistorySize ZERO = new HistorySize(0, 0, 0);

  HistorySize plus(HistorySize other) {
    return new HistorySize(
        bytes + other.bytes, heapBytes + other.heapBytes, storedBytes + other.storedBytes);
  }

  HistorySize minus(HistorySize other) {
    return new HistorySize(
        bytes - other.bytes, heapBytes - other.heapBytes, storedBytes - other.storedBytes);
  }

  boolean isWithin(long bytesMax, long heapBytesMax) {
    return bytes <= bytesMax && heapBytes <= heapBytesMax;
  }
}
