package io.conclave.ctl.archive.replay;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.etcd.v3.SnapshotReplay;
import io.conclave.keyspace.AttributeCodec;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import io.conclave.persistence.backup.Progress;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The changes that lead from a snapshot to a later revision.
 *
 * @param target the last revision that is applied
 * @param attributesUntil the last revision whose changes of attributes are applied
 * @param progress receives a line every few seconds
 */
record Replay(
    Timeline timeline, Base base, long target, long attributesUntil, Consumer<String> progress) {
  /** Describes a replay of the keys alone. */
  Replay(Timeline timeline, Base base, long target, Consumer<String> progress) {
    this(timeline, base, target, 0, progress);
  }

  /** Whether the result has the users, roles, v2 directories and v2 TTLs of the target. */
  boolean isExact() {
    return attributesUntil == target;
  }

  interface Puts {
    void apply(KeyValue key, Entry entry) throws IOException;
  }

  /**
   * Deletes keys from {@code store}, and passes on the puts. A first pass finds the puts that a
   * later change replaces. They are skipped, so that temporary files grow with the store and not
   * with the number of revisions. The target's own changes keep their previous values, which a
   * watch from that revision reports.
   *
   * @return the time of the last change in milliseconds since 1970, or 0
   */
  long run(SnapshotReplay store, Puts puts) throws IOException {
    if (store.revision() != base.revision()) {
      throw new IOException(
          "%s holds revision %d instead of %d: replace it from a copy of the archive"
              .formatted(base.file(), store.revision(), base.revision()));
    }
    if (isExact()) {
      store.followV2();
    }
    long[] lastTime = {0};
    Map<Bytes, Long> lastPuts = new HashMap<>();
    read(
        "listing the changed keys",
        target - 1,
        false,
        entry -> {
          Change change = entry.change();
          if (change.kv().isPresent()) {
            lastPuts.put(change.key(), change.revision());
          } else {
            lastPuts.remove(change.key());
          }
          return true;
        });
    read(
        "replaying",
        target,
        true,
        entry -> {
          Change change = entry.change();
          lastTime[0] = change.time() == 0 ? lastTime[0] : change.time();
          if (entry.hasKey()) {
            apply(
                store,
                puts,
                entry,
                change.revision() < lastPuts.getOrDefault(change.key(), target));
          } else if (!change.attribute().isEmpty() && change.revision() <= attributesUntil) {
            store.apply(AttributeCodec.decode(change.revision(), change.attribute()));
          }
          return true;
        });
    return lastTime[0];
  }

  private void apply(SnapshotReplay store, Puts puts, Entry entry, boolean isReplaced)
      throws IOException {
    Change change = entry.change();
    boolean isV2 = change.api().equals("v2");
    if (change.kv().isPresent()) {
      KeyValue key = change.kv().get();
      if (!isReplaced) {
        puts.apply(key, entry);
      } else if (isExact() && key.version() == 1) {
        store.put(key.withoutValue(), Optional.empty()); // Its directories may outlast the key.
      }
    }
    if (isV2) {
      store.keepParents(change.key());
    }
    if (change.kv().isEmpty()) {
      store.delete(change.key(), change.revision());
    }
  }

  private void read(String activity, long last, boolean values, Entry.Visitor visitor)
      throws IOException {
    if (last <= base.revision()) {
      return;
    }
    var done = Progress.ofRevisions(activity, target - base.revision(), progress);
    timeline.read(
        new Query(base.revision() + 1, last, key -> true, false, values, values),
        entry -> {
          done.advanceTo(entry.change().revision() - base.revision());
          return visitor.visit(entry);
        });
  }
}
