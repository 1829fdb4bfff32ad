package io.conclave.ctl.archive.store;

import java.io.IOException;

/** None of the given keys opens a file. Other files of the store may still be readable. */
public final class MissingKey extends IOException {
  private static final long serialVersionUID = 1;

  public MissingKey(String message) {
    super(message);
  }
}
