package io.conclave.watch.range;

import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.RevisionChanges;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * One v3 watch. It has no event queue, only a cursor into the {@link ChangeHistory}. While it is
 * not {@linkplain #isBehind behind}, all matching changes have been sent to its client and it needs
 * no work.
 */
final class RangeWatch {
  /** Size at which a response is closed. A revision is never split, so a response can be larger. */
  private static final long RESPONSE_BYTES_MAX = 256 << 10;

  /** The changes of a larger revision are not copied, and get a response of their own. */
  private static final long COPIED_BYTES_MAX = 1 << 20;

  private final WatchSpec spec;
  private final WatchStream stream;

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
  RangeWatch(WatchSpec spec, WatchStream stream, long next) {
    this.spec = spec;
    this.stream = stream;
    this.next = next;
  }

  WatchSpec spec() {
    return spec;
  }

  WatchStream stream() {
    return stream;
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
   * Reads from the history and advances the cursor until there is enough for one response. It never
   * stops within a revision, and it stops before a page that is not decoded.
   *
   * @param newest the newest revision of the store
   * @param revisionsMax the maximum number of revisions to scan. A decoded page is scanned to its
   *     end, because the next watch may replace it
   * @return the changes that match the watch; may be empty, or a {@link LazyList}
   */
  List<KeyChange> read(RangeWatches history, long newest, int revisionsMax) {
    List<KeyChange> found = new ArrayList<>();
    long bytes = 0;
    for (int left = revisionsMax; bytes < RESPONSE_BYTES_MAX; left--) {
      if (!(left > 0 ? history.isDecoded(next) : history.isInPage(next))) {
        break;
      }
      Optional<RevisionChanges> revision = history.changesFrom(next);
      if (revision.isEmpty()) {
        next = Math.max(next, newest + 1);
        behind = false;
        break;
      }
      Optional<List<KeyChange>> copied = copyIfSmall(revision.get());
      if (copied.isEmpty()) {
        found = found.isEmpty() ? readLarge(revision.get()) : found;
        break;
      }
      for (KeyChange change : copied.get()) {
        found.add(change);
        bytes += change.key().length();
      }
      bytes += copied.get().isEmpty() ? 0 : revision.get().bytes();
      next = revision.get().revision() + 1;
    }
    quiet &= found.isEmpty();
    return found;
  }

  /** The size of a revision counts the name of a removed directory once, not for each key. */
  private Optional<List<KeyChange>> copyIfSmall(RevisionChanges revision) {
    if (revision.bytes() > COPIED_BYTES_MAX) {
      return Optional.empty();
    }
    List<KeyChange> copied = new ArrayList<>();
    long keyBytes = 0;
    Iterator<KeyChange> wanted = spec.select(revision);
    while (wanted.hasNext() && keyBytes <= COPIED_BYTES_MAX) {
      copied.add(wanted.next());
      keyBytes += copied.getLast().key().length();
    }
    return wanted.hasNext() ? Optional.empty() : Optional.of(copied);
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
