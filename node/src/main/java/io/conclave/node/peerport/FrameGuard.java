package io.conclave.node.peerport;

import io.conclave.node.peerport.PeerPort.ResetReason;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Follows the framing of one inbound Artery connection: its magic, which is skipped, one byte with
 * the stream id, then frames of a little-endian length and that many bytes. Artery itself believes
 * any length, so a stranger's claim of 1 GiB would exhaust the heap and one near 2^31 would spin
 * for ever.
 *
 * <p>Holds a few bytes of state and never keeps or changes what passes. Not thread-safe.
 */
public final class FrameGuard {
  private static final int MAGIC_BYTES = 4;
  private static final int STREAM_CONTROL = 1;
  private static final int STREAM_LARGE = 3;

  private final Limits limits;
  private int magicLeft = MAGIC_BYTES;
  private int frameBytesMax;
  private int payloadLeft;
  private int unfinishedBytes;
  private boolean completedFrame;
  private int headerBits;
  private int header;
  private Optional<ResetReason> refusal = Optional.empty();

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

  FrameGuard(Limits limits) {
    this.limits = limits;
  }

  /**
   * Checks the next bytes of the connection, from position to limit, without moving either.
   *
   * @return the reason to reset the connection, which is final; none of the bytes may then be
   *     forwarded
   */
  Optional<ResetReason> inspect(ByteBuffer bytes) {
    completedFrame = false;
    int magic = Math.min(magicLeft, bytes.remaining());
    magicLeft -= magic;
    int at = bytes.position() + magic;
    int end = bytes.limit();
    if (frameBytesMax == 0 && at < end) {
      readStreamId(bytes.get(at++));
    }
    while (at < end && refusal.isEmpty()) {
      if (payloadLeft > 0) {
        int skipped = Math.min(payloadLeft, end - at);
        payloadLeft -= skipped;
        at += skipped;
        unfinishedBytes += skipped;
        if (payloadLeft == 0) {
          unfinishedBytes = 0;
          completedFrame = true;
        }
      } else {
        readHeader(bytes.get(at++));
        unfinishedBytes++;
      }
    }
    return refusal;
  }

  /** Whether the bytes of the latest {@link #inspect} have completed a frame. */
  boolean completedFrame() {
    return completedFrame;
  }

  /**
   * Returns the number of bytes seen of the current incomplete frame, including its length prefix.
   */
  int unfinishedBytes() {
    return unfinishedBytes;
  }

  private void readStreamId(int streamId) {
    if (streamId < STREAM_CONTROL || streamId > STREAM_LARGE) {
      refusal = Optional.of(ResetReason.UNKNOWN_STREAM);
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
      refusal = Optional.of(ResetReason.FRAME_LENGTH);
    }
    payloadLeft = header;
    header = 0;
    headerBits = 0;
  }
}
