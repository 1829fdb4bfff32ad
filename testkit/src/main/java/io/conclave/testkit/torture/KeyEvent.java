package io.conclave.testkit.torture;

import tools.jackson.databind.JsonNode;

/** A change of a key, as reported by the response to its write and by every watch. */
public record KeyEvent(long index, String action, String key, String value) {
  public static KeyEvent of(JsonNode event) {
    JsonNode node = event.path("node");
    return new KeyEvent(
        node.path("modifiedIndex").asLong(0),
        event.path("action").asString(""),
        node.path("key").asString(""),
        node.path("value").asString(""));
  }
}
