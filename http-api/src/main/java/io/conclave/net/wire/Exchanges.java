package io.conclave.net.wire;

/**
 * The handler for the requests of one HTTP/1.1 connection, or of one HTTP/2 stream. It is called on
 * the connection's event loop.
 */
public interface Exchanges {
  /**
   * Starts to handle a request.
   *
   * @param body the whole body if it is small and arrived with the head, otherwise empty
   */
  void begin(Head head, byte[] body, Exchange exchange);

  /**
   * Called, possibly more than once, when the client has disconnected or closed its sending side.
   * It may still be reading.
   */
  void clientGone();
}
