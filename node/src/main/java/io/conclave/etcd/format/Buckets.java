package io.conclave.etcd.format;

import io.conclave.base.Bytes;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The content of a database of etcd 3, whether a {@link BoltFile} stores it or it is derived from a
 * backup of Conclave. An instance is for one thread.
 */
public interface Buckets extends Closeable {
  /** Receives the entries of a bucket. */
  interface Visitor {
    void visit(Bytes key, Bytes value) throws IOException;
  }

  /** Returns the file that has the content. */
  Path path();

  /** Returns the size of all pages of the database, which may differ from that of the file. */
  long sizeBytes() throws IOException;

  /** Returns the names of the top-level buckets, in order. */
  List<Bytes> bucketNames() throws IOException;

  /**
   * Visits the entries of a top-level bucket in the order of their keys. A missing bucket has no
   * entries. Nested buckets, which etcd does not use, are skipped.
   *
   * @throws IOException if the file is damaged; the visitor may have received entries before that
   */
  void forEach(String bucket, Visitor visitor) throws IOException;

  default boolean hasBucket(String bucket) throws IOException {
    return bucketNames().contains(Bytes.utf8(bucket));
  }

  /** Returns the value of one key. This scans the bucket, so it is meant for small buckets. */
  default Optional<Bytes> get(String bucket, String key) throws IOException {
    Bytes wanted = Bytes.utf8(key);
    List<Bytes> found = new ArrayList<>();
    forEach(
        bucket,
        (name, value) -> {
          if (name.equals(wanted)) {
            found.add(value);
          }
        });
    return found.stream().findFirst();
  }

  /** Returns the failure for a finding in the file, such as {@code page 7 is missing}. */
  default IOException damage(String finding) {
    return new IOException(path() + " is damaged: " + finding);
  }
}
