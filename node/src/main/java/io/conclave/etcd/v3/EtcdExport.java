package io.conclave.etcd.v3;

import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.Sha256;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.etcd.format.BoltWriter.Bucket;
import io.conclave.keyspace.Demand;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.StoredLease;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * A key space in the form of etcd's snapshot file: a bbolt database, followed by its SHA-256. It
 * has the keys with their history, the leases, the users and the roles.
 *
 * <p>An instance is for one thread, and all its methods block on the disk. The caller must keep the
 * large values of the key space readable until the export is closed. A damaged value causes an
 * {@link io.conclave.base.UnreadableValue}.
 */
public final class EtcdExport implements Closeable {
  private static final int SORT_HEAP_BYTES = 4 << 20;

  /** Some versions of etcd fail if one of these buckets is missing, even if it would be empty. */
  private static final List<String> OTHER_BUCKETS =
      List.of("alarm", "cluster", "members", "members_removed");

  private final KeyBucket keys;
  private final BoltWriter database;

  private EtcdExport(KeyBucket keys, BoltWriter database) {
    this.keys = keys;
    this.database = database;
  }

  /**
   * Plans a snapshot file, which also has the {@link ConclaveBucket}. This walks the keys and the
   * history, but reads none of their large values.
   *
   * @param position the position of the last entry applied to {@code tree}
   * @param scratch an existing directory for unlinked temporary files
   */
  public static EtcdExport of(
      KeySpace tree, LogPosition position, ClusterOrigin origin, Path scratch) throws IOException {
    return of(tree, position, origin, scratch, Demand.LASTING);
  }

  /** Plans a snapshot file for a client, which may give up meanwhile. */
  public static EtcdExport of(
      KeySpace tree, LogPosition position, ClusterOrigin origin, Path scratch, Demand demand)
      throws IOException {
    Bucket own = entries -> writeOwn(tree, position.term(), origin, entries, demand);
    return plan(
        tree,
        tree.revision(),
        position,
        Map.of(),
        Map.of(ConclaveBucket.NAME, own),
        scratch,
        demand);
  }

  /** Returns the {@link ConclaveBucket} of a tree. */
  public static Bucket ownBucket(KeySpace tree, long term, ClusterOrigin origin) {
    return entries -> writeOwn(tree, term, origin, entries, Demand.LASTING);
  }

  /**
   * Plans the database of an etcd data directory.
   *
   * @param revision the revision at which etcd continues; at least that of {@code tree}
   * @param meta further entries of the bucket {@code meta}
   * @param cluster the buckets that describe the cluster, by name
   */
  public static EtcdExport plan(
      KeySpace tree,
      long revision,
      LogPosition position,
      Map<Bytes, Bytes> meta,
      Map<String, Bucket> cluster,
      Path scratch,
      Demand demand)
      throws IOException {
    KeyBucket keys =
        KeyBucket.of(tree, revision, new RevisionSort(scratch, SORT_HEAP_BYTES), demand);
    try {
      Map<String, Bucket> buckets = new HashMap<>(cluster);
      OTHER_BUCKETS.forEach(name -> buckets.putIfAbsent(name, Bucket.EMPTY));
      V3Auth.write(tree.auth()).forEach((name, entries) -> buckets.put(name, Bucket.of(entries)));
      buckets.put("key", keys);
      buckets.put("lease", entries -> writeLeases(tree, entries));
      buckets.put("meta", meta(meta, position, keys.compactRevision()));
      return new EtcdExport(keys, BoltWriter.plan(buckets));
    } catch (IOException | RuntimeException failed) {
      keys.close();
      throw failed;
    }
  }

  private static Bucket meta(Map<Bytes, Bytes> given, LogPosition position, long compacted) {
    Map<Bytes, Bytes> meta = new HashMap<>(given);
    meta.put(Bytes.utf8("consistent_index"), number(position.index()));
    if (compacted > 0) {
      meta.put(Bytes.utf8("scheduledCompactRev"), KeyBucket.revisionBytes(compacted));
      meta.put(Bytes.utf8("finishedCompactRev"), KeyBucket.revisionBytes(compacted));
    }
    return Bucket.of(meta);
  }

  /** The bucket is ordered by unsigned id, so the negative ids come last. */
  private static void writeLeases(KeySpace tree, BoltWriter.Entries entries) throws IOException {
    for (boolean negative : List.of(false, true)) {
      for (Lease lease : tree.allLeases()) {
        if (lease.id() < 0 == negative) {
          var record = new StoredLease().id(lease.id()).ttl(lease.seconds());
          entries.put(number(lease.id()), Protobuf.encode(record));
        }
      }
    }
  }

  private static void writeOwn(
      KeySpace tree, long term, ClusterOrigin origin, BoltWriter.Entries entries, Demand demand)
      throws IOException {
    try {
      ConclaveBucket.write(
          tree,
          term,
          origin,
          (key, value) -> {
            try {
              demand.require();
              entries.put(key, value);
            } catch (IOException failed) {
              throw new UncheckedIOException(failed);
            }
          });
    } catch (UncheckedIOException failed) {
      throw failed.getCause();
    }
  }

  /** Returns a number as etcd stores it outside protobuf: eight bytes, big-endian. */
  public static Bytes number(long number) {
    return new BinaryWriter(Long.BYTES).writeLong(number).finish();
  }

  SortedMap<Bytes, Bucket> buckets() {
    return database.buckets();
  }

  /** Returns the size of the database, without the 32 bytes of the hash. */
  public long sizeBytes() {
    return database.sizeBytes();
  }

  /** Writes the database and then, in a write call of its own, the 32 bytes of its SHA-256. */
  public void writeTo(OutputStream out) throws IOException {
    MessageDigest hash = Sha256.newDigest();
    database.writeTo(new DigestOutputStream(out, hash));
    out.write(hash.digest());
  }

  /** Writes the database without the hash. It neither flushes nor closes {@code out}. */
  public void writeDatabaseTo(OutputStream out) throws IOException {
    database.writeTo(out);
  }

  @Override
  public void close() throws IOException {
    keys.close();
  }
}
