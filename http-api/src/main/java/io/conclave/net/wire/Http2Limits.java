package io.conclave.net.wire;

import java.time.Duration;

/**
 * The limits of each HTTP/2 connection of a server.
 *
 * @param streamsMax maximum number of concurrent streams; further ones wait in the client
 * @param pingInterval time after which a silent client is pinged
 * @param pingTimeout time after a ping at which a client that is still silent is disconnected
 * @param stopGrace time that streams get to finish when the server stops
 */
public record Http2Limits(
    int streamsMax, Duration pingInterval, Duration pingTimeout, Duration stopGrace) {
  /** The largest value of {@link #streamsMax}. Some clients use one stream for each watch. */
  public static final int STREAMS_MAX = 10_000;
}
