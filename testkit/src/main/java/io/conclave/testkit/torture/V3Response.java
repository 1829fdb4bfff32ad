package io.conclave.testkit.torture;

import com.fasterxml.jackson.databind.JsonNode;
import io.conclave.member.MemberAccess;
import java.util.List;
import java.util.Set;

/**
 * The outcome of one v3 request, as far as the client can know it.
 *
 * @param body the response or the error; missing if none arrived
 */
record V3Response(Outcome outcome, JsonNode body) {
  /** The gRPC code for a lease that does not exist. */
  static final int NOT_FOUND = 5;

  private static final int RESOURCE_EXHAUSTED = 8;

  /** CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, INTERNAL and UNAVAILABLE. */
  private static final Set<Integer> UNDECIDED_CODES = Set.of(1, 2, 4, 13, 14);

  /** Errors that are refusals whatever their code is, so clients repeat the request. */
  private static final List<String> REFUSALS =
      List.of("too many", "no leader", MemberAccess.STARTING);

  enum Outcome {
    /** The request was applied. */
    OK,
    /** The request was not sent or was refused. It must never be applied. */
    FAIL,
    /** The request may have been applied, or may be applied later. */
    UNKNOWN
  }

  static V3Response of(JsonResponse response) {
    JsonNode body = response.body();
    if (response.isDone()) {
      // A streamed call reports its errors behind status 200.
      JsonNode result = body.has("result") ? body.path("result") : body;
      return new V3Response(result.has("header") ? Outcome.OK : Outcome.UNKNOWN, result);
    }
    boolean refused =
        isTemporaryRefusal(body)
            || body.has("code") && !UNDECIDED_CODES.contains(body.path("code").asInt());
    return new V3Response(refused ? Outcome.FAIL : Outcome.UNKNOWN, body);
  }

  boolean isOk() {
    return outcome == Outcome.OK;
  }

  boolean hasCode(int code) {
    return body.path("code").asInt() == code;
  }

  /** Whether the member blames the request itself, which no fault explains. */
  boolean isRejected() {
    return outcome == Outcome.FAIL
        && body.has("code")
        && !hasCode(RESOURCE_EXHAUSTED)
        && !isTemporaryRefusal(body);
  }

  /** The revision in the header. */
  long revision() {
    return body.path("header").path("revision").asLong();
  }

  private static boolean isTemporaryRefusal(JsonNode error) {
    return REFUSALS.stream().anyMatch(error.path("message").asText()::contains);
  }
}
