package io.conclave.net.tls;

import java.io.IOException;

/** Signals an unusable TLS file. The message is one sentence with the file name and the problem. */
public final class UnusableFile extends IOException {
  private static final long serialVersionUID = 1L;

  UnusableFile(String message) {
    super(message);
  }

  UnusableFile(String file, String problem) {
    super(file + ": " + problem);
  }
}
