package io.conclave.etcd.v3;

import io.conclave.etcd.format.BoltFile;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.MalformedMessage;
import java.io.IOException;
import java.nio.file.Path;

/** Reads a snapshot file in constant memory. */
public final class SnapshotRecords {
  /** Receives one version of a key. The record of a delete has only the key. */
  @FunctionalInterface
  public interface Visitor {
    void visit(long revision, KeyValue record, boolean isDelete) throws IOException;
  }

  private SnapshotRecords() {}

  /** Returns the revision of the store, which may be above that of the last record. */
  public static long revision(Path file) throws IOException {
    try (BoltFile database = BoltFile.open(file)) {
      EtcdDatabase.requireBuckets(database);
      return EtcdDatabase.newestRevision(database);
    }
  }

  /** Returns the number that rises with each change of a user or role, or 0 if there is none. */
  public static long authRevision(Path file) throws IOException {
    try (BoltFile database = BoltFile.open(file)) {
      return database
          .get("auth", "authRevision")
          .filter(value -> value.length() == Long.BYTES)
          .map(value -> value.asBuffer().getLong())
          .orElse(0L);
    }
  }

  /** Returns whether authentication is on in the file. */
  public static boolean isAuthEnabled(Path file) throws IOException {
    try (BoltFile database = BoltFile.open(file)) {
      return AuthRecords.read(database).isEnabled;
    }
  }

  /** Checks that the file ends with the SHA-256 of its content. */
  public static void verify(Path file) throws IOException {
    try (BoltFile database = BoltFile.open(file)) {
      if (!SnapshotHash.verify(database)) {
        throw database.damage("it does not end with a SHA-256");
      }
    }
  }

  /** Visits all versions of all keys, oldest first. */
  public static void forEach(Path file, Visitor visitor) throws IOException {
    try (BoltFile database = BoltFile.open(file)) {
      database.forEach(
          "key",
          (position, encoded) -> {
            try {
              KeyValue record = KeyValue.parse(encoded);
              if (!record.key().isEmpty()) {
                visitor.visit(
                    EtcdDatabase.revision(position), record, EtcdDatabase.isDelete(position));
              }
            } catch (MalformedMessage malformed) {
              throw database.damage("a key is malformed: " + malformed.getMessage());
            }
          });
    }
  }
}
