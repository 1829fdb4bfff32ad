package io.conclave.testkit.storage;

import io.conclave.json.JsonFactories;
import io.conclave.json.JsonMappers;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A client that writes below its own directory, one request at a time, and records what was
 * acknowledged. A request without a response may or may not have taken effect; only that write is
 * in doubt until the client reads the store again.
 */
abstract sealed class WritingClient
    permits SettingClient, SwappingClient, AppendingClient, LargeValueClient, ScatteringClient {
  private static final Duration ANSWER = Duration.ofMinutes(1);
  private static final ObjectMapper JSON = JsonMappers.create();

  private final String directory;

  WritingClient(String directory) {
    this.directory = directory;
  }

  final String directory() {
    return directory;
  }

  /**
   * Makes one write and waits for its response.
   *
   * @throws IOException when the outcome is not known
   */
  abstract void write(WireConnection connection) throws IOException;

  /**
   * Writes until a response is missing or reports a failure, and returns that failure.
   *
   * @param acknowledged counted down for each write
   */
  final IOException writeUntilFailure(URI member, CountDownLatch acknowledged) {
    try (WireConnection connection = WireConnection.open(member, ANSWER)) {
      while (true) {
        write(connection);
        acknowledged.countDown();
      }
    } catch (IOException e) {
      return e;
    } catch (JacksonException cutOff) {
      return JsonFactories.checked(cutOff);
    }
  }

  /**
   * Compares what is stored with what was acknowledged, and takes what is stored for the truth
   * about the write in doubt.
   */
  abstract void check(StoredTree tree, List<String> problems);

  /** Sends a write. Returns the node in the response, or empty if the server refused the write. */
  static Optional<JsonNode> send(WireConnection connection, WireRequest request)
      throws IOException {
    WireResponse response = connection.exchange(request);
    int status = response.head().status();
    if (status == 200 || status == 201) {
      return Optional.of(JSON.readTree(response.body().utf8()).get("node"));
    }
    if (status >= 500) {
      throw new IOException("outcome not known: " + response.body().utf8());
    }
    return Optional.empty();
  }
}
