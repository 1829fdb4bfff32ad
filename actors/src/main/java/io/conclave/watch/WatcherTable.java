package io.conclave.watch;

import io.conclave.base.Bytes;
import io.conclave.keyspace.history.LiveEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The registered watchers, indexed in a trie by the path they watch. Finding the watchers of an
 * event costs a walk along its path instead of a scan of all watchers. It finds exactly the
 * watchers that the event {@linkplain LiveEvent#concerns concerns}.
 */
final class WatcherTable {
  private final TrieNode root = new TrieNode();
  private int size;

  int size() {
    return size;
  }

  void add(WatchCursor watcher) {
    TrieNode node = root;
    for (Bytes name : watcher.query().key().components()) {
      node = node.below.computeIfAbsent(name, unseen -> new TrieNode());
    }
    if (node.watchers.add(watcher)) {
      size++;
    }
  }

  void remove(WatchCursor watcher) {
    remove(root, watcher, watcher.query().key().components(), 0);
  }

  /** Removes and returns all watchers. */
  List<WatchCursor> clear() {
    List<WatchCursor> all = new ArrayList<>(size);
    root.collect(all);
    root.below.clear();
    root.watchers.clear();
    size = 0;
    return all;
  }

  /** Returns the watchers that must receive {@code live}, each once. */
  List<WatchCursor> matching(LiveEvent live) {
    if (live.event().refresh()) {
      return List.of(); // skip the walk: services refresh all the time
    }
    List<WatchCursor> found = new ArrayList<>();
    TrieNode node = root;
    for (Bytes name : live.event().key().components()) {
      node.addConcerned(live, found);
      node = node.below.get(name);
      if (node == null) {
        return found;
      }
    }
    if (live.event().action().removes()) {
      node.addAllConcerned(live, found);
    } else {
      node.addConcerned(live, found);
    }
    return found;
  }

  /** Removes the watcher from this subtree. Returns true if {@code node} is empty afterwards. */
  private boolean remove(TrieNode node, WatchCursor watcher, List<Bytes> names, int depth) {
    if (depth == names.size()) {
      if (node.watchers.remove(watcher)) {
        size--;
      }
    } else {
      TrieNode next = node.below.get(names.get(depth));
      if (next != null && remove(next, watcher, names, depth + 1)) {
        node.below.remove(names.get(depth));
      }
    }
    return node.watchers.isEmpty() && node.below.isEmpty();
  }

  /** A trie node: the watchers of one path, and the nodes of its children. */
  private static final class TrieNode {
    private final Map<Bytes, TrieNode> below = new HashMap<>(4);
    private final Set<WatchCursor> watchers = new LinkedHashSet<>(4);

    private void addConcerned(LiveEvent live, List<WatchCursor> found) {
      for (WatchCursor watcher : watchers) {
        if (watcher.isConcernedBy(live)) {
          found.add(watcher);
        }
      }
    }

    private void addAllConcerned(LiveEvent live, List<WatchCursor> found) {
      addConcerned(live, found);
      below.values().forEach(lower -> lower.addAllConcerned(live, found));
    }

    private void collect(List<WatchCursor> all) {
      all.addAll(watchers);
      below.values().forEach(lower -> lower.collect(all));
    }
  }
}
