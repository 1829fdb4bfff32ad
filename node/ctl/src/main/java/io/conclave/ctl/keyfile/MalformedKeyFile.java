package io.conclave.ctl.keyfile;

import java.io.IOException;

/** A mistake in a file of keys. The message names the line and the remedy. */
public final class MalformedKeyFile extends IOException {
  private static final long serialVersionUID = 1L;

  public MalformedKeyFile(long line, String problem) {
    super("line " + line + ": " + problem);
  }
}
