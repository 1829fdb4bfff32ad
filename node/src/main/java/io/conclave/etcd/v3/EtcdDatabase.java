package io.conclave.etcd.v3;

import static io.conclave.etcd.format.StoredMessages.decode;
import static io.conclave.etcd.v3.KeyBucket.REVISION_BYTES;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.HeapTooSmall;
import io.conclave.base.MalformedData;
import io.conclave.base.Value;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.StoredLease;
import io.conclave.persistence.backup.Progress;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Reads the keys, their history and the leases from the database of etcd 3.
 *
 * <pre>
 * bucket key    revision:8 '_' position in the revision:8, and 't' for a delete; a KeyValue
 * bucket lease  id:8; a Lease
 * bucket meta   scheduledCompactRev, finishedCompactRev; a revision as in bucket key
 * </pre>
 *
 * Numbers in keys are big-endian. The messages are those of etcd's {@code kv.proto} and {@code
 * lease.proto}.
 */
final class EtcdDatabase {

  /** No store reaches this number of revisions, and sums of such numbers do not overflow. */
  static final long REVISION_MAX = 1L << 60;

  /** The longest TTL that etcd grants. */
  static final long LEASE_SECONDS_MAX = 9_000_000_000L;

  /** The keys may fill this share of the heap. Saving and loading them needs the rest. */
  private static final int HEAP_PERCENT = 60;

  private final BoltFile database;
  private final KeySpaceImport store;
  private final Progress progress;
  private final long fileBytes;

  private EtcdDatabase(BoltFile database, KeySpaceImport store, Consumer<String> lines)
      throws IOException {
    this.database = database;
    this.store = store;
    this.fileBytes = database.channel().size();
    this.progress = new Progress("reading " + database.path(), fileBytes, lines);
  }

  /** Reads all revisions. Large values stay in the file. */
  static KeySpaceImport readKeys(BoltFile database, ValueKeeper values, Consumer<String> progress)
      throws IOException {
    return readKeys(database, compactedRevision(database), values, progress);
  }

  /** Reads the keys, and their history from the revision {@code compacted} on. */
  static KeySpaceImport readKeys(
      BoltFile database, long compacted, ValueKeeper values, Consumer<String> progress)
      throws IOException {
    StoredOrigins origins = new StoredOrigins();
    StoredTtls ttls = new StoredTtls();
    ConclaveBucket.readHistory(database, origins, ttls);
    var reader =
        new EtcdDatabase(
            database, new KeySpaceImport(compacted, values, origins::at, ttls::at), progress);
    database.forEachPlaced("key", reader::readRecord);
    reader.store.advanceTo(Math.max(1, compactedRevision(database)));
    return reader.store;
  }

  /** Returns the granted TTL of each lease, in seconds. */
  static Map<Long, Long> readLeases(BoltFile database) throws IOException {
    Map<Long, Long> secondsById = new TreeMap<>();
    database.forEach(
        "lease",
        (id, encoded) -> {
          StoredLease lease = decode(StoredLease::parse, encoded);
          if (lease.id() == 0) {
            throw new MalformedData("a lease has no id");
          }
          secondsById.put(lease.id(), Math.clamp(lease.ttl(), 1, LEASE_SECONDS_MAX));
        });
    return secondsById;
  }

  static void requireBuckets(Buckets database) throws IOException {
    if (!database.hasBucket("key") || !database.hasBucket("meta")) {
      throw new IOException(
          database.path() + " is a bbolt database of another program: it lacks etcd's buckets");
    }
  }

  /** Returns the last compaction, or 0. etcd refuses reads below it as soon as it is scheduled. */
  static long compactedRevision(Buckets database) throws IOException {
    return Math.max(
        revision(database, "scheduledCompactRev"), revision(database, "finishedCompactRev"));
  }

  /** Returns the current revision, whose record a compaction may have removed. */
  static long newestRevision(Buckets database) throws IOException {
    return newestRevision(database, (position, record) -> {});
  }

  /** Like {@link #newestRevision(Buckets)}, and passes the records on that it reads for that. */
  static long newestRevision(Buckets database, Buckets.Visitor records) throws IOException {
    long[] newest = {Math.max(1, compactedRevision(database))};
    database.forEach(
        "key",
        (position, record) -> {
          newest[0] = Math.max(newest[0], revision(position));
          records.visit(position, record);
        });
    return newest[0];
  }

  static boolean isDelete(Bytes position) {
    return position.length() == REVISION_BYTES + 1 && position.at(REVISION_BYTES) == 't';
  }

  private static long revision(Buckets database, String name) throws IOException {
    return database.get("meta", name).map(EtcdDatabase::revision).orElse(0L);
  }

  static long revision(Bytes encoded) {
    long revision = new BinaryReader(encoded).readLong();
    if (revision < 0 || revision > REVISION_MAX) {
      throw new MalformedData("a revision is out of range");
    }
    return revision;
  }

  private void readRecord(Bytes position, Bytes encoded, long offset) throws IOException {
    boolean isDelete = isDelete(position);
    if (!isDelete && position.length() != REVISION_BYTES || position.at(Long.BYTES) != '_') {
      throw new MalformedData("a record of bucket key is not named by a revision");
    }
    long revision = revision(position);
    KeyValue record = decode(KeyValue::parse, encoded);
    Bytes key = record.key();
    if (key.isEmpty()) {
      store.advanceTo(revision); // as written by etcdutl snapshot restore --bump-revision
    } else if (isDelete) {
      store.delete(key, revision);
    } else {
      store.put(key, value(record, encoded, offset), revisions(record, revision), record.lease());
    }
    checkHeap(store.heapBytes(), fileBytes / (progress.done() + 1.0));
    progress.add(encoded.length());
  }

  static Revisions revisions(KeyValue record, long revision) {
    long created = record.createRevision();
    long version = record.version();
    if (record.modRevision() != revision
        || created < 0
        || created > revision
        || version < 1
        || version > REVISION_MAX) {
      throw new MalformedData("the key at revision " + revision + " has impossible revisions");
    }
    return new Revisions(created, revision, version);
  }

  private Value value(KeyValue record, Bytes encoded, long offset) {
    Bytes value = record.value();
    if (value.length() < HeapBytes.SHARED_VALUE_BYTES_MIN) {
      return value;
    }
    // etcd writes the fields in order, so only the lease follows the value.
    int leaseBytes =
        record.lease() != 0 ? 1 + new BinaryWriter(0).writeVarint(record.lease()).length() : 0;
    int end = encoded.length() - leaseBytes;
    int start = end - value.length();
    boolean isThere =
        start >= 0
            && Arrays.equals(
                encoded.unsafeArray(), start, end, value.unsafeArray(), 0, value.length());
    return isThere
        ? FileValue.of(database.path(), database.channel(), offset + start, value)
        : value;
  }

  /**
   * Refuses keys that take too much of the heap.
   *
   * @param growth the factor by which they will probably still grow
   */
  static void checkHeap(long keyBytes, double growth) throws IOException {
    long heap = Runtime.getRuntime().maxMemory();
    if (keyBytes > heap / 100 * HEAP_PERCENT) {
      throw new IOException(new HeapTooSmall((long) (keyBytes * growth), 0, heap).getMessage());
    }
  }
}
