package io.conclave.net.http;

import io.conclave.base.Bytes;

/**
 * The body of a request, as far as {@link RequestBodies} has read it. A caller compares the length
 * with its limit before it uses the bytes.
 *
 * @param bytes the whole body, or empty if it exceeds the limit
 * @param length the length of the body; above the limit, the announced length or the bytes counted
 *     so far
 */
public record RequestBody(Bytes bytes, long length) {
  public static final RequestBody EMPTY = of(Bytes.EMPTY);

  public static RequestBody of(Bytes whole) {
    return new RequestBody(whole, whole.length());
  }

  static RequestBody tooLarge(long length) {
    return new RequestBody(Bytes.EMPTY, length);
  }
}
