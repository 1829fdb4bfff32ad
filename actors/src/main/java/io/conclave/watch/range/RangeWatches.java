package io.conclave.watch.range;

import io.conclave.base.Bytes;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.ChangeIndex;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.RevisionGap;
import io.conclave.keyspace.state.StorageState;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The index of all v3 watches that one thread serves. For each new tree it looks up the affected
 * watches by the changed keys, instead of scanning every watch, and wakes their {@link
 * WatchStream}s.
 */
public final class RangeWatches {
  /** Maximum length of an indexed prefix. Longer ones would only make lookups more expensive. */
  private static final int PREFIX_BYTES_MAX = 128;

  /**
   * If one revision changes more keys than this, all watches are woken and filter it themselves.
   */
  private static final int KEYS_MAX = 1_000;

  private final ChangeIndex index;
  private final HandedBackWatches handedBack;
  private final Map<Bytes, Set<RangeWatch>> byKey = new HashMap<>();

  /** Range watches, by the prefix that all keys of their range share. */
  private final Map<Bytes, Set<RangeWatch>> byPrefix = new HashMap<>();

  /** Number of watches in {@link #byPrefix} for each prefix length. */
  private final TreeMap<Integer, Integer> watchCountByPrefixLength = new TreeMap<>();

  /** The history up to {@link #newest}. It may be large, so it is null while no stream needs it. */
  private ChangeHistory changes;

  private long newest;
  private StorageState storage = StorageState.NONE;

  /** Streams to wake at the next revision, whichever keys it changes. */
  private final Set<WatchStream> awaiting = new LinkedHashSet<>();

  /** Streams that have sent only some fragments of a response. */
  private final Set<WatchStream> fragmenting = new LinkedHashSet<>();

  private long clusterTime;

  /** Creates the watches of a thread. All threads of a member should share both arguments. */
  public RangeWatches(ChangeIndex index, HandedBackWatches handedBack) {
    this.index = index;
    this.handedBack = handedBack;
  }

  public boolean isEmpty() {
    return byKey.isEmpty() && byPrefix.isEmpty();
  }

  ChangeHistory changes() {
    return changes;
  }

  Optional<RevisionGap> gapAt(long revision) {
    return storage.gapAt(revision);
  }

  ChangeIndex index() {
    return index;
  }

  HandedBackWatches handedBack() {
    return handedBack;
  }

  /** Returns the newest known revision. Watches that are not behind are up to date with it. */
  long newest() {
    return newest;
  }

  /**
   * Advances to a newer tree, and wakes the streams that have a watch affected by its changes. It
   * must also be called before a watch is created.
   */
  public void advance(KeySpace tree) {
    if (tree.revision() < newest) {
      return;
    }
    long from = newest + 1;
    changes = tree.changes();
    newest = tree.revision();
    int knownGaps = storage.gaps().size();
    storage = tree.storage();
    clusterTime = tree.stamp().clusterTime();
    List.copyOf(fragmenting).forEach(WatchStream::dropStalledFragments);
    if (storage.gaps().size() > knownGaps) {
      endSkippedWatches();
    }
    if (isEmpty() || from > newest) {
      return;
    }
    Set<WatchStream> woken = new LinkedHashSet<>(awaiting);
    awaiting.clear();
    if (from < changes.firstRetained() && from <= newest) {
      // they are then canceled as compacted
      allFallBehind(from, changes.firstRetained() - 1, woken);
    }
    if (changes.isRecent(from)) {
      findAffected(from, woken);
    } else { // the changes are in a page already, so each watch filters them itself
      allFallBehind(from, newest, woken);
    }
    woken.forEach(WatchStream::wake);
  }

  /**
   * Ends the watches that wait for a revision which a jump has skipped. Their clients have seen
   * another side of the cluster, unless they only wait for the next revision.
   */
  private void endSkippedWatches() {
    List<RangeWatch> all =
        Stream.of(byKey, byPrefix)
            .flatMap(watches -> watches.values().stream())
            .flatMap(Set::stream)
            .toList();
    for (RangeWatch watch : all) {
      Optional<RevisionGap> gap = gapAt(watch.next() - 1);
      if (gap.isPresent()) {
        watch.stream().endAsSkipped(watch.spec().id(), gap.get());
        watch.stream().wake();
      }
    }
  }

