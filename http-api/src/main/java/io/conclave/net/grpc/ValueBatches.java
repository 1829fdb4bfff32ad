package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.TransferBudget;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ValueReads;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/**
 * The stored values that long responses are sending. The readers of the same values share one
 * reservation and one copy of the bytes. Thread-safe.
 */
final class ValueBatches {
  private final ResponseBudget budget;
  private final ConcurrentHashMap<Key, Batch> shared = new ConcurrentHashMap<>();

  /** Compares values by identity, because their own {@code equals} may read the disk. */
  private record Key(List<Value> values) {
    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean equals(Object other) {
      return other instanceof Key(List<Value> others)
          && values.size() == others.size()
          && IntStream.range(0, values.size()).allMatch(at -> values.get(at) == others.get(at));
    }

    @Override
    public int hashCode() {
      return System.identityHashCode(values.getFirst());
    }
  }

  ValueBatches(ResponseBudget budget) {
    this.budget = budget;
  }

  /** Returns a batch that only this reader uses. */
  Batch open(PiecewiseBody reader, long bytes) {
    return new Batch(Optional.empty(), bytes).add(reader);
  }

  /** Returns the batch that all readers of exactly these values use. */
  Batch share(PiecewiseBody reader, long bytes, List<Value> values) {
    return shared.compute(
        new Key(values),
        (key, known) ->
            (known == null || known.isEvicted ? new Batch(Optional.of(key), bytes) : known)
                .add(reader));
  }

  /** Values that are loaded together. It can be evicted while all of its readers stall. */
  final class Batch implements ValueReads {
    private final Optional<Key> key;
    private final long bytes;
    private final Set<PiecewiseBody> readers = ConcurrentHashMap.newKeySet(1);
    private final IdentityHashMap<Value, Bytes> loaded = new IdentityHashMap<>(1);
    private final CompletableFuture<Optional<Reservation>> memory = new CompletableFuture<>();
    private final AtomicBoolean isRequested = new AtomicBoolean();
    private volatile boolean isEvicted;

    private Batch(Optional<Key> key, long bytes) {
      this.key = key;
      this.bytes = bytes;
    }

    private Batch add(PiecewiseBody reader) {
      readers.add(reader);
      return this;
    }

    /** Blocks until the batch has its memory. */
    void awaitMemory() {
      if (!isRequested.getAndSet(true)) {
        CompletableFuture<Optional<Reservation>> turn = budget.awaitBatch(bytes);
        var _ = turn.thenAccept(this::onReserved);
        var unusedToo = memory.whenComplete((done, canceled) -> turn.cancel(false));
      }
      try {
        memory.get();
      } catch (InterruptedException | ExecutionException closed) {
        throw new CancellationException();
      }
    }

    private void onReserved(Optional<Reservation> granted) {
      Reservation held = granted.orElseThrow();
      held.awaitReaders(() -> readers.stream().allMatch(PiecewiseBody::isStalled), this::evict);
      if (!memory.complete(granted)) {
        held.release();
      }
    }

    private void evict() {
      isEvicted = true;
      readers.forEach(PiecewiseBody::evict);
    }

    /** Reads a value once for all readers. Blocks. */
    @Override
    public synchronized Bytes bytesOrNull(Value value) {
      return loaded.computeIfAbsent(value, ValueReads.UNCACHED::bytesOrNull);
    }

    /** Frees the batch if this was its last reader. */
    void leave(PiecewiseBody reader) {
      readers.remove(reader);
      // A reader joins inside the map's lock, so none can join a batch that has left the map.
      key.ifPresent(values ->
          shared.computeIfPresent(
              values, (same, known) -> known == this && readers.isEmpty() ? null : known));
      if (key.map(shared::get).orElse(null) != this && readers.isEmpty()) {
        TransferBudget.abandon(memory);
      }
    }
  }
}
