package io.conclave.keyspace.tree;

import io.conclave.collection.BlockingIterator;
import io.conclave.keyspace.command.KeyOperation.Order;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.SortTarget;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.tree.FlatWalk.Location;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Returns the keys of a range in an order other than ascending by key. It walks the range up to
 * {@value #PASSES_MAX} times and selects the next portion in each pass, so that sorting a million
 * keys takes 5 MB. Keys that compare equal come in the order of their bytes.
 */
final class SortedKeys implements BlockingIterator<KeyValue> {
  private static final int PASSES_MAX = 16;
  private static final int PORTION_MIN = 32 << 10;

  /** Heap size of a candidate, its slot in the list, and its share of the sort's own array. */
  private static final int CANDIDATE_BYTES = 40;

  private final Directory root;
  private final Range range;
  private final long scannedMax;
  private final int portionSize;
  private final Comparator<Candidate> order;
  private final ValueOrder values = new ValueOrder();
  private Iterator<Candidate> portion = Collections.emptyIterator();
  private Candidate lastOrNull;
  private int remaining;

  /**
   * @param rank the number to sort by. For a value, see {@link ValueOrder#rank}
   * @param position in the order of keys
   * @param entry the file as its directory stores it
   */
  private record Candidate(long rank, int position, Location locationOrNull, Object entry) {
    private FileNode file() {
      return FileNode.ofEntry(entry);
    }
  }

  /**
   * @param size the number of keys to return; the range has at least that many matches
   * @param scannedMax only this many keys at the start of the range are sorted
   */
  SortedKeys(Directory root, Range range, int size, long scannedMax) {
    this.root = root;
    this.range = range;
    this.scannedMax = scannedMax;
    this.portionSize = portionSize(size);
    this.remaining = size;
    Comparator<Candidate> ascending =
        range.target() == SortTarget.VALUE
            ? Comparator.comparingLong(Candidate::rank)
                .thenComparing(each -> each.file().content(), values::compare)
            : Comparator.comparingLong(Candidate::rank);
    this.order =
        (range.order() == Order.DESCEND ? ascending.reversed() : ascending)
            .thenComparingInt(Candidate::position);
  }

  private static int portionSize(long size) {
    return (int) Math.min(size, Math.max(PORTION_MIN, Math.ceilDiv(size, PASSES_MAX)));
  }

  /** Returns the heap that an iteration over {@code size} keys needs. */
  static long heapBytes(long size) {
    return 2L * CANDIDATE_BYTES * portionSize(size);
  }

  @Override
  public boolean hasNext() {
    return remaining > 0;
  }

  @Override
  public boolean nextIsLong() {
    return !portion.hasNext();
  }

  @Override
  public boolean nextMayBlock() {
    return nextIsLong() && range.target() == SortTarget.VALUE && root.largeValueBytes() > 0;
  }

  @Override
  public KeyValue next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    if (!portion.hasNext()) {
      portion = Collections.emptyIterator(); // frees the last one before the next is collected
      portion = nextPortion().iterator();
      values.forgetRecent();
    }
    lastOrNull = portion.next();
    remaining--;
    FileNode file = lastOrNull.file();
    return file.toKeyValue(Location.key(lastOrNull.locationOrNull, file), !range.keysOnly());
  }

  private List<Candidate> nextPortion() {
    List<Candidate> best = new ArrayList<>();
    Candidate worstOrNull = null;
    FlatWalk walk = new FlatWalk(root, range.keys());
    for (int position = 0; position < scannedMax && walk.next(); position++) {
      FileNode file = walk.file();
      Candidate next =
          new Candidate(rank(file, position), position, walk.locationOrNull(), file.entry());
      if (file.matches(range)
          && (lastOrNull == null || order.compare(next, lastOrNull) > 0)
          && (worstOrNull == null || order.compare(next, worstOrNull) < 0)) {
        best.add(next);
        if (best.size() == 2 * portionSize) {
          worstOrNull = keepBest(best).getLast();
        }
      }
    }
    return keepBest(best);
  }

  private List<Candidate> keepBest(List<Candidate> candidates) {
    candidates.sort(order);
    candidates.subList(Math.min(portionSize, candidates.size()), candidates.size()).clear();
    return candidates;
  }

  private long rank(FileNode file, int position) {
    return switch (range.target()) {
      case KEY -> position;
      case VALUE -> values.rank(file.content());
      case VERSION -> file.revisions().version();
      case CREATE -> file.revisions().created();
      case MOD -> file.revisions().modified();
    };
  }
}
