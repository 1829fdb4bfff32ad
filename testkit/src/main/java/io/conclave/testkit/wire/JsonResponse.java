package io.conclave.testkit.wire;

import io.conclave.json.JsonMappers;
import java.util.Arrays;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A member's response, with its body parsed as JSON.
 *
 * @param index the X-Etcd-Index header; 0 if there is none
 * @param body the parsed body; a missing node if it is not JSON
 */
public record JsonResponse(int status, long index, JsonNode body) {
  private static final ObjectMapper JSON = JsonMappers.create();

  /** The key does not exist. */
  public static final int KEY_NOT_FOUND = 100;

  /** The comparison failed. */
  public static final int COMPARE_FAILED = 101;

  /** The history of events does not reach back to the index. */
  public static final int EVENT_INDEX_CLEARED = 401;

  public static JsonResponse of(WireResponse response) {
    long index = response.head().header("X-Etcd-Index").map(Long::parseLong).orElse(0L);
    return new JsonResponse(response.head().status(), index, parse(response.body().utf8()));
  }

  public static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (JacksonException notJson) {
      return JSON.missingNode();
    }
  }

  public boolean isDone() {
    return status == 200 || status == 201;
  }

  /**
   * Returns this response to a v2 request for a key.
   *
   * @throws WrongResponse unless it has a node, one of these errors, or reports unavailability
   */
  public JsonResponse expect(int... errorCodes) {
    boolean isPossible =
        isDone()
            ? body.has("node")
            : isUnavailable() || Arrays.stream(errorCodes).anyMatch(this::isError);
    if (!isPossible) {
      throw new WrongResponse("a valid request got " + this);
    }
    return this;
  }

  public boolean isUnavailable() {
    return WrongResponse.isUnavailableStatus(status, body.toString());
  }

  public boolean isError(int code) {
    return errorCode() == code;
  }

  public int errorCode() {
    return body.path("errorCode").asInt(0);
  }

  public String value() {
    return body.path("node").path("value").asString("");
  }

  public String key() {
    return body.path("node").path("key").asString("");
  }

  public long modifiedIndex() {
    return body.path("node").path("modifiedIndex").asLong(0);
  }
}
