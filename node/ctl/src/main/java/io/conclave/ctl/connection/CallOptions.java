package io.conclave.ctl.connection;

import io.conclave.base.ByteSize;
import io.conclave.go.GoText;
import java.util.Optional;

/**
 * The options of a client that apply to each request.
 *
 * @param token a token that the user already has, or empty
 * @param requestBytesMax the size of the largest message to send, or 0 for any size
 * @param responseBytesMax the size of the largest message to receive, or 0 for any size
 */
public record CallOptions(String token, long requestBytesMax, long responseBytesMax) {
  public static final CallOptions NONE = new CallOptions("", 0, 0);

  /**
   * Parses a limit, which is a number as Go reads it, or a size with its unit.
   *
   * @throws IllegalArgumentException if it is neither
   */
  public static long parseSize(String text) {
    try {
      return GoText.number(text);
    } catch (NumberFormatException noNumber) {
      return ByteSize.parse(text).orElseThrow(() -> noNumber);
    }
  }

  /** Returns why a request of this size must not be sent. */
  public Optional<String> requestRefusal(long bytes) {
    return refusal(bytes, requestBytesMax, "trying to send", "--max-request-bytes");
  }

  /** Returns why a response of this size must not be received. */
  public Optional<String> responseRefusal(long bytes) {
    return refusal(bytes, responseBytesMax, "grpc: received", "--max-recv-bytes");
  }

  private static Optional<String> refusal(long bytes, long max, String action, String flag) {
    return max > 0 && bytes > max
        ? Optional.of(
            "%s message larger than max (%s vs. %s); raise this command's %s"
                .formatted(action, bytes, max, flag))
        : Optional.empty();
  }
}
