package io.conclave.testkit.sim;

import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Records every key change that any member has applied: the reference for checking watches. */
final class KnownChanges {
  private static final int TREES_MAX = 100;

  /** The keys of an older revision are checked in one of this many published trees. */
  private static final int PAST_CHECK_INTERVAL = 32;

  private final TreeMap<Long, RevisionChanges> byRevision = new TreeMap<>();

  /** The most recent trees, by revision. */
  private final TreeMap<Long, KeySpace> trees = new TreeMap<>();

  /** The revision from which this record is complete, although members drop their history. */
  private long first;

  private long newest;
  private long published;

  /** Records the new changes in a tree that a member has just published. */
  void applied(KeySpace tree) {
    ChangeHistory changes = tree.changes();
    trees.putIfAbsent(tree.revision(), tree);
    if (trees.size() > TREES_MAX) {
      trees.pollFirstEntry();
    }
    if (++published % PAST_CHECK_INTERVAL == 0) {
      checkPast(tree);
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
            || !tree.supports(CommandVersion.REVISION),
        "a read reports revision %d, which no write reported",
        newest);
  }

  /** Checks the oldest known revision that {@code tree} can read against the tree of that time. */
  private void checkPast(KeySpace tree) {
    ChangeHistory changes = tree.changes();
    Map.Entry<Long, KeySpace> old =
        trees.ceilingEntry(Math.max(changes.compacted(), changes.first() - 1));
    if (old != null && old.getKey() < tree.revision()) {
      SafetyChecker.check(
          tree.at(old.getKey()).orElseThrow().keysHash() == old.getValue().keysHash(),
          "a read of revision %d at revision %d returns other keys than at that time",
          old.getKey(),
          tree.revision());
    }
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

  /** Returns the tree at {@code revision}, if a member published it and it is still kept. */
  Optional<KeySpace> treeAt(long revision) {
    return Optional.ofNullable(trees.get(revision));
  }

  /** Whether all changes from {@code revision} on are known here. */
  boolean reaches(long revision) {
    return revision >= first;
  }

  /** Returns the changes of keys in {@code range} between two revisions, both inclusive. */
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
