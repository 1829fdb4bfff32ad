package io.conclave.testkit.sim;

import io.conclave.keyspace.tree.ChangeHistory;
import io.conclave.keyspace.tree.KeyChange;
import io.conclave.keyspace.tree.KeyRange;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.KeySpaceBatch;
import io.conclave.keyspace.tree.RevisionChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Every change of a key that any member has ever applied: what watchers must be told of. */
final class KnownChanges {
  private static final int TREES_MAX = 100;

  private final TreeMap<Long, RevisionChanges> byRevision = new TreeMap<>();

  /** By their revisions, the latest that were seen. */
  private final TreeMap<Long, KeySpace> trees = new TreeMap<>();

  /** From here on nothing is missing, though members forget. */
  private long first;

  private long newest;

  /** Somebody has applied a little more. */
  void applied(KeySpace tree) {
    ChangeHistory changes = tree.changes();
    trees.putIfAbsent(tree.revision(), tree);
    if (trees.size() > TREES_MAX) {
      trees.pollFirstEntry();
    }
    if (tree.revision() <= newest) {
      return;
    }
    first = Math.max(first, changes.firstRetained() > newest + 1 ? changes.firstRetained() : 0);
    for (Optional<RevisionChanges> next = changes.retainedFrom(newest + 1);
        next.isPresent();
        next = changes.retainedFrom(next.get().revision() + 1)) {
      byRevision.put(next.get().revision(), next.get());
    }
    newest = tree.revision();
    Map.Entry<Long, RevisionChanges> write = byRevision.lowerEntry(newest);
    SafetyChecker.check(
        write == null
            || write.getValue().lastIndex() < newest
            || tree.commandVersion() < KeySpaceBatch.REVISION_VERSION,
        "a read reports revision %d, which no write reported",
        newest);
  }

  /** Whether a watch that resumes at {@code from} misses nothing by starting at {@code later}. */
  boolean isGap(long from, long later) {
    return reaches(from)
        && byRevision.lowerKey(from) != null
        && byRevision.subMap(from, later).isEmpty();
  }

  /** Returns the size of the changes after a revision. */
  long bytesAfter(long revision) {
    return byRevision.tailMap(revision, false).values().stream()
        .mapToLong(RevisionChanges::bytes)
        .sum();
  }

  long newest() {
    return newest;
  }

  /** As it was at this revision, if somebody stopped there. */
  Optional<KeySpace> treeAt(long revision) {
    return Optional.ofNullable(trees.get(revision));
  }

  /** Whether all changes from {@code revision} on are known here. */
  boolean reaches(long revision) {
    return revision >= first;
  }

  /** Of keys in {@code range}, between two revisions, these included. */
  List<KeyChange> between(long from, long to, KeyRange range) {
    List<KeyChange> found = new ArrayList<>();
    if (from <= to) {
      byRevision
          .subMap(from, true, to, true)
          .values()
          .forEach(revision -> revision.forEach(range, found::add));
    }
    return found;
  }
}
