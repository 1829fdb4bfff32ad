package io.conclave.node.peerport;

import java.nio.ByteBuffer;

/**
 * Follows the framing of one inbound Artery connection behind its magic: one byte with the stream
 * id, then frames of a little-endian length and that many bytes. Artery itself believes any length,
 * so a stranger's claim of 1 GiB would exhaust the heap and one near 2^31 would spin for ever.
 *
 * <p>Holds a few bytes of state and never keeps or changes what passes. Not thread-safe.
 */
public final class FrameGuard {
  private static final int STREAM_CONTROL = 1;
  private static final int STREAM_LARGE = 3;

  private final Limits limits;
  private int frameBytesMax;
  private int payloadLeft;
  private int unfinishedBytes;
  private long wholeFrames;
  private int headerBits;
  private int header;
  private Verdict verdict = Verdict.FINE;

  /**
   * The longest frames that the receiving system is configured for.
   *
   * @param frameBytesMax on the control and the ordinary stream
   * @param largeFrameBytesMax on the large stream
   */
  public record Limits(int frameBytesMax, int largeFrameBytesMax) {
    public Limits {
      if (frameBytesMax < 1 || largeFrameBytesMax < 1) {
        throw new IllegalArgumentException("frame size limits must be positive");
      }
    }
  }

  /** The result of checking the connection so far. Every verdict except {@code FINE} is final. */
  enum Verdict {
    FINE,
    /** The stream id is none of 1 (control), 2 (ordinary) and 3 (large). */
    UNKNOWN_STREAM,
    /** A frame claims no bytes, a negative number, or more than its stream allows. */
    FRAME_LENGTH
  }

  FrameGuard(Limits limits) {
    this.limits = limits;
  }

  /**
   * Checks the next bytes of the connection, from position to limit, without moving either. Unless
   * the verdict is {@code FINE}, none of the bytes may be forwarded.
   */
  Verdict inspect(ByteBuffer bytes) {
    int at = bytes.position();
    int end = bytes.limit();
    if (frameBytesMax == 0 && at < end) {
      readStreamId(bytes.get(at++));
    }
    while (at < end && verdict == Verdict.FINE) {
      if (payloadLeft > 0) {
        int skipped = Math.min(payloadLeft, end - at);
        payloadLeft -= skipped;
        at += skipped;
        unfinishedBytes += skipped;
        if (payloadLeft == 0) {
          unfinishedBytes = 0;
          wholeFrames++;
        }
      } else {
        readHeader(bytes.get(at++));
        unfinishedBytes++;
      }
    }
    return verdict;
  }

  long wholeFrames() {
    return wholeFrames;
  }

  /**
   * Returns the number of bytes seen of the current incomplete frame, including its length prefix.
   */
  int unfinishedBytes() {
    return unfinishedBytes;
  }

  private void readStreamId(int streamId) {
    if (streamId < STREAM_CONTROL || streamId > STREAM_LARGE) {
      verdict = Verdict.UNKNOWN_STREAM;
      return;
    }
    frameBytesMax = streamId == STREAM_LARGE ? limits.largeFrameBytesMax() : limits.frameBytesMax();
  }

  private void readHeader(byte next) {
    header |= (next & 0xFF) << headerBits;
    headerBits += Byte.SIZE;
    if (headerBits < Integer.SIZE) {
      return;
    }
    if (header < 1 || header > frameBytesMax) {
      verdict = Verdict.FRAME_LENGTH;
    }
    payloadLeft = header;
    header = 0;
    headerBits = 0;
  }
}