  private void findAffected(long from, Set<WatchStream> woken) {
    for (Optional<RevisionChanges> next = changes.retainedFrom(from);
        next.isPresent();
        next = changes.retainedFrom(next.get().revision() + 1)) {
      RevisionChanges revision = next.get();
      if (revision.keys() > KEYS_MAX) {
        allFallBehind(revision.revision(), revision.revision(), woken);
      } else {
        revision.forEachKey(key -> fallBehind(key, revision.revision(), woken));
      }
    }
  }

  private void allFallBehind(long from, long to, Set<WatchStream> woken) {
    for (var watches : List.of(byKey, byPrefix)) {
      watches.values().forEach(same -> fallBehind(same, from, to, woken));
    }
  }

  private void fallBehind(Bytes key, long revision, Set<WatchStream> woken) {
    fallBehind(byKey.getOrDefault(key, Set.of()), revision, revision, woken);
    for (int length : watchCountByPrefixLength.headMap(key.length(), true).keySet()) {
      for (RangeWatch watch : byPrefix.getOrDefault(key.slice(0, length), Set.of())) {
        if (watch.spec().keys().contains(key)) {
          fallBehind(Set.of(watch), revision, revision, woken);
        }
      }
    }
  }

  private static void fallBehind(
      Set<RangeWatch> watches, long from, long to, Set<WatchStream> woken) {
    for (RangeWatch watch : watches) {
      if (watch.fallBehind(from, to)) {
        watch.stream().markBehind(watch);
        woken.add(watch.stream());
      }
    }
  }

  void wakeWithNext(WatchStream stream) {
    awaiting.add(stream);
  }

  /** The cluster time of the newest tree, in milliseconds. */
  long clusterTime() {
    return clusterTime;
  }

  void setFragmenting(WatchStream stream, boolean hasFragments) {
    if (hasFragments) {
      fragmenting.add(stream);
    } else {
      fragmenting.remove(stream);
    }
  }

  /** Removes a closed stream from those that wait for the next revision. */
  void forget(WatchStream stream) {
    awaiting.remove(stream);
  }

  /**
   * Drops the reference to the history, which may be large. Call it when the last stream closes.
   */
  public void release() {
    changes = null;
    newest = 0; // The next tree may replace one that differed from the majority.
  }

  void add(RangeWatch watch) {
    KeyRange keys = watch.spec().keys();
    if (keys.isOneKey()) {
      byKey.computeIfAbsent(keys.key(), unseen -> new LinkedHashSet<>(4)).add(watch);
    } else {
      Bytes prefix = prefix(keys);
      byPrefix.computeIfAbsent(prefix, unseen -> new LinkedHashSet<>(4)).add(watch);
      watchCountByPrefixLength.merge(prefix.length(), 1, Integer::sum);
    }
  }

  void remove(RangeWatch watch) {
    KeyRange keys = watch.spec().keys();
    if (keys.isOneKey()) {
      remove(byKey, keys.key(), watch);
    } else {
      Bytes prefix = prefix(keys);
      remove(byPrefix, prefix, watch);
      watchCountByPrefixLength.computeIfPresent(
          prefix.length(), (length, count) -> count > 1 ? count - 1 : null);
    }
  }

  private static void remove(Map<Bytes, Set<RangeWatch>> from, Bytes name, RangeWatch watch) {
    from.computeIfPresent(
        name, (same, watches) -> watches.remove(watch) && watches.isEmpty() ? null : watches);
  }

  /**
   * Returns a prefix that all keys of the range share. For {@code /a/} to {@code /a0}, which is how
   * clients watch a directory, it is {@code /a/}.
   */
  private static Bytes prefix(KeyRange keys) {
    Bytes from = keys.key();
    Bytes end = keys.end();
    int common = 0;
    int most = Math.min(PREFIX_BYTES_MAX, Math.min(from.length(), end.length()));
    while (common < most && keys.hasEnd() && from.at(common) == end.at(common)) {
      common++;
    }
    boolean isNext =
        common < most && end.length() == common + 1 && from.at(common) + 1 == end.at(common);
    return from.slice(0, isNext && keys.hasEnd() ? common + 1 : common);
  }
}
