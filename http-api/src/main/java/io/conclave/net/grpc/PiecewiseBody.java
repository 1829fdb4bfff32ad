package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.DiskValue;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Holder;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ReadThreads.Pool;
import io.conclave.reading.ValueLoader;
import io.conclave.reading.ValueReads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;

/**
 * One response message that is encoded while the client reads it. A virtual thread encodes it and
 * waits whenever the connection has not taken the previous piece. So the memory does not depend on
 * the size of the message, and the event loop only copies finished pieces.
 *
 * <p>Stored values are loaded in batches, as the encoder reaches them. The current batch is counted
 * in the budget, so a stalled client holds one batch at most and can be evicted. The encoder's
 * calls block, and throw {@link CancellationException} once the response is closed or evicted.
 */
public final class PiecewiseBody implements StreamedBody, ValueLoader {
  /** The piece in the encoder and its copy, one in the handover, and one in the connection. */
  static final int PIECES_IN_MEMORY = 4;

  /** A batch ends when it reaches this size. It amortizes the switch to a reading thread. */
  private static final long BATCH_BYTES = 128 << 10;

  private volatile Runnable wakeUp = () -> {};

  /** It needs no timeout, because the connection and the budget end a response that stalls. */
  private final Handover<Bytes> pieces = new Handover<>(() -> wakeUp.run(), Handover.NO_TIMEOUT);

  private final Reservation reservation;
  private final Runnable untrack;
  private final Thread encoder;
  private final LongResponses responses;

  /** The batch that is being sent. Only the encoder uses it. */
  private Optional<ValueBatches.Batch> current = Optional.empty();

  private volatile BooleanSupplier waitsForMember = () -> false;
  private final Holder holder = Holder.of(this::evict, () -> waitsForMember.getAsBoolean());
  private boolean begun;
  private long batchBytes = BATCH_BYTES;

  /** The bytes that the connection has yet to take. It is positive only for measured content. */
  private final AtomicLong untaken = new AtomicLong();

  /** Writes a whole response to a body, in pieces of about {@code pieceBytes}. */
  @FunctionalInterface
  public interface Content {
    void write(PiecewiseBody body, int pieceBytes) throws LongReply.Refused;
  }

  PiecewiseBody(LongResponses responses, Reservation reservation, int pieceBytes, Content content) {
    this.responses = responses;
    this.reservation = reservation;
    this.encoder = Thread.ofVirtual().unstarted(() -> encode(content, pieceBytes));
    this.untrack = responses.track(this::evict);
  }

  private void encode(Content content, int pieceBytes) {
    try {
      Protobuf.yieldToOthers();
      content.write(this, pieceBytes);
      pieces.finish(Status.OK);
    } catch (CancellationException alreadyClosed) {
      // An eviction before begin() had no connection to wake.
      pieces.failure().ifPresentOrElse(pieces::abort, pieces::remove);
    } catch (LongReply.Refused refused) {
      pieces.abort(refused.status());
    } catch (RuntimeException failure) {
      pieces.abort(responses.statusOf(failure));
    } finally {
      releaseBatch();
    }
  }

  /** Declares the length of the content before its first piece, so that it forms one chunk. */
  void announce(long bytes) {
    untaken.set(bytes);
  }

  /**
   * Returns the size of the pieces for content that has been measured. The connection must then
   * {@linkplain #recordProgress report progress} within each piece.
   */
  int enlargePieces(int pieceBytes, long contentBytes) {
    int enlarged = LongResponses.growForLargePieces(reservation, pieceBytes, contentBytes);
    batchBytes = Math.max(BATCH_BYTES, enlarged);
    return enlarged;
  }

  /** Records that the client has read more, so that it does not count as stalled. */
  void recordProgress(int bytes) {
    reservation.recordProgress(bytes);
  }

  /** Tells the body how to find out that its connection, and not its client, is slow. */
  void sendThrough(Holder connection) {
    waitsForMember = connection::waitsForMember;
  }

  @Override
  public void onBlocked(int bytes, Holder connection) {
    sendThrough(connection);
    reservation.awaitClient(holder);
  }

  boolean isStalled() {
    return reservation.isStalled();
  }

  /** Blocks until the connection can take the piece. */
  public void put(Bytes piece) {
    try {
      pieces.send(piece);
    } catch (IOException alreadyClosed) {
      throw new CancellationException();
    }
    Protobuf.yieldToOthers();
  }

