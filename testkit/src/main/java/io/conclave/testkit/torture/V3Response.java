package io.conclave.testkit.torture;

import io.conclave.member.MemberAccess;
import io.conclave.net.grpc.EtcdError;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.WrongResponse;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;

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
      List.of("too many", "no leader", MemberAccess.STARTING, EtcdError.HANDED_BACK.message());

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
            || body.has("code") && !UNDECIDED_CODES.contains(body.path("code").asInt(0));
    return new V3Response(refused ? Outcome.FAIL : Outcome.UNKNOWN, body);
  }

  /**
   * Like {@link #of}, for a valid request. The caller still has to judge a rejection.
   *
   * @throws WrongResponse if something other than unavailability leaves the outcome unknown
   */
  static V3Response checked(JsonResponse response) {
    V3Response result = of(response);
    if (result.outcome() == Outcome.UNKNOWN
        && !response.isUnavailable()
        && !isUnavailable(result.body())) {
      throw new WrongResponse("a valid request got " + response);
    }
    return result;
  }

  /** Throws if a line of a stream is an error other than unavailability. */
  static void checkLine(JsonNode line) {
    if (!line.isMissingNode() && !line.has("result") && !isUnavailable(line)) {
      throw new WrongResponse("a valid stream ended with " + line);
    }
  }

  /** Returns this response, or throws if it is a rejection with another than these errors. */
  V3Response expect(EtcdError... errors) {
    String message = body.path("message").asString("");
    if (isRejected() && Arrays.stream(errors).noneMatch(error -> error.isIn(message))) {
      throw new WrongResponse("a valid request was rejected: " + body);
    }
    return this;
  }

  boolean isOk() {
    return outcome == Outcome.OK;
  }

  boolean isHandedBack() {
    return EtcdError.HANDED_BACK.isIn(body.path("message").asString(""));
  }

  boolean hasCode(int code) {
    return body.path("code").asInt(0) == code;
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
    return body.path("header").path("revision").asLong(0);
  }

  private static boolean isUnavailable(JsonNode body) {
    JsonNode error = body.path("error").isObject() ? body.path("error") : body;
    int code = error.path(error.has("grpc_code") ? "grpc_code" : "code").asInt(0);
    return isTemporaryRefusal(error)
        || WrongResponse.isUnavailableCode(code, error.path("message").asString(""));
  }

  private static boolean isTemporaryRefusal(JsonNode error) {
    return REFUSALS.stream().anyMatch(error.path("message").asString("")::contains);
  }
}
