package io.conclave.etcd.v3;

import io.conclave.base.Sha256;
import io.conclave.etcd.format.BoltFile;
import io.conclave.persistence.backup.Progress;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.function.Consumer;

/** The SHA-256 that {@code etcdctl snapshot save} appends to the pages of a database. */
public final class SnapshotHash {

  public static final int BYTES = 32;

  /** Every page size is a multiple of this. */
  private static final int SECTOR_BYTES = 512;

  private static final int BUFFER_BYTES = 256 << 10;

  private SnapshotHash() {}

  /**
   * Verifies the hash of a file.
   *
   * @return false if the file has no hash, as is the case for a copy of {@code member/snap/db}
   * @throws IOException if the hash is incomplete or wrong
   */
  static boolean verify(BoltFile database) throws IOException {
    return verify(database, progress -> {});
  }

  /** Like {@link #verify(BoltFile)}, with a line of progress every few seconds. */
  public static boolean verify(BoltFile database, Consumer<String> lines) throws IOException {
    try (InputStream in = Files.newInputStream(database.path())) {
      long size = database.channel().size();
      if (size % SECTOR_BYTES == 0) {
        return false;
      }
      if (size % SECTOR_BYTES != BYTES) {
        throw database.damage(
            "it is truncated or has extra bytes, because it does not end with a whole SHA-256");
      }
      MessageDigest digest = Sha256.newDigest();
      var progress = new Progress("checking " + database.path(), size, lines);
      byte[] buffer = new byte[BUFFER_BYTES];
      for (long left = size - BYTES; left > 0; left -= buffer.length) {
        digest.update(buffer, 0, in.readNBytes(buffer, 0, (int) Math.min(left, buffer.length)));
        progress.add(buffer.length);
      }
      if (!Arrays.equals(digest.digest(), in.readNBytes(BYTES))) {
        throw database.damage("its content does not match the SHA-256 at its end");
      }
      return true;
    }
  }
}
