package io.conclave.net.wire;

/**
 * An incremental decoder for a chunked body. It locates the data in the input as it arrives, and
 * discards extensions and trailers.
 */
public final class ChunkedBody {
  private static final int LINE_BYTES_MAX = 4 << 10;
  private static final int TRAILER_BYTES_MAX = 64 << 10;

  /**
   * A chunk size that needs more than this many bits accepts no further digit, to avoid overflow.
   */
  private static final int SIZE_BITS = 56;

  private enum Part {
    SIZE,
    AFTER_SIZE,
    EXTENSION,
    DATA,
    DATA_END,
    TRAILER
  }

  private Part part = Part.SIZE;

  /** The chunk size parsed so far, or the bytes of the chunk's data that are still missing. */
  private long chunkBytes;

  /** Length of the current line so far, without its terminator. */
  private int lineBytes;

  private int trailerBytes;
  private boolean carriageReturn;
  private boolean last;
  private boolean malformed;
  private int end;

  /** Returns whether the body is complete, so that further input belongs to the next request. */
  boolean isWhole() {
    return last;
  }

  boolean isMalformed() {
    return malformed;
  }

  /** Returns how many data bytes of the current chunk have not been read yet. */
  public long missingBytes() {
    return part == Part.DATA && !malformed ? chunkBytes : 0;
  }

  /** Returns the input offset at which the last {@link #read} stopped. */
  public int end() {
    return end;
  }

  /**
   * Consumes framing until it reaches data, the end of the body or the end of the input.
   *
   * @return the number of data bytes that begin at {@link #end}
   */
  public int read(byte[] input, int from, int to) {
    int at = from;
    while (at < to && part != Part.DATA && !last && !malformed) {
      readFraming(input[at++]);
    }
    end = at;
    if (part != Part.DATA || malformed) {
      return 0;
    }
    int count = (int) Math.min(chunkBytes, to - at);
    chunkBytes -= count;
    part = chunkBytes == 0 ? Part.DATA_END : Part.DATA;
    return count;
  }

  private void readFraming(byte b) {
    if (b == '\n') {
      boolean whole = carriageReturn; // a proxy may not treat a bare LF as a line end
      endLine();
      malformed |= !whole;
      lineBytes = 0;
      carriageReturn = false;
    } else if (carriageReturn) {
      malformed = true;
    } else if (b == '\r') {
      carriageReturn = true;
    } else {
      lineBytes++;
      malformed = lineBytes > LINE_BYTES_MAX || !acceptByte(b);
    }
  }

  /** Consumes one byte of a framing line. Returns false if {@code b} is not allowed there. */
  private boolean acceptByte(byte b) {
    return switch (part) {
      case SIZE -> isSize(b);
      case AFTER_SIZE -> mayFollowSize(b);
      case EXTENSION -> b == '\t' || !Character.isISOControl(b);
      case TRAILER -> ++trailerBytes <= TRAILER_BYTES_MAX;
      case DATA_END, DATA -> false;
    };
  }

  private boolean isSize(byte b) {
    int digit = b < 0 ? -1 : Character.digit(b, 16);
    if (digit >= 0 && chunkBytes >>> SIZE_BITS == 0) {
      chunkBytes = chunkBytes << 4 | digit;
      return true;
    }
    return lineBytes > 1 && mayFollowSize(b);
  }

  /** Only white space may stand between a size and its extension or the end of the line. */
  private boolean mayFollowSize(byte b) {
    part = b == ';' ? Part.EXTENSION : Part.AFTER_SIZE;
    return b == ';' || b == ' ' || b == '\t';
  }

  private void endLine() {
    switch (part) {
      case SIZE, AFTER_SIZE, EXTENSION -> {
        malformed = lineBytes == 0;
        part = chunkBytes == 0 ? Part.TRAILER : Part.DATA;
      }
      case DATA_END, DATA -> part = Part.SIZE;
      case TRAILER -> last = lineBytes == 0;
    }
  }
}
