package io.conclave.persistence.disk;

import java.io.IOException;

/** Signals that the disk has no space for a write. Nothing was written, so it may be retried. */
public final class NoSpace extends IOException {
  private static final long serialVersionUID = 1;

  public NoSpace(String message) {
    super(message);
  }
}
