package io.conclave.net.grpc;

/** Thrown when a request message cannot be parsed. The reason is sent to the client. */
public final class MalformedMessage extends Exception {
  private static final long serialVersionUID = 1;

  MalformedMessage(String reason) {
    super(reason, null, false, false);
  }
}
