package io.conclave.etcd;

import io.conclave.etcd.format.BoltFile;
import java.io.IOException;
import java.nio.file.Path;

/** The messages about v3 data that is not imported. */
public final class V3Check {
  private V3Check() {}

  /**
   * Checks that a restore source is not a v3 database.
   *
   * @throws IOException if {@code source} is a file of {@code etcdctl snapshot save}
   */
  public static void refuseSnapshotFile(Path source) throws IOException {
    if (BoltFile.hasMagic(source)) {
      throw new IOException(
          source
              + " is a v3 database of etcd, as etcdctl snapshot save writes it. Conclave can't"
              + " import v3 data, and the file has no v2 keys: use etcd's data directory for the v2"
              + " keys, and copy the v3 keys with etcdctl make-mirror");
    }
  }

  /** The warning for an operator who has taken over {@code data} without the v3 data. */
  public static String dropped(EtcdData data) {
    return "etcd's v3 keys, leases, users and roles are left out"
        + (data.tree().auth().isEnabled()
            ? "; the v2 users and roles now apply to v3 clients too"
            : "; authentication is off, so every client may read and write");
  }
}
