package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.net.http.ReadAhead;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ValueLoader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One response message that is encoded while the client reads it. A virtual thread encodes it and
 * waits whenever the connection has not taken the previous piece. So the memory does not depend on
 * the size of the message, and the event loop only copies finished pieces.
 */
public final class PiecewiseBody implements StreamedBody {
  /** The piece in the encoder and its copy, one in the handover, and one in the connection. */
  static final int PIECES_IN_MEMORY = 4;

  /** Reported as progress with the first piece, because the client could not read before. */
  private static final int FIRST_PROGRESS_BYTES = 1 << 20;

  /** The connection and the budget end a response that stalls. */
  private static final Duration NO_TIMEOUT = Duration.ofNanos(Long.MAX_VALUE);

  private volatile Runnable wakeUp = () -> {};
  private final Handover<Bytes> pieces = new Handover<>(() -> wakeUp.run(), NO_TIMEOUT);
  private final Reservation reservation;
  private final Runnable untrack;
  private final Thread encoder;
  private final ReadAhead values;
  private boolean begun;

  /** The bytes that the connection has yet to take. It is positive only for measured content. */
  private final AtomicLong untaken = new AtomicLong();

  /** Writes a whole response to a body, in pieces of about {@code pieceBytes}. */
  @FunctionalInterface
  public interface Content {
    void write(PiecewiseBody body, int pieceBytes, ValueLoader values) throws LongReply.Refused;
  }

  PiecewiseBody(LongResponses responses, Reservation reservation, int pieceBytes, Content content) {
    this.values = new ReadAhead(responses.budget(), this::evict, responses.threads());
    this.reservation = reservation;
    this.encoder = Thread.ofVirtual().unstarted(() -> encode(responses, content, pieceBytes));
    this.untrack = responses.track(this::evict);
  }

  private void encode(LongResponses responses, Content content, int pieceBytes) {
    try {
      Protobuf.yieldToOthers();
      content.write(this, pieceBytes, values);
      pieces.finish(Status.OK);
    } catch (CancellationException alreadyClosed) {
      pieces.remove();
    } catch (LongReply.Refused refused) {
      pieces.abort(refused.status());
    } catch (RuntimeException failure) {
      pieces.abort(responses.statusOf(failure));
    } finally {
      values.release();
    }
  }

  /** Declares the length of the content before its first piece, so that it forms one chunk. */
  void announce(long bytes) {
    untaken.set(bytes);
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

  /** Ends the response because other requests need its memory. Safe for any thread. */
  private void evict() {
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
    Bytes piece = pieces.remove().orElse(null);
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
