package io.conclave.api.v3;

import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.ReadView;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Reply;
import io.conclave.settings.PlannedHeap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/**
 * Reconstructs ranges of keys at older revisions, which may read the disk. Thread-safe. Requests
 * that need more than a few megabytes take turns, which bounds the heap.
 *
 * <p>The last results are cached briefly, for clients that read a range page by page: each next
 * page is a part of the same range at the same revision.
 */
public final class OldTrees {
  static final Reply TOO_LARGE = EtcdError.OLD_KEYS_TOO_LARGE.reply();

  private static final long KEPT_NANOS = 10_000_000_000L;

  /**
   * An entry that is in use expires too: after a snapshot is installed, its values are in files
   * that the member deletes.
   */
  private static final long AGE_NANOS_MAX = 30_000_000_000L;

  private static final int CACHED_MAX = 16;

  /** The heap for one request, and for all cached trees, as divisors of the whole heap. */
  private static final int REQUEST_DIVISOR = 4;

  private static final int CACHE_DIVISOR = 16;

  /** A request that needs more than this fraction of the limit for one request is heavy. */
  private static final int LIGHT_DIVISOR = 64;

  private final long requestBytesMax;
  private final long cacheBytesMax;
  private final LongSupplier nanoTime;
  private final Semaphore heavyTurn = new Semaphore(1, true);

  /** The most recently used entry comes first. */
  private final AtomicReference<List<Cached>> cache = new AtomicReference<>(List.of());

  /**
   * @param releasedBytes what the history had released when the keys were reconstructed
   */
  private record Cached(
      long revision,
      KeyRange range,
      OldKeys keys,
      long releasedBytes,
      long createdNanos,
      long usedNanos) {
    private Cached usedAt(long nanos) {
      return new Cached(revision, range, keys, releasedBytes, createdNanos, nanos);
    }

    private boolean isFresh(long nanos) {
      return nanos - usedNanos <= KEPT_NANOS && nanos - createdNanos <= AGE_NANOS_MAX;
    }

    /** The entry also keeps the nodes of its tree alive that have been replaced since. */
    private long heapBytes(ReadView newest) {
      long released = Math.abs(newest.changes().releasedBytes() - releasedBytes);
      return Math.min(keys.heapBytes() + released, keys.wholeHeapBytes());
    }
  }

  public OldTrees() {
    this(PlannedHeap.maximum(), System::nanoTime);
  }

  OldTrees(long heapBytes, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.requestBytesMax = heapBytes / REQUEST_DIVISOR;
    this.cacheBytesMax = heapBytes / CACHE_DIVISOR;
  }

  /**
   * Returns the keys of the given ranges at each revision, or empty if they need more than a few
   * megabytes.
   *
   * @param wanted revisions that {@code newest} {@linkplain ReadView#canReadAt can read}
   */
  Optional<Map<Long, OldKeys>> light(ReadView newest, Map<Long, List<KeyRange>> wanted) {
    return at(newest, wanted, requestBytesMax / LIGHT_DIVISOR);
  }

  /** Like {@link #light}, but empty only if the keys are {@link #TOO_LARGE}. Waits for its turn. */
  Optional<Map<Long, OldKeys>> heavy(ReadView newest, Map<Long, List<KeyRange>> wanted) {
    heavyTurn.acquireUninterruptibly();
    try {
      return at(newest, wanted, requestBytesMax);
    } finally {
      heavyTurn.release();
    }
  }

  private Optional<Map<Long, OldKeys>> at(
      ReadView newest, Map<Long, List<KeyRange>> wanted, long bytesMax) {
    Map<Long, OldKeys> trees = new HashMap<>();
    long bytesLeft = bytesMax;
    for (Map.Entry<Long, List<KeyRange>> each : wanted.entrySet()) {
      long revision = each.getKey();
      Optional<OldKeys> keys = cached(newest, revision, each.getValue());
      if (keys.isEmpty()) {
        keys = newest.keysAt(revision, each.getValue(), bytesLeft);
        if (keys.isEmpty()) {
          return Optional.empty();
        }
        bytesLeft -= keys.get().heapBytes();
        cacheIfUseful(newest, revision, each.getValue().getFirst(), keys.get());
      }
      trees.put(revision, keys.get());
    }
    return Optional.of(trees);
  }

  /** Returns the keys of the ranges at a revision if they are cached. Never blocks. */
  Optional<OldKeys> cached(ReadView newest, long revision, List<KeyRange> ranges) {
    for (Cached entry : cache.get()) {
      if (entry.revision == revision && ranges.stream().allMatch(entry.range::encloses)) {
        putFirst(newest, entry.usedAt(nanoTime.getAsLong()));
        return Optional.of(entry.keys);
      }
    }
    return Optional.empty();
  }

  private void cacheIfUseful(ReadView newest, long revision, KeyRange range, OldKeys keys) {
    if (!range.isOneKey() && revision < newest.revision()) {
      long releasedBytes = newest.changes().releasedBytes();
      long now = nanoTime.getAsLong();
      putFirst(newest, new Cached(revision, range, keys, releasedBytes, now, now));
    }
  }

  /** The entry stays however large it is. Others are evicted to make room for it. */
  private void putFirst(ReadView newest, Cached used) {
    cache.updateAndGet(entries -> {
      List<Cached> kept = new ArrayList<>(List.of(used));
      long bytes = used.heapBytes(newest);
      for (Cached other : entries) {
        long withOther = bytes + other.heapBytes(newest);
        if (other.keys != used.keys && kept.size() < CACHED_MAX && withOther <= cacheBytesMax) {
          kept.add(other);
          bytes = withOther;
        }
      }
      return kept;
    });
  }

  /** Drops the cached trees that are old or have not been read recently. Called periodically. */
  public void sweep() {
    long now = nanoTime.getAsLong();
    cache.updateAndGet(entries -> entries.stream().filter(entry -> entry.isFresh(now)).toList());
  }

  /** Drops all cached keys, because they may come from a tree that was wrong. */
  void clear() {
    cache.set(List.of());
  }
}
