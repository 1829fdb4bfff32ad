package io.conclave.testkit.wire;

import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.MalformedMessage;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Reports a response that no correct member gives, however busy or cut off it is. The soak, the
 * torture and the siege tolerate only unavailability, and this class tells the two apart. It is
 * unchecked, so that code which retries after an {@link IOException} cannot swallow it.
 */
public final class WrongResponse extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  /** These are CANCELLED, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED and UNAVAILABLE. */
  private static final Set<Integer> UNAVAILABLE_CODES = Set.of(1, 4, 8, 14);

  /** The lock service reports every error as UNKNOWN, so only the text tells its cause. */
  private static final int UNKNOWN_CODE = 2;

  private static final Pattern UNAVAILABLE_TEXT =
      Pattern.compile("timed out|no leader|leader changed|too many");

  private static final Set<Integer> UNAVAILABLE_STATUSES = Set.of(408, 429, 503, 504);

  public WrongResponse(String what) {
    super(what);
  }

  /** Throws unless the fact holds. */
  public static void check(boolean fact, String otherwise) {
    if (!fact) {
      throw new WrongResponse(otherwise);
    }
  }

  /** Returns whether an HTTP response says only that the member cannot serve at the moment. */
  public static boolean isUnavailableStatus(int status, String body) {
    return UNAVAILABLE_STATUSES.contains(status)
        || (status == 500 && body.contains("\"errorCode\":300"));
  }

  /** Returns whether a gRPC error says only that the member cannot serve at the moment. */
  public static boolean isUnavailableCode(int code, String message) {
    return UNAVAILABLE_CODES.contains(code)
        || (code == UNKNOWN_CODE && UNAVAILABLE_TEXT.matcher(message).find())
        || EtcdError.READ_TOO_SLOWLY.isIn(message);
  }

  /** Throws if a valid request failed because of a malformed response or an unfounded error. */
  public static void checkUnavailable(IOException failure) {
    String message = String.valueOf(failure.getMessage());
    boolean isUnavailable =
        switch (failure) {
          case GrpcClient.ErrorStatus status -> isUnavailableCode(status.code(), message);
          case ProtocolException broken -> message.startsWith("connection closed");
          default ->
              !(failure.getCause() instanceof MalformedMessage)
                  && !message.endsWith("more than one response");
        };
    check(isUnavailable, failure.toString());
  }
}
