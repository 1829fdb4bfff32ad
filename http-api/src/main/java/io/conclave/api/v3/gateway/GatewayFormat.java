package io.conclave.api.v3.gateway;

import io.conclave.json.JsonBytes;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.http.Responses;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;

/**
 * The format of the JSON gateway's errors. An error has the fields of both versions of
 * grpc-gateway, so that old and new clients recognize it.
 *
 * @param isV2 whether version 2 applies where the two contradict each other
 */
record GatewayFormat(boolean isV2) {
  HttpResponse error(Status status) {
    JsonBytes json = new JsonBytes(256).raw("{\"error\":").string(status.message());
    return response(status, finish(json, status).toByteString());
  }

  /** Returns the last message of a stream that has failed. */
  ByteString streamError(Status status, String lineEnd) {
    JsonBytes json = new JsonBytes(256);
    json.raw("{\"error\":{\"grpc_code\":").number(status.code().number());
    json.raw(",\"http_code\":").number(httpStatus(status.code()));
    return finish(json, status).raw('}').raw(lineEnd).toByteString();
  }

  /** Returns the response to a streaming call that failed before its first message. */
  HttpResponse refusedStream(Status status, String lineEnd) {
    return isV2 ? response(status, streamError(status, lineEnd)) : error(status);
  }

  HttpResponse wrongMethod() {
    return isV2
        ? error(new Status(Code.UNIMPLEMENTED, "Method Not Allowed"))
        : Responses.methodNotAllowed("POST");
  }

  private static JsonBytes finish(JsonBytes json, Status status) {
    json.raw(",\"message\":").string(status.message());
    return json.raw(",\"code\":").number(status.code().number()).raw('}');
  }

  private HttpResponse response(Status status, ByteString body) {
    return Responses.of(httpStatus(status.code()), Responses.JSON, body);
  }

  private int httpStatus(Code code) {
    return isV2 && code == Code.FAILED_PRECONDITION ? 400 : code.http();
  }
}
