package io.conclave.testkit.wire;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Rpc;
import java.io.IOException;

/**
 * The outcome of a gRPC call. A part that the server did not send is empty.
 *
 * @param http the HTTP status
 * @param status the trailer {@code grpc-status}
 * @param text the trailer {@code grpc-message}
 * @param encoded the last message
 */
public record GrpcResponse<R extends Message>(
    Rpc<?, R> method, String http, String status, String text, Bytes encoded) {
  /**
   * Returns the last message.
   *
   * @throws GrpcClient.ErrorStatus if the call failed
   */
  public R message() throws IOException {
    requireOk();
    return decode(method, encoded);
  }

  void requireOk() throws IOException {
    if (status.isEmpty()) {
      throw new IOException(method.name() + " ended without a gRPC status, in HTTP " + http);
    }
    if (!status.equals("0")) {
      throw new GrpcClient.ErrorStatus(Integer.parseInt(status), text);
    }
  }

  static <R extends Message> R decode(Rpc<?, R> method, Bytes encoded) throws IOException {
    try {
      return method.parseResponse(encoded);
    } catch (MalformedMessage e) {
      throw new IOException("a response to " + method.name() + " is malformed", e);
    }
  }
}
