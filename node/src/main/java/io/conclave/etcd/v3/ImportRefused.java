package io.conclave.etcd.v3;

import java.io.IOException;
import java.nio.file.Path;

/** A refusal that reading the source again, or from an older snapshot, would not change. */
public sealed class ImportRefused extends IOException {
  private static final long serialVersionUID = 1;

  public ImportRefused(String message) {
    super(message);
  }

  /** The database can't be read as long as a running etcd writes to it. */
  public static final class StillWritten extends ImportRefused {
    private static final long serialVersionUID = 1;

    public StillWritten(Path database) {
      super(database + " keeps changing while it is read: stop etcd, or use etcdctl snapshot save");
    }
  }
}
