package io.conclave.testkit.bench;

import java.io.IOException;

/** Thrown when the received bytes are not a response that this client can parse. */
final class MalformedResponse extends IOException {
  private static final long serialVersionUID = 1L;

  MalformedResponse(String message) {
    super(message);
  }
}
