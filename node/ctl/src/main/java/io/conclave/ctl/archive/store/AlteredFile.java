package io.conclave.ctl.archive.store;

import java.io.IOException;

/** An encrypted file is not as it was written. Other files of the store may still be intact. */
public final class AlteredFile extends IOException {
  private static final long serialVersionUID = 1;

  AlteredFile(String file) {
    super(file + " is damaged or was altered: it fails the integrity check of its encryption");
  }
}
