package io.conclave.testkit.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The protocol of one connection: frames one request at a time, and finds the end of its response.
 */
sealed interface Exchange permits ResponseParser, GrpcCalls {

  /**
   * Discards the last response and begins a new request.
   *
   * @return the bytes to send, valid until the next request
   */
  ByteBuffer beginRequest(ByteBuffer request);

  /**
   * Consumes bytes up to the end of the response or of the buffer.
   *
   * @return whether the response is complete
   * @throws MalformedResponse when the bytes are not of the expected protocol
   */
  boolean feed(ByteBuffer in) throws IOException;

  /** Returns the number of watch events received; negative until the watch is established. */
  long events();

  /** Returns the failure that a complete response reports, or empty for a success. */
  Optional<Failure> failure();

  /** Whether the server announced that it closes the connection after this response. */
  boolean closes();

  /** Whether the end of the connection is a proper end of this response. */
  boolean endsWithConnection();
}
