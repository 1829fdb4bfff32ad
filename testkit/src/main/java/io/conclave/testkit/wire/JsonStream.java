package io.conclave.testkit.wire;

import java.io.IOException;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** A streamed response on a connection of its own, as a sequence of JSON documents. */
public interface JsonStream extends AutoCloseable {
  /** The next document; empty at the end of the response. May be repeated after a timeout. */
  Optional<JsonNode> next() throws IOException;

  @Override
  void close();
}
