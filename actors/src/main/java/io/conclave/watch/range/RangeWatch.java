package io.conclave.watch.range;

import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.history.Selection;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * One v3 watch. It has no event queue, only a cursor into the {@link ChangeHistory}. While it is
 * not {@linkplain #isBehind behind}, all matching changes have been sent to its client and it needs
 * no work.
 */
final class RangeWatch {
  /** The size of keys at which a response is closed. A selection counts a bulk removal as less. */
  private static final long KEY_BYTES_MAX = 256 << 10;

  /** The changes of a larger revision are not copied, and get a response of their own. */
  private static final long COPIED_BYTES_MAX = 1 << 20;

  private final WatchSpec spec;
  private final WatchStream stream;
  private final ResumePoint resumePoint;

  /**
   * The first revision that has not been sent to the client. It is not advanced while no change
   * matches the watch.
   */
  private long next;

  private boolean behind;

  /** Whether no changes were sent since the last check for a progress notification. */
  private boolean quiet = true;

  /**
   * @param next the first revision that the client wants to receive
   */
  RangeWatch(WatchSpec spec, WatchStream stream, long next, ResumePoint resumePoint) {
    this.spec = spec;
    this.stream = stream;
    this.next = next;
    this.resumePoint = resumePoint;
  }

  WatchSpec spec() {
    return spec;
  }

  WatchStream stream() {
    return stream;
  }

  ResumePoint resumePoint() {
    return resumePoint;
  }

  boolean isBehind() {
    return behind;
  }

  /**
   * Marks the watch as behind, because a key in its range has or may have changed at a revision
   * from {@code from} to {@code to}, inclusive.
   *
   * @return false if the watch was already behind, or its cursor is past these revisions
   */
  boolean fallBehind(long from, long to) {
    if (behind || to < next) {
      return false;
    }
    behind = true;
    next = Math.max(next, from);
    return true;
  }

  /** Whether the history has already dropped changes that this watch still has to read. */
  boolean isCompacted(ChangeHistory changes) {
    return next < changes.firstRetained();
  }

  /**
   * Takes one response from the changes that were selected at the cursor, and advances the cursor.
   * It never stops within a revision.
   *
   * @return the changes that match the watch; may be empty, or a {@link LazyList}
   */
  List<KeyChange> read(Selection selection, long clusterTime) {
    List<KeyChange> found = readWhileRoom(selection);
    quiet &= found.isEmpty();
    if (!found.isEmpty()) {
      // A lazy list holds one revision, and its end is costly to find.
      KeyChange last = found instanceof LazyList ? found.getFirst() : found.getLast();
      resumePoint.sentEvents(last.revision(), clusterTime);
    }
    return found;
  }

  private List<KeyChange> readWhileRoom(Selection selection) {
    List<KeyChange> found = new ArrayList<>();
    long keyBytes = 0;
    for (RevisionChanges revision : selection.revisions()) {
      int earlier = found.size();
      long added = keyBytes < KEY_BYTES_MAX ? copyIfSmall(revision, found) : -1;
      if (added < 0) {
        return earlier == 0 ? readLarge(revision) : List.copyOf(found.subList(0, earlier));
      }
      keyBytes += added;
      next = revision.revision() + 1;
    }
    next = selection.next();
    return found;
  }

  /** Records that all matching changes up to the store's newest revision have been read. */
  void catchUp(long newest) {
    next = Math.max(next, newest + 1);
    behind = false;
  }

  /**
   * Returns the size of the keys that it has added, or -1 if the revision is too large to add all.
   * The size of a revision counts the name of a removed directory once, not for each key.
   */
  private long copyIfSmall(RevisionChanges revision, List<KeyChange> to) {
    if (revision.bytes() > COPIED_BYTES_MAX) {
      return -1;
    }
    long keyBytes = 0;
    Iterator<KeyChange> wanted = spec.select(revision);
    while (wanted.hasNext() && keyBytes <= COPIED_BYTES_MAX) {
      KeyChange change = wanted.next();
      to.add(change);
      keyBytes += change.key().length();
    }
    return wanted.hasNext() ? -1 : keyBytes;
  }

  private List<KeyChange> readLarge(RevisionChanges revision) {
    next = revision.revision() + 1;
    int count = revision.count(spec.keys(), spec.puts(), spec.deletes());
    return new LazyList<>(count, () -> spec.select(revision));
  }

  /**
   * Moves the cursor back to {@code revision}, because the changes that were {@linkplain #read
   * read} from there on were not sent.
   */
  void rewindTo(long revision) {
    next = revision;
    behind = true;
  }

  /** Returns the cursor: all matching changes before this revision have been sent. */
  long next() {
    return next;
  }

  /**
   * Whether {@code newest} may be reported to the client as its progress. It may not if the client
   * already knows a later revision from a member that is ahead of this one, because the revision
   * would appear to go backwards.
   */
  boolean isAtMost(long newest) {
    return next <= newest + 1;
  }

  /**
   * Returns whether a progress notification is due, and starts the next interval. Call it once for
   * each interval.
   */
  boolean pollProgressDue(long newest) {
    boolean due = spec.progressNotify() && quiet && !behind && isAtMost(newest);
    quiet = true;
    return due;
  }
}
