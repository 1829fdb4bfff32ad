package io.conclave.watch.range;

import io.conclave.keyspace.tree.ChangeHistory;
import io.conclave.keyspace.tree.KeyChange;
import io.conclave.keyspace.tree.LazyList;
import io.conclave.keyspace.tree.RevisionChanges;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * One watch of v3: no queue, but a place in the history to go on from. While it is not {@linkplain
 * #isBehind behind}, its client was told of everything, and it costs nothing.
 */
final class RangeWatch {
  /** What one answer tells, unless one revision changes more. */
  private static final long ANSWER_BYTES_MAX = 256 << 10;

  /** The changes of a larger revision are not copied, and get a response of their own. */
  private static final long COPIED_BYTES_MAX = 1 << 20;

  private final Wish wish;
  private final WatchStream stream;

  /** The first revision that its client was not told of; later ones may not concern it. */
  private long next;

  private boolean behind;

  /** Nothing was sent since its client was last told how far it is. */
  private boolean quiet = true;

  /**
   * @param next the first revision that its client wants to be told of
   */
  RangeWatch(Wish wish, WatchStream stream, long next) {
    this.wish = wish;
    this.stream = stream;
    this.next = next;
  }

  Wish wish() {
    return wish;
  }

  WatchStream stream() {
    return stream;
  }

  boolean isBehind() {
    return behind;
  }

  /**
   * Something in its range has changed, or may have, at a revision between these two.
   *
   * @return false if that is no news to it
   */
  boolean fallBehind(long from, long to) {
    if (behind || to < next) {
      return false;
    }
    behind = true;
    next = Math.max(next, from);
    return true;
  }

  boolean isLost(ChangeHistory changes) {
    return next < changes.firstRetained();
  }

  /**
   * Goes on through the history, and stops where there is enough for an answer: never within a
   * revision.
   *
   * @param newest revision of the history
   * @param revisionsMax to be looked at
   * @return the changes that the client wants; may be empty, or a {@link LazyList}
   */
  List<KeyChange> read(ChangeHistory changes, long newest, int revisionsMax) {
    List<KeyChange> found = new ArrayList<>();
    long bytes = 0;
    for (int left = revisionsMax; left > 0 && bytes < ANSWER_BYTES_MAX; left--) {
      Optional<RevisionChanges> revision = changes.retainedFrom(next);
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
    Iterator<KeyChange> wanted = wish.select(revision);
    while (wanted.hasNext() && keyBytes <= COPIED_BYTES_MAX) {
      copied.add(wanted.next());
      keyBytes += copied.getLast().key().length();
    }
    return wanted.hasNext() ? Optional.empty() : Optional.of(copied);
  }

  private List<KeyChange> readLarge(RevisionChanges revision) {
    next = revision.revision() + 1;
    int count = revision.count(wish.keys(), wish.puts(), wish.deletes());
    return new LazyList<>(count, () -> wish.select(revision));
  }

  /** Its client was not told of what was {@linkplain #read read} from this revision on. */
  void goBackTo(long revision) {
    next = revision;
    behind = true;
  }

  /** Its client was told of everything before that. */
  long next() {
    return next;
  }

  /**
   * Whether its client can be told to be at {@code newest}. It knows more if it was told by a
   * member that is ahead of this one, and would take that for a step back.
   */
  boolean isAtMost(long newest) {
    return next <= newest + 1;
  }

  /** Whether its client is to be told how far it is; asked once in each interval. */
  boolean isNotified(long newest) {
    boolean due = wish.notifies() && quiet && !behind && isAtMost(newest);
    quiet = true;
    return due;
  }
}
