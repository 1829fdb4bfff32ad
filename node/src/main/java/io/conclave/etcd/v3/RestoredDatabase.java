package io.conclave.etcd.v3;

import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.etcd.format.BoltWriter.Bucket;
import io.conclave.etcd.format.Buckets;
import io.conclave.keyspace.state.Jump;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/** The database that {@code snapshot restore} writes: a copy for a new set of members. */
public final class RestoredDatabase {
  private RestoredDatabase() {}

  /**
   * Returns the buckets of the copy for {@link BoltWriter#writeOnce}, which reads and so checks
   * every bucket of {@code source}.
   *
   * @param members the bucket of that name, from which etcd 3.6 reads its members
   * @param index the index at which the new log begins
   * @param raftState replaces entries of the bucket {@code meta}. Missing ones are not added,
   *     because later releases of etcd 3.4 would take the file for one of 3.5, and refuse it
   * @param bump if above 0, the revision rises by this amount, and all older ones are compacted
   * @param warnings receives a warning if the bump raises the revision past {@link Jump#indexAt}
   *     now
   */
  public static Map<String, Bucket> buckets(
      Buckets source,
      Bucket members,
      long index,
      Map<Bytes, Bytes> raftState,
      long bump,
      Consumer<String> warnings)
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
      buckets.put(
          "key",
          entries -> {
            long newest = EtcdDatabase.newestRevision(source, entries::put);
            Bytes revision = KeyBucket.revisionBytes(bumped(newest, bump, warnings));
            entries.put(revision, Bytes.EMPTY);
            // etcd carries out a scheduled compaction when it starts.
            meta.put(Bytes.utf8("scheduledCompactRev"), revision);
          });
    }
    // This bucket is written after the keys, and so includes their compaction.
    buckets.put("meta", entries -> Bucket.of(meta).writeTo(entries));
    for (var replaced : Map.of("members", members, "members_removed", Bucket.EMPTY).entrySet()) {
      source.forEach(replaced.getKey(), (key, value) -> {}); // Damage here also refuses the file.
      buckets.put(replaced.getKey(), replaced.getValue());
    }
    return buckets;
  }

  private static long bumped(long revision, long bump, Consumer<String> warnings)
      throws IOException {
    // Half of the range stays free, so that later snapshots can be restored too.
    long bumpMax = EtcdDatabase.REVISION_MAX / 2 - revision;
    if (bump > bumpMax) {
      throw new IOException("--bump-revision may be at most " + Math.max(0, bumpMax));
    }
    long ofClock = Jump.indexAt(System.currentTimeMillis());
    if (revision < ofClock && revision + bump >= ofClock) {
      warnings.accept(
          "Warning: --bump-revision raises the revision above the one to which Conclave jumps by"
              + " itself, so another restore of this file could repeat revisions. Unless this"
              + " directory is for etcd, delete it, and restore without --bump-revision and"
              + " --mark-compacted.");
    }
    return revision + bump;
  }
}
