package io.conclave.http.wire;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.Optional;

/**
 * What one client has sent and nobody has used yet, and how far it is read: one head after the
 * other, and the body of the request in progress. Holds no more than it has to, and takes room for
 * what is long.
 */
final class RequestReader {
  /** A body that is not longer, and has come with its head, is no matter of its own. */
  private static final int SMALL_BODY_BYTES = TransferRoom.OWN_BYTES;

  /** Who sends less of a body during the idle timeout stands still. */
  private static final int STEP_BYTES = 64 << 10;

  private static final byte[] NOTHING = {};

  /** The body of the request in progress. */
  private enum Body {
    WHOLE,
    /** It is still to come, and nobody has asked for it. */
    AHEAD,
    READ,
    DROPPED
  }

  /** How far {@link #readBody} has come. */
  enum Progress {
    WHOLE,
    GOING_ON,
    /** Its chunks are malformed. */
    BROKEN
  }

  private final HeadReader heads;
  private final TransferRoom room;
  private final Runnable crowdedOut;
  private Optional<TransferRoom.Guest> guest = Optional.empty();
  private byte[] input = NOTHING;
  private int from;
  private int to;

  private Body body = Body.WHOLE;
  private byte[] small = NOTHING;
  private long bodyLeft;
  private Optional<ChunkedBody> chunks = Optional.empty();
  private Optional<Exchange.BodyReader> reader = Optional.empty();
  private long sinceStepBytes;
  private long droppedBytes;

  /**
   * @param shared with all connections of a server
   * @param crowdedOut ends the connection; any thread
   */
  RequestReader(Connections shared, Runnable crowdedOut) {
    this.heads = shared.reader();
    this.room = shared.heads();
    this.crowdedOut = crowdedOut;
  }

  void add(ByteBuf buffer) {
    int count = buffer.readableBytes();
    int held = to - from;
    if (held == 0) {
      input = new byte[count];
      from = 0;
      to = 0;
    } else if (to + count > input.length) {
      byte[] larger = new byte[Math.max(held + count, 2 * held)];
      System.arraycopy(input, from, larger, 0, held);
      input = larger;
      from = 0;
      to = held;
    }
    buffer.readBytes(input, to, count);
    to += count;
    guest.ifPresent(present -> present.moved(count));
  }

  /** Something has come that was not looked at. */
  boolean isPending() {
    return from < to;
  }

  /** A part of a head has come. */
  boolean isInHead() {
    return heads.isBegun();
  }

  Optional<HeadRefusal> refusal() {
    return heads.refusal();
  }

  /** Empty if more has to come first, or there is a {@link #refusal}. */
  Optional<Head> readHead() {
    Optional<Head> next = heads.read(input, from, to);
    from = heads.end();
    next.ifPresent(this::expectBody);
    if (heads.refusal().isEmpty() && !isHeld(next.isEmpty())) {
      heads.refuse(HeadRefusal.NO_ROOM);
      return Optional.empty();
    }
    return next;
  }

  /** Takes room for all that is here. False if there is none. */
  boolean isHeld() {
    return isHeld(false);
  }

  /**
   * @param awaits the rest of a head has to come
   */
  private boolean isHeld(boolean awaits) {
    int ahead = to - from;
    if (ahead == 0) {
      input = NOTHING;
      from = 0;
      to = 0;
    } else if (ahead <= TransferRoom.OWN_BYTES && input.length > 2 * TransferRoom.OWN_BYTES) {
      input = Arrays.copyOfRange(input, from, to);
      from = 0;
      to = ahead;
    }
    // A body has room of its own once somebody reads it.
    long held = (body == Body.WHOLE ? input.length : 0) + heads.held();
    if (guest.isEmpty() && held <= TransferRoom.OWN_BYTES) {
      return true;
    }
    if (guest.isEmpty()) {
      guest = Optional.of(room.guest(crowdedOut));
    }
    return guest.get().hold(held, awaits);
  }

  private void expectBody(Head head) {
    bodyLeft = head.bodyBytes();
    body = bodyLeft == 0 ? Body.WHOLE : Body.AHEAD;
    chunks = bodyLeft < 0 ? Optional.of(new ChunkedBody()) : Optional.empty();
    small = NOTHING;
    if (bodyLeft > 0 && bodyLeft <= Math.min(to - from, SMALL_BODY_BYTES) && !head.isAnnounced()) {
      small = Arrays.copyOfRange(input, from, from + (int) bodyLeft);
      from += small.length;
      body = Body.WHOLE;
    }
  }

  /** All of the body if it is small and has come with its head, else nothing. */
  byte[] takeSmallBody() {
    byte[] taken = small;
    small = NOTHING;
    return taken;
  }

  /** Nothing is missing of the request in progress. */
  boolean isWhole() {
    return body == Body.WHOLE;
  }

  /** Its body was not asked for yet. */
  boolean isBodyAhead() {
    return body == Body.AHEAD;
  }

  /**
   * @param by empty to throw the body away
   */
  void beginBody(Optional<Exchange.BodyReader> by) {
    body = by.isPresent() ? Body.READ : Body.DROPPED;
    reader = by;
    sinceStepBytes = 0;
    droppedBytes = 0;
  }

  /** Passes on what has come of a body that was asked for. */
  Progress readBody() {
    while (from < to && body != Body.WHOLE) {
      int count = nextPiece();
      if (chunks.isPresent() && chunks.get().isMalformed()) {
        return Progress.BROKEN;
      }
      if (count > 0 && body == Body.READ && !reader.orElseThrow().add(input, from, count)) {
        beginBody(Optional.empty());
      } else if (body == Body.DROPPED) {
        droppedBytes += count;
      }
      from += count;
      sinceStepBytes += count;
      if (chunks.map(ChunkedBody::isWhole).orElse(bodyLeft == 0)) {
        body = Body.WHOLE;
      }
    }
    return body == Body.WHOLE ? Progress.WHOLE : Progress.GOING_ON;
  }

  /** Whether more than so many bytes of a body that nobody reads have arrived or are announced. */
  boolean isUnreadBeyond(long bytes) {
    return switch (body) {
      case WHOLE, READ -> false;
      case AHEAD -> bodyLeft > bytes;
      case DROPPED -> Math.max(0, bodyLeft) > bytes - droppedBytes;
    };
  }

  /** Finds data of the body at {@link #from}, and says how much. */
  private int nextPiece() {
    if (chunks.isPresent()) {
      int count = chunks.get().read(input, from, to);
      from = chunks.get().end();
      return count;
    }
    int count = (int) Math.min(bodyLeft, to - from);
    bodyLeft -= count;
    return count;
  }

  /** Enough has come of the body since the last time that this was true. */
  boolean hasMoved() {
    if (sinceStepBytes < STEP_BYTES) {
      return false;
    }
    sinceStepBytes = 0;
    return true;
  }

  /** Who was to be told how the body ends, once. */
  Optional<Exchange.BodyReader> takeReader() {
    Optional<Exchange.BodyReader> taken = reader;
    reader = Optional.empty();
    return taken;
  }

  /** The request in progress is answered. */
  void endRequest() {
    heads.forget();
  }

  /** Gives everything back: nothing is read any more. */
  void close() {
    input = NOTHING;
    from = 0;
    to = 0;
    guest.ifPresent(TransferRoom.Guest::leave);
    takeReader().ifPresent(Exchange.BodyReader::broken);
  }
}
