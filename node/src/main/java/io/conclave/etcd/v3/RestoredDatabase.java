package io.conclave.etcd.v3;

import static java.util.Objects.requireNonNull;

import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.etcd.format.BoltWriter.Bucket;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** Plans the database that {@code snapshot restore} writes: a copy for a new set of members. */
public final class RestoredDatabase {
  private RestoredDatabase() {}

  /**
   * Returns the writer of the copy, which reads {@code source} again.
   *
   * @param members the bucket of that name, from which etcd 3.6 reads its members
   * @param index the index at which the new log begins
   * @param raftState replaces entries of the bucket {@code meta}. Missing ones are not added,
   *     because later releases of etcd 3.4 would take the file for one of 3.5, and refuse it
   * @param bump if above 0, the revision rises by this amount, and all older ones are compacted
   */
  public static BoltWriter plan(
      BoltFile source, Bucket members, long index, Map<Bytes, Bytes> raftState, long bump)
      throws IOException {
    EtcdDatabase.requireBuckets(source);
    Map<String, Bucket> buckets = new HashMap<>();
    for (Bytes name : source.bucketNames()) {
      buckets.put(name.utf8(), entries -> source.forEach(name.utf8(), entries::put));
    }
    Map<Bytes, Bytes> meta = new HashMap<>();
    source.forEach("meta", meta::put);
    raftState.forEach(meta::replace);
    meta.put(Bytes.utf8("consistent_index"), EtcdExport.number(index));
    if (bump > 0) {
      Bytes revision = KeyBucket.revisionBytes(bumped(source, bump));
      Bucket keys = requireNonNull(buckets.get("key"));
      buckets.put(
          "key",
          entries -> {
            keys.writeTo(entries);
            entries.put(revision, Bytes.EMPTY);
          });
      // etcd carries out a scheduled compaction when it starts.
      meta.put(Bytes.utf8("scheduledCompactRev"), revision);
    }
    buckets.put("meta", Bucket.of(meta));
    buckets.put("members", members);
    buckets.put("members_removed", Bucket.EMPTY);
    return BoltWriter.plan(buckets);
  }

  private static long bumped(BoltFile source, long bump) throws IOException {
    long revision = EtcdDatabase.newestRevision(source);
    // Half of the range stays free, so that later snapshots can be restored too.
    long bumpMax = EtcdDatabase.REVISION_MAX / 2 - revision;
    if (bump > bumpMax) {
      throw new IOException("--bump-revision may be at most " + Math.max(0, bumpMax));
    }
    return revision + bump;
  }
}
