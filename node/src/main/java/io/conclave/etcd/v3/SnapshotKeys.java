package io.conclave.etcd.v3;

import static io.conclave.etcd.format.StoredMessages.decode;

import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.keyspace.command.KeyBrowser;
import io.conclave.keyspace.key.Deadline;
import io.conclave.net.grpc.KeyValue;
import io.conclave.persistence.backup.Progress;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads single keys of a snapshot file, without loading the whole store. */
public final class SnapshotKeys implements Closeable {
  private final BoltFile database;
  private Optional<ConclaveBucket> bucket = Optional.empty();

  /** The place of a key's record in the file. */
  public record Place(long offset, int length) {}

  /** Receives the records in the order of their revisions. The place is empty for a delete. */
  public interface Visitor {
    void visit(Bytes key, Optional<Place> place) throws IOException;
  }

  public SnapshotKeys(Path file) throws IOException {
    this.database = BoltFile.open(file);
  }

  /**
   * Verifies the file and visits all its records. The other methods need this first.
   *
   * @param remarks receives the progress and warnings
   * @return the revision of the snapshot
   */
  public long scan(Visitor visitor, Consumer<String> remarks) throws IOException {
    if (!SnapshotHash.verify(database, remarks)) {
      remarks.accept(database.path() + " has no SHA-256, so damaged values cannot be detected.");
    }
    EtcdDatabase.requireBuckets(database);
    Progress progress = new Progress("reading " + database.path(), database.sizeBytes(), remarks);
    try {
      bucket = ConclaveBucket.read(database);
      long[] newest = {Math.max(1, EtcdDatabase.compactedRevision(database))};
      database.forEachPlaced(
          "key",
          (position, record, offset) -> {
            newest[0] = Math.max(newest[0], EtcdDatabase.revision(position));
            visitor.visit(
                decode(KeyValue::parse, record).key(),
                EtcdDatabase.isDelete(position)
                    ? Optional.empty()
                    : Optional.of(new Place(offset, record.length())));
            progress.add(record.length());
          });
      return newest[0];
    } catch (LaterVersion later) {
      throw new IOException(database.path() + " needs a later version of conclavectl", later);
    } catch (MalformedData malformed) {
      throw database.damage(malformed.getMessage());
    }
  }

  public KeyValue read(Place place) throws IOException {
    try {
      return decode(KeyValue::parse, database.bytesAt(place.offset(), place.length()));
    } catch (MalformedData malformed) {
      throw database.damage(malformed.getMessage());
    }
  }

  /** Whether an etcd runs on the file, and so may have reused the pages that were read. */
  public boolean hasChanged() throws IOException {
    return database.hasChanged();
  }

  /** Whether a key of this file has a v2 TTL. One that etcd has written since has none. */
  public boolean hasTtl(KeyValue key) {
    return bucket.isPresent()
        && key.modRevision() <= bucket.get().revision()
        && expires(key.key(), key.key());
  }

  /** Whether a v2 directory above a key has a TTL. */
  public boolean isBelowTtl(Bytes key) {
    for (int at = 1; bucket.isPresent() && at < key.length(); at++) {
      if (key.at(at) == '/' && expires(key.slice(0, at), key.slice(0, at + 1))) {
        return true;
      }
    }
    return false;
  }

  private boolean expires(Bytes path, Bytes listedAs) {
    KeyBrowser outline = bucket.orElseThrow().outline().browser();
    return outline.list(path, Bytes.EMPTY, 1, entry -> true).entries().stream()
        .anyMatch(entry -> entry.key().equals(listedAs) && entry.deadline() != Deadline.NEVER);
  }

  @Override
  public void close() throws IOException {
    database.close();
  }
}
