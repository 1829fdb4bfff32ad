package io.conclave.testkit.torture;

import java.io.IOException;

/** Thrown when no connection could be made, so no member can have received the request. */
final class NotSent extends IOException {
  private static final long serialVersionUID = 1L;

  NotSent(IOException cause) {
    super("no connection", cause);
  }
}
