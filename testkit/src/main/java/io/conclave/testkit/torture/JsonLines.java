package io.conclave.testkit.torture;

import com.fasterxml.jackson.databind.JsonNode;
import io.conclave.base.Bytes;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.util.Optional;

/** Reads a streamed response that has one JSON document on each line. */
final class JsonLines implements JsonStream {
  private final WireConnection connection;
  private final StringBuilder text = new StringBuilder();

  /** Sends the request and reads the head of the response. */
  JsonLines(WireConnection connection, WireRequest request) throws IOException {
    this.connection = connection;
    try {
      connection.send(request);
      connection.readHead();
    } catch (IOException e) {
      connection.close();
      throw e;
    }
  }

  @Override
  public Optional<JsonNode> next() throws IOException {
    while (text.indexOf("\n") < 0) {
      Optional<Bytes> piece = connection.readSome();
      if (piece.isEmpty()) {
        return Optional.empty();
      }
      text.append(piece.get().utf8());
    }
    int end = text.indexOf("\n");
    JsonNode document = JsonResponse.parse(text.substring(0, end));
    text.delete(0, end + 1);
    return Optional.of(document);
  }

  @Override
  public void close() {
    connection.close();
  }
}