  @Override
  public <T> Iterator<T> loaded(
      Iterator<T> elements,
      ToLongFunction<T> storedBytes,
      BiFunction<T, ValueReads, T> withValuesOrNull) {
    return new Iterator<>() {
      private final Queue<T> ready = new ArrayDeque<>();

      /**
       * The search for neighbours ends once most values of a batch have none, because it then costs
       * more than it saves.
       */
      private boolean findsNeighbours = true;

      @Override
      public boolean hasNext() {
        return !ready.isEmpty() || elements.hasNext();
      }

      @Override
      public T next() {
        if (ready.isEmpty()) {
          T first = elements.next();
          if (storedBytes.applyAsLong(first) == 0) {
            return first;
          }
          loadBatch(first);
        }
        return ready.remove();
      }

      /** An element without stored values ends the batch, because it may load batches itself. */
      private void loadBatch(T first) {
        List<T> batch = new ArrayList<>(List.of(first));
        long bytes = storedBytes.applyAsLong(first);
        for (long last = bytes; last > 0 && bytes < batchBytes && elements.hasNext(); ) {
          batch.add(elements.next());
          last = storedBytes.applyAsLong(batch.getLast());
          bytes += last;
        }
        releaseBatch();
        boolean isShared = batch.size() == 1;
        ValueBatches.Batch memory =
            isShared
                ? responses.batches().share(PiecewiseBody.this, bytes, valuesOf(batch))
                : responses.batches().open(PiecewiseBody.this, bytes);
        current = Optional.of(memory);
        memory.awaitMemory();
        ready.addAll(
            responses
                .threads()
                .await(() -> isShared ? with(batch, memory) : read(batch), Pool.VALUES));
      }

      private List<Value> valuesOf(List<T> batch) {
        List<Value> values = new ArrayList<>(batch.size());
        with(
            batch,
            value -> {
              values.add(value);
              return Bytes.EMPTY;
            });
        return values;
      }

      /**
       * The first pass only collects the values that are not cached, so that neighbours can be read
       * together.
       */
      private List<T> read(List<T> batch) {
        if (!findsNeighbours) {
          return with(batch, ValueReads.UNCACHED);
        }
        List<Value> values = valuesOf(batch);
        values.removeIf(value -> value.cachedOrNull() != null);
        IdentityHashMap<Value, Bytes> neighbours =
            !values.isEmpty() && values.getFirst() instanceof DiskValue first
                ? first.readNeighbours(values)
                : new IdentityHashMap<>();
        findsNeighbours = 2 * neighbours.size() >= values.size();
        return with(
            batch,
            value ->
                neighbours.containsKey(value)
                    ? neighbours.get(value)
                    : ValueReads.UNCACHED.bytesOrNull(value));
      }

      private List<T> with(List<T> batch, ValueReads reads) {
        return batch.stream()
            .map(each ->
                storedBytes.applyAsLong(each) == 0 ? each : withValuesOrNull.apply(each, reads))
            .toList();
      }
    };
  }

  private void releaseBatch() {
    current.ifPresent(batch -> batch.leave(this));
    current = Optional.empty();
  }

  /** Ends the response because other requests need its memory. Safe for any thread. */
  void evict() {
    pieces.abort(EtcdError.READ_TOO_SLOWLY.status());
    encoder.interrupt();
  }

  /** Whether the connection has taken a part of the message. */
  public boolean hasBegun() {
    return begun;
  }

  /** Returns the reason for the failure if the state is {@code BROKEN}. */
  public Optional<Status> failure() {
    return pieces.failure();
  }

  @Override
  public void begin(Runnable toSendMore) {
    wakeUp = toSendMore;
    encoder.start();
  }

  @Override
  public Optional<ByteBuffer> next() {
    Bytes piece = pieces.remove().orElse(null);
    if (piece == null) {
      reservation.awaitMember();
      return Optional.empty();
    }
    begun = true;
    reservation.awaitClient(holder);
    recordProgress(piece.length());
    untaken.addAndGet(-piece.length());
    return Optional.of(ByteBuffer.wrap(piece.unsafeArray()));
  }

  @Override
  public long bytesToFollow() {
    return Math.max(0, untaken.get());
  }

  @Override
  public State state() {
    return pieces
        .end()
        .map(end -> end.equals(Status.OK) ? State.WHOLE : State.BROKEN)
        .orElse(State.GOING_ON);
  }

  /** A client that has closed its sending side may still read. */
  @Override
  public void readerGone() {}

  @Override
  public void close() {
    encoder.interrupt();
    reservation.release();
    untrack.run();
  }
}
