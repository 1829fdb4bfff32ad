package io.conclave.net.http;

import io.conclave.json.JsonBytes;
import io.conclave.member.MemberAccess;
import java.util.List;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;

/**
 * Builds the error responses of every v2 API except the keys API: {@code {"message":"…"}} (spec
 * v2-cluster §2).
 */
public final class MessageErrors {
  private MessageErrors() {}

  public static HttpResponse of(int status, String message, Iterable<HttpHeader> headers) {
    JsonBytes json = new JsonBytes(64 + message.length());
    ByteString body = json.raw("{\"message\":").string(message).raw('}').toByteString();
    return Responses.of(status, Responses.JSON, body, headers);
  }

  /** Returns the 503 response for an exhausted memory budget. */
  public static HttpResponse tooManyRequests() {
    return of(503, MemberAccess.TOO_MANY_REQUESTS, List.of());
  }
}
