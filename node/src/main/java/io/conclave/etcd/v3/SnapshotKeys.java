package io.conclave.etcd.v3;

import static io.conclave.etcd.format.StoredMessages.decode;

import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.keyspace.command.KeyBrowser;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.KeyValue;
import io.conclave.persistence.backup.Progress;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads single keys of a snapshot or a backup. The values of a snapshot stay in its file. */
public final class SnapshotKeys implements Closeable {
  private final Buckets database;
  private Optional<ConclaveBucket> bucket = Optional.empty();

  /** The place of a key's record, from which it can be read until the file is closed. */
  public interface Place {
    KeyValue read() throws IOException;
  }

  /** Receives the records of each key from old to new. The place is empty for a delete. */
  public interface Visitor {
    void visit(Bytes key, Optional<Place> place) throws IOException;
  }

  /** Takes over a database, and closes it in {@link #close}. */
  public SnapshotKeys(Buckets database) {
    this.database = database;
  }

  /**
   * Verifies the file and visits its records. The other methods need this first.
   *
   * @param remarks receives the progress and warnings
   * @return the revision of the snapshot
   */
  public long scan(Visitor visitor, Consumer<String> remarks) throws IOException {
    return database instanceof BoltFile file
        ? scanSnapshot(file, visitor, remarks)
        : scanBackup((BackupBuckets) database, visitor);
  }

  private long scanSnapshot(BoltFile file, Visitor visitor, Consumer<String> remarks)
      throws IOException {
    if (!SnapshotHash.verify(file, remarks)) {
      remarks.accept(database.path() + " has no SHA-256, so damaged values cannot be detected.");
    }
    EtcdDatabase.requireBuckets(database);
    Progress progress = new Progress("reading " + database.path(), database.sizeBytes(), remarks);
    try {
      bucket = ConclaveBucket.read(file);
      long[] newest = {Math.max(1, EtcdDatabase.compactedRevision(database))};
      file.forEachPlaced(
          "key",
          (position, record, offset) -> {
            newest[0] = Math.max(newest[0], EtcdDatabase.revision(position));
            visitor.visit(
                decode(KeyValue::parse, record).key(),
                EtcdDatabase.isDelete(position)
                    ? Optional.empty()
                    : Optional.of(new Stored(file, offset, record.length())));
            progress.add(record.length());
          });
      return newest[0];
    } catch (LaterVersion later) {
      throw new IOException(database.path() + " needs a later version of conclavectl", later);
    } catch (MalformedData malformed) {
      throw database.damage(String.valueOf(malformed.getMessage()));
    }
  }

  /** A backup has its current keys apart from the history, so no older record is visited. */
  private long scanBackup(BackupBuckets backup, Visitor visitor) throws IOException {
    KeySpace tree = backup.tree();
    long revision = Math.max(1, tree.revision());
    bucket = Optional.of(new ConclaveBucket(tree, revision));
    for (KeyResult.KeyValue key : BaseKeys.live(tree, KeyRange.ALL)) {
      Place place = () -> decode(KeyValue::parse, backup.read(KeyBucket.record(key)));
      visitor.visit(key.key(), Optional.of(place));
    }
    return revision;
  }

  /** Whether an etcd runs on the file, and so may have reused the pages that were read. */
  public boolean hasChanged() throws IOException {
    return database instanceof BoltFile file && file.hasChanged();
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

  private record Stored(BoltFile file, long offset, int length) implements Place {
    @Override
    public KeyValue read() throws IOException {
      try {
        return decode(KeyValue::parse, file.bytesAt(offset, length));
      } catch (MalformedData malformed) {
        throw file.damage(String.valueOf(malformed.getMessage()));
      }
    }
  }
}
