package io.conclave.testkit.wire;

import io.conclave.base.Bytes;
import java.io.IOException;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Reads a streamed response that has one JSON document on each line. */
public final class JsonLines implements JsonStream {
  private final WireConnection connection;
  private final int status;
  private final StringBuilder text = new StringBuilder();

  /** Sends the request and reads the head of the response. */
  public JsonLines(WireConnection connection, WireRequest request) throws IOException {
    this.connection = connection;
    try {
      connection.send(request);
      status = connection.readHead().status();
    } catch (IOException e) {
      connection.close();
      throw e;
    }
  }

  @Override
  public Optional<JsonNode> next() throws IOException {
    while (text.indexOf("\n") < 0) {
      Optional<Bytes> piece = connection.readSome();
      if (piece.isEmpty() && (status == 200 || text.isEmpty())) {
        return Optional.empty();
      }
      text.append(piece.map(Bytes::utf8).orElse("\n")); // An error need not end with a line feed.
    }
    int end = text.indexOf("\n");
    String line = text.substring(0, end);
    JsonNode document = JsonResponse.parse(line);
    text.delete(0, end + 1);
    WrongResponse.check(
        document.isObject() || new JsonResponse(status, 0, document).isUnavailable(),
        "a stream with the status " + status + " has a line that is not JSON: " + line);
    return Optional.of(document);
  }

  /** Returns the next line with the status of the stream. */
  public Optional<JsonResponse> nextResponse() throws IOException {
    return next().map(line -> new JsonResponse(status, 0, line));
  }

  @Override
  public void close() {
    connection.close();
  }
}
