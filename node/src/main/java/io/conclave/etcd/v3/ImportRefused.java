package io.conclave.etcd.v3;

import java.io.IOException;

/** A refusal that reading the source again, or from an older snapshot, would not change. */
public final class ImportRefused extends IOException {
  private static final long serialVersionUID = 1;

  public ImportRefused(String message) {
    super(message);
  }
}
