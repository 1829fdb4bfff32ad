package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.net.http.ReadAhead;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ReadThreads;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * One response message that is encoded while the client reads it. A virtual thread encodes it and
 * waits whenever the connection has not taken the previous piece. So the memory does not depend on
 * the size of the message, and the event loop only copies finished pieces.
 */
public final class PiecewiseBody implements StreamedBody, LongResponses.Evictable {
  /** The piece in the encoder and its copy, one in the queue, and one in the connection. */
  static final int PIECES_IN_MEMORY = 4;

  /** Reported as progress with the first piece, because the client could not read before. */
  private static final int FIRST_PROGRESS_BYTES = 1 << 20;

  private final BlockingQueue<Bytes> queue = new ArrayBlockingQueue<>(1);
  private final Reservation reservation;
  private final Consumer<PiecewiseBody> closed;
  private final Thread encoder;
  private final ReadAhead values;
  private volatile Runnable wakeUp = () -> {};
  private volatile boolean encoded;
  private volatile Optional<Status> failure = Optional.empty();
  private boolean begun;

  /** The bytes that the connection has yet to take. It is positive only for measured content. */
  private final AtomicLong untaken;

  /** A wire format. */
  @FunctionalInterface
  public interface Encoding {
    /**
     * @param pieceBytes the size of a piece; a long text field may exceed it
     * @param pieces blocks until the connection can take the piece
     */
    void encode(Message message, int pieceBytes, Consumer<Bytes> pieces) throws LongReply.Refused;
  }

  /** Writes a whole response. */
  @FunctionalInterface
  public interface Content {
    /**
     * @param values loads the values that are on disk
     * @param pieces blocks until the connection can take the piece
     */
    void write(int pieceBytes, ReadAhead values, Consumer<Bytes> pieces) throws LongReply.Refused;
  }

  PiecewiseBody(
      Content content,
      AtomicLong untaken,
      int pieceBytes,
      ResponseBudget budget,
      ReadThreads threads,
      Reservation reservation,
      Consumer<PiecewiseBody> closed) {
    this.values = new ReadAhead(budget, this::evict, threads);
    this.reservation = reservation;
    this.closed = closed;
    this.untaken = untaken;
    this.encoder = Thread.ofVirtual().unstarted(() -> encode(content, pieceBytes));
  }

  private void encode(Content content, int pieceBytes) {
    try {
      Protobuf.yieldToOthers();
      content.write(pieceBytes, values, this::put);
      encoded = true;
      wakeUp.run();
    } catch (CancellationException alreadyClosed) {
      queue.clear();
    } catch (LongReply.Refused refused) {
      fail(refused.status());
    } catch (RuntimeException bug) {
      fail(EtcdError.INTERNAL.status(bug));
    } finally {
      values.release();
    }
  }

  private void put(Bytes piece) {
    try {
      queue.put(piece);
    } catch (InterruptedException alreadyClosed) {
      throw new CancellationException();
    }
    wakeUp.run();
    Protobuf.yieldToOthers();
  }

  /** Ends the response because other requests need its memory. Safe for any thread. */
  @Override
  public void evict() {
    encoder.interrupt();
    fail(EtcdError.READ_TOO_SLOWLY.status());
  }

  private void fail(Status why) {
    failure = Optional.of(why);
    wakeUp.run();
  }

  /** Whether the connection has taken a part of the message. */
  public boolean hasBegun() {
    return begun;
  }

  /** Returns the reason for the failure if the state is {@code BROKEN}. */
  public Optional<Status> failure() {
    return failure;
  }

  @Override
  public long length() {
    return -1;
  }

  @Override
  public void begin(Runnable toSendMore) {
    wakeUp = toSendMore;
    encoder.start();
  }

  @Override
  public Optional<ByteBuffer> next() {
    Bytes piece = failure.isPresent() ? null : queue.poll();
    if (piece == null) {
      return Optional.empty();
    }
    if (!begun) {
      begun = true;
      reservation.awaitReader(FIRST_PROGRESS_BYTES, this::evict);
    }
    reservation.recordProgress(piece.length());
    values.recordProgress(piece.length());
    untaken.addAndGet(-piece.length());
    return Optional.of(ByteBuffer.wrap(piece.unsafeArray()));
  }

  @Override
  public long bytesToFollow() {
    return Math.max(0, untaken.get());
  }

  @Override
  public State state() {
    return failure.isPresent()
        ? State.BROKEN
        : encoded && queue.isEmpty() ? State.WHOLE : State.GOING_ON;
  }

  /** A client that has closed its sending side may still read. */
  @Override
  public void readerGone() {}

  @Override
  public void close() {
    encoder.interrupt();
    reservation.release();
    closed.accept(this);
  }
}
