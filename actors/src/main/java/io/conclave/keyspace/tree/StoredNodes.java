package io.conclave.keyspace.tree;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Predicate;

/** Iterates over a whole tree depth first for a snapshot, keeping only the current path. */
public final class StoredNodes implements Iterator<StoredNode> {
  private final Deque<Iterator<Node>> open = new ArrayDeque<>();

  /** The own v3 key of the directory that was returned last; it is returned next. */
  private FileNode ownOrNull;

  public StoredNodes(Directory root) {
    open.push(root.children());
    popFinishedLevels();
  }

  @Override
  public boolean hasNext() {
    return !open.isEmpty();
  }

  @Override
  public StoredNode next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    StoredNode stored;
    if (ownOrNull != null) {
      stored = StoredNode.of(open.size(), ownOrNull, StoredNode.Kind.OWN_KEY);
      ownOrNull = null;
    } else {
      Node node = open.element().next();
      stored = StoredNode.of(open.size(), node);
      if (node instanceof Directory directory) {
        open.push(directory.children());
        ownOrNull = directory.fileOrNull();
      }
    }
    popFinishedLevels();
    return stored;
  }

  /** Consumes the remaining nodes, and returns how many of them meet the condition. */
  public long count(Predicate<StoredNode> condition) {
    long count = 0;
    while (hasNext()) {
      count += condition.test(next()) ? 1 : 0;
    }
    return count;
  }

  private void popFinishedLevels() {
    while (ownOrNull == null && !open.isEmpty() && !open.element().hasNext()) {
      open.remove();
    }
  }
}
