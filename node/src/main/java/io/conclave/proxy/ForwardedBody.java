package io.conclave.proxy;

import io.conclave.net.wire.StreamedBody;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Streams the body of a member's response to the client, with backpressure. Used only on the event
 * loop that both connections share.
 */
final class ForwardedBody implements StreamedBody {
  /** Number of bytes queued for the client above which reading from the member is paused. */
  private static final int WAITING_BYTES_MAX = 32 << 10;

  private record Part(ByteBuf data, long bytesToFollow) {}

  private final Forwarding forwarding;
  private final long declaredLength;
  private final Deque<Part> waiting = new ArrayDeque<>();
  private int waitingBytes;
  private long bytesToFollow;
  private ByteBuf sending = Unpooled.EMPTY_BUFFER;
  private State state = State.GOING_ON;
  private boolean receivedData;
  private Runnable wakeUp = () -> {};

  /**
   * @param declaredLength the length that the member declared, or a negative number if it declared
   *     none
   */
  ForwardedBody(Forwarding forwarding, long declaredLength) {
    this.forwarding = forwarding;
    this.declaredLength = declaredLength;
  }

  /** Queues a part of the body, and takes ownership of the buffer. */
  void add(ByteBuf part, long restOfChunk) {
    if (!part.isReadable() || state != State.GOING_ON) {
      part.release();
      return;
    }
    receivedData = true;
    waiting.add(new Part(part, restOfChunk));
    waitingBytes += part.readableBytes();
    if (waitingBytes > WAITING_BYTES_MAX) {
      forwarding.readMember(false);
    }
  }

  /** Whether any bytes of the body have arrived. */
  boolean hasReceivedData() {
    return receivedData;
  }

  /**
   * @param whole false to show the client that the body was cut off
   */
  void end(boolean whole) {
    if (state == State.GOING_ON) {
      state = whole ? State.WHOLE : State.BROKEN;
    }
  }

  /** Notifies the client's connection that more data or the end has arrived. */
  void wakeUp() {
    wakeUp.run();
  }

  @Override
  public long length() {
    boolean isEmpty = state == State.WHOLE && !receivedData;
    return isEmpty ? Math.max(declaredLength, 0) : declaredLength;
  }

  @Override
  public void begin(Runnable then) {
    wakeUp = then;
  }

  @Override
  public Optional<ByteBuffer> next() {
    sending.release();
    sending = Unpooled.EMPTY_BUFFER;
    if (waiting.isEmpty()) {
      return Optional.empty();
    }
    Part part = waiting.pop();
    sending = part.data();
    bytesToFollow = part.bytesToFollow();
    waitingBytes -= sending.readableBytes();
    if (waiting.isEmpty() && state == State.GOING_ON) {
      forwarding.readMember(true);
    }
    return Optional.of(sending.nioBuffer());
  }

  @Override
  public long bytesToFollow() {
    return bytesToFollow;
  }

  @Override
  public State state() {
    return state;
  }

  @Override
  public void readerGone() {
    forwarding.endWatch();
  }

  @Override
  public void close() {
    if (state == State.GOING_ON) {
      end(false);
      forwarding.dropMemberConnection();
    }
    sending.release();
    sending = Unpooled.EMPTY_BUFFER;
    waiting.forEach(part -> part.data().release());
    waiting.clear();
  }
}
