package io.conclave.etcd.v3;

import static io.conclave.etcd.v3.EtcdExport.number;

import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Buckets;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.TreeOutline;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.keyspace.state.RevisionGap;
import io.conclave.persistence.backup.ClusterOrigin;
import java.io.IOException;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * The bucket in which a snapshot file carries what only v2 has, the quotas, the skipped revisions,
 * and who made each change. etcd ignores the bucket but keeps it, so a later snapshot of that etcd
 * can hold a bucket that is older than its keys.
 *
 * <p>This is a stored format. The entry {@code outline/N}, with N as eight big-endian bytes, is the
 * next part of a {@link TreeOutline}, and {@code origins/N} one of the {@link StoredOrigins}. The
 * entry {@code revision} is the revision of the file, and {@code ttls/N} is a part of the {@link
 * StoredTtls}. The entry {@code cluster} is the {@link ClusterOrigin#code}. The entry {@code
 * only-v3} exists if {@link ClusterOrigin#servedOnlyV3} holds. The entry {@code quotas/PREFIX} is
 * the limit of that prefix, in bytes. The entry {@code gaps/BEFORE} is the end of the {@link
 * RevisionGap} that follows that revision. The entry {@code term} is the Raft term. It is not in
 * the bucket {@code meta}, as with etcd 3.5, because etcd 3.4 would then refuse the file.
 *
 * @param revision the revision of the file when the bucket was written
 */
public record ConclaveBucket(KeySpace outline, long revision) {

  public static final String NAME = "conclave";

  private static final Bytes OUTLINE = Bytes.utf8("outline/");
  private static final Bytes ORIGINS = Bytes.utf8("origins/");
  private static final String CLUSTER = "cluster";
  private static final Bytes GAPS = Bytes.utf8("gaps/");
  private static final String ONLY_V3 = "only-v3";
  private static final Bytes TTLS = Bytes.utf8("ttls/");
  private static final Bytes QUOTAS = Bytes.utf8("quotas/");
  private static final String REVISION = "revision";
  private static final String TERM = "term";

  /** No cluster reaches this term, and later elections cannot overflow from it. */
  private static final long TERM_MAX = 1L << 56;

  /** Passes the entries of the bucket on, in the order of their keys. */
  public static void write(
      KeySpace tree, long term, ClusterOrigin origin, BiConsumer<Bytes, Bytes> entries) {
    entries.accept(Bytes.utf8(CLUSTER), number(origin.code()));
    for (RevisionGap gap : tree.storage().gaps()) {
      entries.accept(GAPS.concat(number(gap.before())), number(gap.after()));
    }
    if (origin.servedOnlyV3()) {
      entries.accept(Bytes.utf8(ONLY_V3), number(1));
    }
    long[] parts = {0};
    StoredOrigins.write(
        tree.changes(), part -> entries.accept(ORIGINS.concat(number(parts[0]++)), part));
    TreeOutline.write(tree, part -> entries.accept(OUTLINE.concat(number(parts[0]++)), part));
    for (PrefixQuota quota : tree.quotas().list()) {
      entries.accept(QUOTAS.concat(quota.prefix()), number(quota.limitBytes()));
    }
    entries.accept(Bytes.utf8(REVISION), number(tree.revision()));
    entries.accept(Bytes.utf8(TERM), number(term));
    StoredTtls.write(tree.changes(), part -> entries.accept(TTLS.concat(number(parts[0]++)), part));
  }

  /**
   * Whether Conclave wrote a database, and no etcd has run on it since. Only an etcd that runs
   * stores a cluster version in a snapshot file of Conclave; a restore does not.
   */
  static boolean isCurrent(Buckets database) throws IOException {
    return database.hasBucket(NAME) && database.get("cluster", "clusterVersion").isEmpty();
  }

  /** Returns the origin of the cluster that last ran on a database. */
  public static ClusterOrigin clusterOrigin(BoltFile database) throws IOException {
    if (!isCurrent(database) || database.get(NAME, ONLY_V3).isPresent()) {
      return ClusterOrigin.ETCD_3_WITHOUT_V2;
    }
    return database
        .get(NAME, CLUSTER)
        .filter(code -> code.length() == Long.BYTES)
        .flatMap(code -> ClusterOrigin.ofCode(new BinaryReader(code).readLong()))
        .orElse(ClusterOrigin.UNRECORDED);
  }

  /** Returns the newest Raft term that Conclave or etcd has recorded in a database, or else 1. */
  public static long newestTerm(Buckets database) throws IOException {
    return Stream.of(database.get(NAME, TERM), database.get("meta", TERM))
        .flatMap(Optional::stream)
        .filter(stored -> stored.length() == Long.BYTES)
        .mapToLong(stored -> new BinaryReader(stored).readLong())
        .filter(term -> term <= TERM_MAX)
        .reduce(1, Math::max);
  }

  /** Adds what the bucket of a database records about the history, if there is such a bucket. */
  static void readHistory(BoltFile database, StoredOrigins origins, StoredTtls ttls)
      throws IOException {
    database.forEach(
        NAME,
        (key, value) -> {
          if (key.startsWith(ORIGINS)) {
            origins.add(value);
          } else if (key.startsWith(TTLS)) {
            ttls.add(value);
          }
        });
  }

  /** Gives {@code store} the quotas of a database. */
  static void readQuotas(BoltFile database, KeySpaceImport store) throws IOException {
    database.forEach(
        NAME,
        (key, value) -> {
          if (key.startsWith(QUOTAS)) {
            Bytes prefix = key.slice(QUOTAS.length(), key.length());
            long limitBytes = new BinaryReader(value).readLong();
            if (limitBytes <= 0 || PrefixQuota.problemOf(prefix).isPresent()) {
              throw new MalformedData("the quota of a prefix is invalid");
            }
            store.setQuota(prefix, limitBytes);
          }
        });
  }

  /** Gives {@code store} the ranges of revisions that were skipped in a database. */
  static void readGaps(BoltFile database, KeySpaceImport store) throws IOException {
    database.forEach(
        NAME,
        (key, value) -> {
          if (key.startsWith(GAPS)) {
            long before = EtcdDatabase.revision(key.slice(GAPS.length(), key.length()));
            long after = EtcdDatabase.revision(value);
            if (after <= before) {
              throw new MalformedData("a range of skipped revisions is invalid");
            }
            store.addGap(new RevisionGap(before, after));
          }
        });
  }

  /** Returns the bucket of a database; empty if Conclave did not write the database. */
  static Optional<ConclaveBucket> read(BoltFile database) throws IOException {
    if (!database.hasBucket(NAME)) {
      return Optional.empty();
    }
    TreeCodec.Reader outline = new TreeCodec.Reader();
    long[] revision = {0};
    database.forEach(
        NAME,
        (key, value) -> {
          if (key.startsWith(OUTLINE)) {
            outline.accept(value);
          } else if (key.equals(Bytes.utf8(REVISION))) {
            revision[0] = new BinaryReader(value).readLong();
          }
        });
    return Optional.of(new ConclaveBucket(outline.finish(), revision[0]));
  }

  /** Applies the outline, and returns the number of directories that lose their TTL. */
  long restoreInto(KeySpaceImport store) {
    return store.restoreV2(outline, Math.max(1, revision));
  }
}
