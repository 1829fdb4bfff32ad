package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.PrefixChildren;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Finds out how much each {@linkplain PrefixChildren child of a prefix} takes in the tree and in
 * the history. It loads all pages, and so may block, but it reads no large value.
 *
 * <p>One pass over the history sums the changes by child. If there are too many children to keep
 * their names, the sums go to a {@link SizeSketch}. That selects the largest children, and a second
 * pass counts just these. So the figures in a result are always exact.
 */
public final class UsageSearch {

  /** The heap for a child beside its name. */
  private static final int TALLY_BYTES = 160;

  /** The limit on the heap for the selected children, and on that for the sums by name. */
  private static final long TALLIES_BYTES_MAX = 3 << 20;

  /** The history has at most one change for this many bytes, and usually far fewer. */
  private static final int CHANGE_BYTES_MIN = 12;

  private static final Bytes NUL = Bytes.adopt(new byte[1]);
  private static final Comparator<Tally> BY_NAME = (a, b) -> a.name.compareTo(b.name);
  private static final Comparator<Tally> LARGEST_FIRST =
      (a, b) -> a.rank != b.rank ? Long.compare(b.rank, a.rank) : a.name.compareTo(b.name);

  private final ChangeHistory history;
  private final Directory live;
  private final Query query;
  private final PrefixChildren children;
  private final Selection selected;
  private final Tally total = new Tally(Bytes.EMPTY);

  /** The history of each child, until there are too many and the sketch takes over. */
  private final Map<Bytes, Tally> sums = new HashMap<>();

  private long sumsBytes;
  private SizeSketch sketchOrNull;

  /**
   * Selects the keys that are counted, and the children that are returned.
   *
   * @param readable only these keys are counted
   * @param byName whether to return the first children by name instead of the largest ones
   * @param after for {@code byName}: only children that are greater are returned
   * @param liveOnly whether to ignore the history
   * @param recentTime changes from this {@link Origin#time} on are recent
   * @param sketchBytesMax the limit on the heap for ranking very many children
   */
  public record Query(
      Bytes prefix,
      KeyRanges readable,
      boolean byName,
      Optional<Bytes> after,
      int childrenMax,
      boolean liveOnly,
      long recentTime,
      long sketchBytesMax) {}

  /** The figures of one child, or of the whole prefix. */
  public record Usage(
      Bytes prefix,
      boolean isKey,
      long keys,
      long liveBytes,
      long historyBytes,
      long recentWrites) {}

  /**
   * Some children, and the sum of all.
   *
   * @param more whether children were left out at the end
   */
  public record Result(List<Usage> children, Usage total, boolean more) {}

  private static final class Tally {
    private final Bytes name;
    private long keys;
    private long liveBytes;
    private long historyBytes;
    private long recentWrites;

    /** The size by which it is selected. It does not change while it is in a selection. */
    private long rank;

    Tally(Bytes name) {
      this.name = name;
    }

    Tally addLive(long moreKeys, long bytes) {
      keys += moreKeys;
      liveBytes += bytes;
      return this;
    }

    void addHistory(long bytes, long writes) {
      historyBytes += bytes;
      recentWrites += writes;
    }

    Tally ranked(long estimatedBytes) {
      rank = liveBytes + historyBytes + estimatedBytes;
      return this;
    }

    Usage usage(Bytes prefix, boolean isKey) {
      return new Usage(prefix, isKey, keys, liveBytes, historyBytes, recentWrites);
    }
  }

  /** Receives changes by the name of their child. */
  @FunctionalInterface
  private interface Changes {
    void add(Bytes name, long bytes, long recentWrites);
  }

  private UsageSearch(ChangeHistory history, Directory live, Query query) {
    this.history = history;
    this.live = live;
    this.query = query;
    this.children = new PrefixChildren(query.prefix, query.readable);
    this.selected = new Selection(query.byName ? BY_NAME : LARGEST_FIRST);
  }

  /**
   * @param live the current keys
   */
  public static Result run(ChangeHistory history, Directory live, Query query) {
    UsageSearch search = new UsageSearch(history, live, query);
    if (query.byName) {
      search.selectByName();
    } else {
      search.selectLargest();
    }
    return search.result();
  }

  private void selectByName() {
    PrefixChildren.Size all = children.total(live);
    total.addLive(all.keys(), all.bytes());
    Bytes base = children.base();
    Bytes first = query.after.map(after -> after.concat(NUL)).orElse(base);
    boolean isPastEnd = !first.startsWith(base) && first.compareTo(base) > 0;
    Bytes firstName =
        first.startsWith(base) ? first.slice(base.length(), first.length()) : Bytes.EMPTY;
    if (!isPastEnd) {
      children.forEach(
          live,
          firstName,
          (name, keys, bytes) -> selected.offer(new Tally(name).addLive(keys, bytes)));
    }
    scanHistory((name, bytes, writes) -> {
      total.addHistory(bytes, writes);
      if (!isPastEnd && name.compareTo(firstName) >= 0 && !selected.byName.containsKey(name)) {
        selected.offer(new Tally(name));
      }
      selected.addHistory(name, bytes, writes);
    });
  }

