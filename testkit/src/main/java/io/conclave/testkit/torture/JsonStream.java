package io.conclave.testkit.torture;

import com.fasterxml.jackson.databind.JsonNode;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;

/** A streamed response on a connection of its own, as a sequence of JSON documents. */
interface JsonStream extends AutoCloseable {
  /**
   * @param timeout how long {@link #next} waits
   * @param grpc whether to send this request of the v3 gateway as a gRPC call instead
   */
  static JsonStream open(URI member, WireRequest request, Duration timeout, boolean grpc)
      throws IOException {
    return grpc
        ? new GrpcChannel(member, timeout).start(request, false)
        : new JsonLines(WireConnection.open(member, timeout), request);
  }

  /** The next document; empty at the end of the response. May be repeated after a timeout. */
  Optional<JsonNode> next() throws IOException;

  @Override
  void close();
}
