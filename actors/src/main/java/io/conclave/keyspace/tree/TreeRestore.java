package io.conclave.keyspace.tree;

import static io.conclave.base.Require.require;

import io.conclave.keyspace.key.FlatKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/** Rebuilds a tree from the nodes that {@link StoredNodes} produced, in the same order. */
public final class TreeRestore {
  private final Deque<Level> open = new ArrayDeque<>();

  public TreeRestore() {
    push(Directory.EMPTY_ROOT);
  }

  /** A directory whose children are still being read. */
  private record Level(Directory directory, List<Node> children) {
    private Directory complete() {
      return directory.withAll(children);
    }
  }

  /** Adds the next node, in depth-first order. */
  public void node(StoredNode stored) {
    require(
        stored.depth() <= open.size(),
        "a node at depth %d can't follow depth %d",
        stored.depth(),
        open.size());
    while (open.size() > stored.depth()) {
      closeLevel();
    }
    byte[] name = stored.name().unsafeArray();
    if (stored.depth() > 1 || !Arrays.equals(name, FlatKey.BARE)) {
      requireNoSlash(name);
    }
    switch (stored.kind()) {
      case FILE -> addToOpen(name, stored.file());
      case DIRECTORY ->
          push(Directory.empty(name, stored.createdIndex(), stored.deadlineOrNever()));
      case LOOSE_DIRECTORY ->
          push(Directory.loose(name, stored.createdIndex()).withDeadline(stored.deadlineOrNever()));
      case OWN_KEY -> {
        Level level = open.remove();
        require(
            stored.depth() > 1
                && level.children.isEmpty()
                && Arrays.equals(level.directory.name(), name),
            "a directory's own key is misplaced");
        push(level.directory.withOwn(stored.file()));
      }
    }
  }

  private void push(Directory directory) {
    open.push(new Level(directory, new ArrayList<>()));
  }

  /** Returns the number of nodes whose directory is not complete yet. */
  public long openChildren() {
    return open.stream().mapToLong(level -> level.children.size()).sum();
  }

  /** Returns the root with all nodes that were added. */
  public Directory finish() {
    while (open.size() > 1) {
      closeLevel();
    }
    return open.remove().complete();
  }

  private void closeLevel() {
    Directory directory = open.remove().complete();
    addToOpen(directory.name(), directory);
  }

  private void addToOpen(byte[] name, Node node) {
    List<Node> siblings = open.element().children;
    require(
        siblings.isEmpty() || Arrays.compareUnsigned(siblings.getLast().name(), name) < 0,
        "names are out of order");
    siblings.add(node);
  }

  private static void requireNoSlash(byte[] name) {
    for (byte b : name) {
      if (b == '/') {
        throw new IllegalStateException("a node name contains a slash");
      }
    }
  }
}
