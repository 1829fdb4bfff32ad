package io.conclave.watch.range;

import io.conclave.keyspace.tree.ChangeHistory;
import io.conclave.keyspace.tree.KeyRange;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.RevisionChanges;
import io.conclave.raft.core.Bytes;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The watches of v3 that one thread serves. With each new tree it finds those that want to know of
 * it, by their keys, and not by a look at every watch.
 */
public final class RangeWatches {
  /** Longer ones would only cost more to look up. */
  private static final int PREFIX_BYTES_MAX = 128;

  /** If more keys go at one revision, each watch looks for its own. */
  private static final int KEYS_MAX = 1_000;

  private final Map<Bytes, Set<RangeWatch>> byKey = new HashMap<>();

  /** By what all keys of the range begin with. */
  private final Map<Bytes, Set<RangeWatch>> byPrefix = new HashMap<>();

  /** Of these prefixes, and how many have it. */
  private final TreeMap<Integer, Integer> lengths = new TreeMap<>();

  /** As far as {@link #newest}; null while nobody needs it, which may be large. */
  private ChangeHistory changes;

  private long newest;

  /** Want to know of the next tree, whatever is in it. */
  private final Set<WatchStream> awaiting = new LinkedHashSet<>();

  /** Streams that have sent only some fragments of a response. */
  private final Set<WatchStream> fragmenting = new LinkedHashSet<>();

  private long clusterTime;

  public boolean isEmpty() {
    return byKey.isEmpty() && byPrefix.isEmpty();
  }

  ChangeHistory changes() {
    return changes;
  }

  /** Of all revisions; watches that are not behind were told of everything up to there. */
  long newest() {
    return newest;
  }

  /**
   * Goes on to a newer tree, and wakes the streams whose watches want to know of what has happened.
   * Also called before a watch begins.
   */
  public void advance(KeySpace tree) {
    if (tree.revision() < newest) {
      return;
    }
    long from = newest + 1;
    changes = tree.changes();
    newest = tree.revision();
    clusterTime = tree.stamp().clusterTime();
    List.copyOf(fragmenting).forEach(WatchStream::dropStalledFragments);
    if (isEmpty() || from > newest) {
      return;
    }
    Set<WatchStream> woken = new LinkedHashSet<>(awaiting);
    awaiting.clear();
    if (from < changes.firstRetained() && from <= newest) {
      allFallBehind(from, changes.firstRetained() - 1, woken); // and are told that it is lost
    }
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
    woken.forEach(WatchStream::wake);
  }

  private void allFallBehind(long from, long to, Set<WatchStream> woken) {
    for (var watches : List.of(byKey, byPrefix)) {
      watches.values().forEach(same -> fallBehind(same, from, to, woken));
    }
  }

  private void fallBehind(Bytes key, long revision, Set<WatchStream> woken) {
    fallBehind(byKey.getOrDefault(key, Set.of()), revision, revision, woken);
    for (int length : lengths.headMap(key.length(), true).keySet()) {
      for (RangeWatch watch : byPrefix.getOrDefault(key.slice(0, length), Set.of())) {
        if (watch.wish().keys().contains(key)) {
          fallBehind(Set.of(watch), revision, revision, woken);
        }
      }
    }
  }

  private static void fallBehind(
      Set<RangeWatch> watches, long from, long to, Set<WatchStream> woken) {
    for (RangeWatch watch : watches) {
      if (watch.fallBehind(from, to)) {
        watch.stream().isBehind(watch);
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

  /** It has no watches any more. */
  void forget(WatchStream stream) {
    awaiting.remove(stream);
  }

  /** Lets go of the history, which may be large. To be called when the last stream is closed. */
  public void release() {
    changes = null;
  }

  void add(RangeWatch watch) {
    KeyRange keys = watch.wish().keys();
    if (keys.isOneKey()) {
      byKey.computeIfAbsent(keys.key(), unseen -> new LinkedHashSet<>(4)).add(watch);
    } else {
      Bytes prefix = prefix(keys);
      byPrefix.computeIfAbsent(prefix, unseen -> new LinkedHashSet<>(4)).add(watch);
      lengths.merge(prefix.length(), 1, Integer::sum);
    }
  }

  void remove(RangeWatch watch) {
    KeyRange keys = watch.wish().keys();
    if (keys.isOneKey()) {
      remove(byKey, keys.key(), watch);
    } else {
      Bytes prefix = prefix(keys);
      remove(byPrefix, prefix, watch);
      lengths.computeIfPresent(prefix.length(), (length, count) -> count > 1 ? count - 1 : null);
    }
  }

  private static void remove(Map<Bytes, Set<RangeWatch>> from, Bytes name, RangeWatch watch) {
    from.computeIfPresent(
        name, (same, watches) -> watches.remove(watch) && watches.isEmpty() ? null : watches);
  }

  /** That of {@code /a/} to {@code /a0} is {@code /a/}, as clients ask for a directory. */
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
