package io.conclave.ctl.grpc;

import io.conclave.net.grpc.Status.Code;

/**
 * What applies to every call of a client.
 *
 * @param token a token that the user already has, or empty
 * @param requestBytesMax the size of the largest message to send, or 0 for any size
 * @param responseBytesMax the size of the largest message to receive, or 0 for any size
 */
public record CallOptions(String token, long requestBytesMax, long responseBytesMax) {
  static final CallOptions NONE = new CallOptions("", 0, 0);

  void checkRequest(int bytes) throws CallFailure {
    check(bytes, requestBytesMax, "trying to send", "--max-request-bytes");
  }

  void checkResponse(int bytes) throws CallFailure {
    check(bytes, responseBytesMax, "grpc: received", "--max-recv-bytes");
  }

  private static void check(int bytes, long max, String action, String flag) throws CallFailure {
    if (max > 0 && bytes > max) {
      throw new CallFailure(
          Code.RESOURCE_EXHAUSTED,
          "%s message larger than max (%s vs. %s); raise this command's %s"
              .formatted(action, bytes, max, flag));
    }
  }
}
