/**
 * An HTTP/1.1, HTTP/2 and WebSocket server on Netty. Start at {@code HttpConnection}, which parses
 * requests and writes responses with back-pressure, or at {@code Http2ServerConnection}. It may use
 * {@code net.transport}, but not Pekko.
 */
package io.conclave.net.wire;
