package io.conclave.etcd.v3;

import static io.conclave.etcd.format.StoredMessages.decode;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * The figures that {@code etcdutl hashkv} prints for a database. Conclave and etcd hash their keys
 * differently, so the hash is the one that the server which wrote the file returns from HashKV.
 *
 * @param compacted the revision of the last compaction, or -1
 */
public record KeysHash(long hash, long revision, long compacted) {
  private static final String COMPACTED = "mvcc: required revision has been compacted";

  /**
   * Hashes a database without changing it.
   *
   * @param wanted the revision to hash, or 0 for the newest
   * @throws IOException if the file is damaged, or lacks that revision
   */
  public static KeysHash of(Buckets database, long wanted) throws IOException {
    try {
      EtcdDatabase.requireBuckets(database);
      long newest = EtcdDatabase.newestRevision(database);
      long compacted = EtcdDatabase.compactedRevision(database);
      long revision = wanted == 0 ? newest : wanted;
      if (revision > newest) {
        throw new IOException("mvcc: required revision is a future revision");
      }
      if (revision < compacted) {
        throw new IOException(COMPACTED);
      }
      long hash =
          ConclaveBucket.isCurrent(database)
              ? asConclave(database, revision)
              : asEtcd(database, revision, compacted);
      return new KeysHash(hash, revision, compacted == 0 ? -1 : compacted);
    } catch (MalformedData malformed) {
      throw database.damage(String.valueOf(malformed.getMessage()));
    } catch (UncheckedIOException unwritten) {
      throw unwritten.getCause();
    }
  }

  private static long asConclave(Buckets database, long revision) throws IOException {
    var scratch = new FileValue.Scratch(Path.of(System.getProperty("java.io.tmpdir")));
    KeySpace tree =
        database instanceof BoltFile file
            ? EtcdDatabase.readKeys(file, scratch, progress -> {}).current()
            : ((BackupBuckets) database).tree();
    KeySpace then =
        revision == tree.revision()
            ? tree
            : tree.at(revision).orElseThrow(() -> new IOException(COMPACTED));
    return Integer.toUnsignedLong(then.keysHash());
  }

  /** Hashes the records after the compaction, and the older ones that are live at the revision. */
  private static long asEtcd(Buckets database, long revision, long compacted) throws IOException {
    Map<Bytes, Bytes> positionByKey = new HashMap<>();
    database.forEach(
        "key",
        (position, record) -> {
          if (EtcdDatabase.revision(position) <= revision) {
            Bytes key = decode(KeyValue::parse, record).key();
            if (EtcdDatabase.isDelete(position)) {
              positionByKey.remove(key);
            } else {
              positionByKey.put(key, position);
            }
          }
        });
    Set<Bytes> live = new HashSet<>(positionByKey.values());
    CRC32C hash = new CRC32C();
    hash.update(Bytes.utf8("key").asBuffer());
    database.forEach(
        "key",
        (position, record) -> {
          long at = EtcdDatabase.revision(position);
          // Without any live key, etcd includes all puts that the compaction has left.
          boolean isKept =
              live.isEmpty() ? !EtcdDatabase.isDelete(position) : live.contains(position);
          if (at <= revision && (at > compacted || isKept)) {
            hash.update(position.asBuffer());
            hash.update(record.asBuffer());
          }
        });
    return hash.getValue();
  }
}
