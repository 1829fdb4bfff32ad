package io.conclave.net.wire;

import io.conclave.net.clients.ClientConnection;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The setup that a server passes to one of its HTTP/2 connections.
 *
 * @param shared the server's connections and their budget
 * @param client identifies the senders of the calls
 * @param exchanges creates the handler for one request that is not a gRPC call; empty if there are
 *     too many requests even to send an error response
 * @param admitsCalls whether gRPC calls can be served now
 */
public record Http2Setup(
    Http2Limits limits,
    Connections shared,
    ClientConnection client,
    Supplier<Optional<Exchanges>> exchanges,
    BooleanSupplier admitsCalls) {
  /** Returns a copy that admits gRPC calls only while {@code condition} holds. */
  public Http2Setup admittingCallsIf(BooleanSupplier condition) {
    return new Http2Setup(limits, shared, client, exchanges, condition);
  }
}
