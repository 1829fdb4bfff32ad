package io.conclave.testkit.wire;

import java.io.IOException;

/** Thrown when the server closes the connection instead of responding. */
public final class ConnectionDropped extends IOException {
  private static final long serialVersionUID = 1L;

  ConnectionDropped(String message) {
    super(message);
  }
}