  private void selectLargest() {
    scanHistory(this::sum);
    if (sketchOrNull != null) {
      selectLargest(sketchOrNull);
      return;
    }
    children.forEach(
        live,
        Bytes.EMPTY,
        (name, keys, bytes) -> {
          total.addLive(keys, bytes);
          Tally summed = sums.isEmpty() ? null : sums.remove(name);
          Tally child = summed == null ? new Tally(name) : summed;
          selected.offer(child.addLive(keys, bytes).ranked(0));
          return true;
        });
    sums.values().forEach(deleted -> selected.offer(deleted.ranked(0)));
  }

  /** A lookup in the sketch misses the processor's cache, so those that cannot matter are saved. */
  private void selectLargest(SizeSketch sketch) {
    long largest = sketch.largest();
    children.forEach(
        live,
        Bytes.EMPTY,
        (name, keys, bytes) -> {
          total.addLive(keys, bytes);
          if (bytes + largest > selected.rankOfCut()) {
            selected.offer(new Tally(name).addLive(keys, bytes).ranked(sketch.take(name)));
          }
          return true;
        });
    // The sums that are left and large enough belong to children without keys.
    boolean needsDeleted = sketch.largest() >= selected.rankOfCut();
    scanHistory((name, bytes, writes) -> {
      long estimate = needsDeleted ? sketch.take(name) : 0;
      if (estimate > 0) {
        selected.offer(new Tally(name).ranked(estimate));
      }
      selected.addHistory(name, bytes, writes);
    });
  }

  private void sum(Bytes name, long bytes, long writes) {
    total.addHistory(bytes, writes);
    if (sketchOrNull != null) {
      sketchOrNull.add(name, bytes);
      return;
    }
    Tally child = sums.get(name);
    if (child == null) {
      child = new Tally(name);
      sums.put(name, child);
      sumsBytes += TALLY_BYTES + name.length();
    }
    child.addHistory(bytes, writes);
    if (sumsBytes > TALLIES_BYTES_MAX) {
      long slotsNeeded = 4 * history.bytes() / CHANGE_BYTES_MIN;
      sketchOrNull = new SizeSketch(Math.min(slotsNeeded, query.sketchBytesMax / Long.BYTES));
      sums.values().forEach(each -> sketchOrNull.add(each.name, each.historyBytes));
      sums.clear();
    }
  }

  private void scanHistory(Changes to) {
    if (query.liveOnly) {
      return;
    }
    ChangeSizes.scan(
        history,
        new ChangeSizes() {
          @Override
          public void changed(Bytes key, long bytes, long time) {
            Bytes name = children.nameOrNull(key);
            if (name != null) {
              to.add(name, bytes, time >= query.recentTime ? 1 : 0);
            }
          }

          @Override
          public void removed(Directory root, long time) {
            children.forEach(
                root,
                Bytes.EMPTY,
                (name, keys, bytes) -> {
                  to.add(name, bytes, time >= query.recentTime ? keys : 0);
                  return true;
                });
          }
        });
  }

  private Result result() {
    List<Usage> found =
        selected.byName.values().stream()
            .map(child -> child.ranked(0))
            .sorted(selected.order)
            .map(child ->
                child.usage(children.base().concat(child.name), PrefixChildren.isKey(child.name)))
            .toList();
    return new Result(found, total.usage(query.prefix, false), selected.cutOrNull != null);
  }

  /** Keeps the first children in an order, within the limits on their number and their heap. */
  private final class Selection {
    private final Comparator<Tally> order;
    private final TreeSet<Tally> sorted;
    private final Map<Bytes, Tally> byName = new HashMap<>();
    private long bytes;

    /** The first child that was left out. No later one is taken. */
    private Tally cutOrNull;

    Selection(Comparator<Tally> order) {
      this.order = order;
      this.sorted = new TreeSet<>(order);
    }

    /** Returns whether a later child can still be taken. */
    boolean offer(Tally child) {
      if (cutOrNull == null || order.compare(child, cutOrNull) < 0) {
        sorted.add(child);
        byName.put(child.name, child);
        bytes += heapBytes(child);
        while (sorted.size() > (bytes > TALLIES_BYTES_MAX ? 1 : query.childrenMax)) {
          cutOrNull = sorted.removeLast();
          byName.remove(cutOrNull.name);
          bytes -= heapBytes(cutOrNull);
        }
      }
      return cutOrNull == null;
    }

    /** No child with a lower rank is taken. */
    long rankOfCut() {
      return cutOrNull == null ? 0 : cutOrNull.rank;
    }

    private long heapBytes(Tally child) {
      return (long) TALLY_BYTES + children.base().length() + child.name.length();
    }

    void addHistory(Bytes name, long historyBytes, long writes) {
      Tally child = byName.get(name);
      if (child != null) {
        child.addHistory(historyBytes, writes);
      }
    }
  }
}
