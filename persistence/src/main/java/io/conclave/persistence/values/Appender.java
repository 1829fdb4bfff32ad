package io.conclave.persistence.values;

import io.conclave.base.Bytes;
import io.conclave.keyspace.ValueStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Appends values to one file after another. It syncs every few megabytes, because one large sync
 * would delay those of the journal. Not thread-safe.
 */
final class Appender {
  /** Callers append about this much at a time. */
  static final int BATCH_BYTES = 256 << 10;

  private static final int REUSED_BYTES_MAX = BATCH_BYTES * 3 / 2;
  private static final long UNSYNCED_BYTES_MAX = 4 << 20;

  /** Each file takes a descriptor, so a new one is larger once the store has this many files. */
  private static final int FILES_PER_STORE = 64;

  private final ValueFileSet files;
  private final long fileBytes;
  private ValueFile currentOrNull;
  private long unsyncedBytes;
  private long completeBytes;
  private ByteBuffer reused = ByteBuffer.allocate(0);

  /**
   * A value to append.
   *
   * @param logIndex see {@link ValueStore#keep}
   */
  record Item(StoredValue value, Bytes bytes, long logIndex) {}

  /**
   * @param fileBytes the size at which a file of a small store is complete
   */
  Appender(ValueFileSet files, long fileBytes) {
    this.files = files;
    this.fileBytes = fileBytes;
  }

  /**
   * Appends the values and moves them to their new place; after a failure, none of them has moved.
   *
   * @param spareBytesMin the {@linkplain ValueDisk#spareBytes space} that must be left afterwards
   * @return the file that now holds them
   */
  ValueFile append(List<Item> batch, long spareBytesMin) throws IOException {
    syncIfDue();
    ByteBuffer joined = join(batch);
    int length = joined.remaining();
    files.requireSpace(length + spareBytesMin);
    if (currentOrNull == null) {
      currentOrNull = files.create();
      completeBytes = Math.max(fileBytes, files.bytes() / FILES_PER_STORE);
    }
    long offset = currentOrNull.size();
    currentOrNull.append(joined, batch.stream().mapToLong(Item::logIndex).max().orElse(0));
    unsyncedBytes += length;
    for (Item item : batch) {
      item.value.moveTo(currentOrNull, offset, item.bytes.checksum());
      offset += item.bytes.length();
    }
    return currentOrNull;
  }

  /** Returns how much callers should append at a time. */
  long batchBytes() {
    return Math.min(BATCH_BYTES, fileBytes / 4);
  }

  /** Returns the bytes of a batch, which are valid until the next call. */
  private ByteBuffer join(List<Item> batch) {
    long length = 0;
    for (Item item : batch) {
      length += item.bytes.length();
    }
    if (length > REUSED_BYTES_MAX) {
      return Bytes.join(batch.stream().map(Item::bytes).toList()).asBuffer();
    }
    if (length > reused.capacity()) {
      reused = ByteBuffer.allocate((int) length);
    }
    reused.clear();
    for (Item item : batch) {
      item.bytes.writeTo(reused);
    }
    return reused.flip();
  }

  private void syncIfDue() throws IOException {
    completeFrom(currentOrNull != null && currentOrNull.isLost() ? 0 : completeBytes);
    if (unsyncedBytes >= UNSYNCED_BYTES_MAX) {
      sync();
    }
  }

  /** Makes all appended bytes durable. */
  void sync() throws IOException {
    if (unsyncedBytes > 0) {
      files.sync(currentOrNull);
      unsyncedBytes = 0;
    }
  }

  void complete() throws IOException {
    completeFrom(0);
  }

  void completeIfHalfFull() throws IOException {
    completeFrom(completeBytes / 2);
  }

  /** Completes the current file if it has at least {@code bytes}. */
  private void completeFrom(long bytes) throws IOException {
    if (currentOrNull != null && currentOrNull.size() >= bytes) {
      sync();
      currentOrNull.complete();
      currentOrNull = null;
    }
  }
}
