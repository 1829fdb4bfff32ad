package io.conclave.api.v3;

import io.conclave.keyspace.AttributeCodec;
import io.conclave.keyspace.history.AttributeChange;
import io.conclave.keyspace.history.AttributeLog;
import io.conclave.net.grpc.Change;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The changes of attributes that belong to one response of {@code ChangeList}.
 *
 * @param first the revision from which the response has all of them
 * @param last the last revision that the response completes
 */
record AttributePage(long first, long last, List<AttributeChange> changes) {
  static AttributePage of(AttributeLog log, long requested, long last) {
    long first = Math.max(requested, log.first());
    return new AttributePage(first, last, log.between(first, last));
  }

  long bytes() {
    return changes.stream().mapToLong(AttributeLog::bytesOf).sum();
  }

  /** Merges these changes with those of keys, and marks the part that is complete. */
  List<Change> mergedWith(List<Change> ofKeys) {
    List<Change> all = new ArrayList<>(ofKeys);
    for (AttributeChange change : changes) {
      all.add(
          new Change()
              .revision(change.revision())
              .time(change.stamp().wallTime())
              .action(action(change.effect()))
              .attribute(AttributeCodec.encode(change)));
    }
    all.sort(Comparator.comparingLong(Change::revision));
    if (first <= last && (all.isEmpty() || all.getLast().revision() < last)) {
      all.add(new Change().revision(last));
    }
    all.replaceAll(change -> change.completeFrom(change.revision() >= first ? first : 0));
    return all;
  }

  /** Names the changes that a client has asked for, unless a change of a key shows them. */
  private static String action(AttributeChange.Effect effect) {
    return switch (effect) {
      case AttributeChange.Auth auth -> "auth";
      case AttributeChange.DirectorySet set -> "setdir";
      case AttributeChange.DirectoryRemoved removed -> "rmdir";
      case AttributeChange.KeyTtl ttl -> "";
      case AttributeChange.Quota quota -> "quota";
      case AttributeChange.Clock clock -> "";
    };
  }
}
