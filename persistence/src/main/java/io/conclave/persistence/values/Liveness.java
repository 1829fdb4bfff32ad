package io.conclave.persistence.values;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Learns from each snapshot which value files are still needed, which of them should be rewritten,
 * and whether another snapshot would return enough space to be worth its cost. It does no I/O, so
 * its lock is never held for long.
 */
final class Liveness {
  /** A file is rewritten if less of it is live. Each byte is then copied 0.67 times on average. */
  private static final int LIVE_PERCENT_MIN = 40;

  /** On a disk that is running out of space, more copying is the smaller harm. */
  private static final int LIVE_PERCENT_MIN_IF_TIGHT = 80;

  /** A long rewrite returns its space in steps of at least this size, not only at its end. */
  private static final long WAITING_BYTES_MIN = 256 << 20;

  /** Every start leaves short files behind. Above this number they are merged. */
  private static final int SHORT_FILES_MAX = 16;

  private final long fileBytes;

  /** The files in which no value of this process's trees is live. */
  private final Set<ValueFile> dead = new HashSet<>();

  private Deque<Move> moves = new ArrayDeque<>();

  /** The size of the files that were rewritten since the newest snapshot began. */
  private long emptiedBytes;

  /** The dead bytes that snapshots have already seen; another one would not free them. */
  private long knownWaste;

  private long newestWaste;
  private volatile long snapshotBytes;
  private volatile boolean isDiskTight;
  private boolean repaired;

  /** Whether a value was repaired since the last call of {@link #wantsSnapshot}. */
  private boolean repairing;

  /** Counts the starts of the actors. A snapshot of an earlier start has seen other handles. */
  private long epoch;

  /**
   * A live value of a file that is being rewritten.
   *
   * @param isLast whether no live value is left in the file after this one
   */
  record Move(StoredValue value, ValueFile from, boolean isLast) {}

  /**
   * @param found the files of earlier processes, which are dead until a loaded snapshot refers to
   *     them
   */
  Liveness(long fileBytes, Collection<ValueFile> found) {
    this.fileBytes = fileBytes;
    dead.addAll(found);
  }

  synchronized void referred(ValueFile file) {
    dead.remove(file);
  }

  synchronized long epoch() {
    return epoch;
  }

  synchronized void restart() {
    epoch++;
    forgetMoves();
  }

  /** Records that a tree from another member has replaced all trees that used these files. */
  synchronized void replaced(List<ValueFile> files) {
    dead.addAll(files);
    forgetMoves();
  }

  /** Records that no tree refers to these files. */
  synchronized void unused(Collection<ValueFile> files) {
    dead.addAll(files);
  }

  synchronized void forgetMoves() {
    moves = new ArrayDeque<>();
  }

  synchronized void snapshotBegins() {
    emptiedBytes = 0;
    knownWaste = newestWaste;
    repaired = false;
  }

  /**
   * Records a snapshot that is durable.
   *
   * @param judged the files of which the snapshot has seen every live value
   * @param live the values of the snapshot, by the file that held them when it was written
   * @return false if the snapshot belongs to an earlier epoch, and so proves nothing
   */
  boolean snapshotSaved(
      long ofEpoch, List<ValueFile> judged, Map<ValueFile, List<StoredValue>> live) {
    Deque<Move> planned = plan(judged.stream().filter(live::containsKey).toList(), live);
    synchronized (this) {
      if (ofEpoch != epoch) {
        return false;
      }
      dead.addAll(judged);
      dead.removeAll(live.keySet());
      moves = planned;
      return true;
    }
  }

  private Deque<Move> plan(List<ValueFile> inUse, Map<ValueFile, List<StoredValue>> live) {
    int percentMin = isDiskTight ? LIVE_PERCENT_MIN_IF_TIGHT : LIVE_PERCENT_MIN;
    boolean merges = inUse.stream().filter(this::isShort).count() > SHORT_FILES_MAX;
    Map<ValueFile, Long> percent = new HashMap<>();
    for (ValueFile file : inUse) {
      long bytes = live.get(file).stream().mapToLong(StoredValue::length).sum();
      percent.put(file, 100 * bytes / Math.max(1, file.size()));
    }
    Deque<Move> planned = new ArrayDeque<>();
    inUse.stream()
        .filter(file -> percent.get(file) < percentMin || merges && isShort(file))
        .sorted(Comparator.comparing(percent::get))
        .forEach(file -> {
          for (Iterator<StoredValue> rest = live.get(file).iterator(); rest.hasNext(); ) {
            planned.add(new Move(rest.next(), file, !rest.hasNext()));
          }
        });
    return planned;
  }

  private boolean isShort(ValueFile file) {
    return file.size() < fileBytes / 8;
  }

  /** Removes and returns the next moves, which have about {@code bytes} together. */
  synchronized List<Move> nextMoves(long bytes) {
    List<Move> next = new ArrayList<>();
    for (long left = bytes; left > 0 && !moves.isEmpty(); left -= next.getLast().value.length()) {
      next.add(moves.remove());
    }
    return next;
  }

  /** Makes the member want a snapshot again for what a failed save or rewrite has left undone. */
  synchronized void failed() {
    knownWaste = 0;
  }

  void snapshotSize(long bytes) {
    snapshotBytes = bytes;
  }

  void diskIsTight(boolean tight) {
    isDiskTight = tight;
  }

  synchronized void emptied(ValueFile file) {
    emptiedBytes += file.size();
  }

  synchronized void repaired() {
    repaired = true;
    repairing = true;
  }

  synchronized List<ValueFile> dead() {
    return dead.stream().sorted(Comparator.comparingLong(ValueFile::number)).toList();
  }

  /** Forgets a deleted file and its waste, which would otherwise hide as much new waste. */
  synchronized void remove(ValueFile file) {
    if (dead.remove(file)) {
      knownWaste = Math.max(0, knownWaste - file.size());
      newestWaste = Math.max(0, newestWaste - file.size());
    }
  }

  /**
   * Whether a snapshot is worth taking without new writes: a tenth of the files, and more than a
   * snapshot takes, has died since the last one, or only older snapshots still keep that much.
   *
   * @param copiedBytes the size of self-contained snapshots whose values are also in the files
   * @param hasDamage whether values are still damaged. While their repair goes on, one snapshot at
   *     its end is enough
   */
  synchronized boolean wantsSnapshot(
      long diskBytes, long liveBytes, long copiedBytes, boolean hasDamage) {
    boolean awaitsMore = repairing && hasDamage;
    repairing = false;
    if (awaitsMore) {
      return false;
    }
    newestWaste = Math.max(0, diskBytes - liveBytes);
    knownWaste = Math.min(knownWaste, newestWaste);
    long worthwhile = Math.max(Math.max(fileBytes / 4, diskBytes / 10), snapshotBytes);
    long waiting = emptiedBytes + copiedBytes + dead.stream().mapToLong(ValueFile::size).sum();
    return repaired
        || waiting >= Math.max(worthwhile, WAITING_BYTES_MIN)
        || moves.isEmpty() && (newestWaste - knownWaste >= worthwhile || waiting >= worthwhile);
  }
}
