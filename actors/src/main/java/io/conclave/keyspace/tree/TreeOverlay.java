package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.FlatKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Changes a tree node by node, in the order of {@link StoredNodes}. It keeps the path to the
 * current node, so the time does not grow with the depth of the tree.
 */
public final class TreeOverlay {

  private final Object owner = new Object();
  private final Deque<Level> open = new ArrayDeque<>();

  /** An open directory, and the node that it will replace in its parent. */
  private record Level(Directory directory, Node replacedOrNull) {}

  public TreeOverlay(Directory root) {
    open.push(new Level(root, null));
  }

  /** Moves to the place of {@code next}, and returns the node that is there now, or null. */
  public Node moveTo(StoredNode next) {
    while (open.size() > next.depth()) {
      close();
    }
    Directory parent = open.element().directory;
    return next.kind() == StoredNode.Kind.OWN_KEY
        ? parent.fileOrNull()
        : parent.childOrNull(next.name().unsafeArray());
  }

  /**
   * Opens a directory with the attributes of {@code stored}. The keys at and below its path stay.
   *
   * @param foundOrNull the result of {@link #moveTo}
   */
  public void directory(StoredNode stored, Node foundOrNull) {
    Directory empty =
        stored.kind() == StoredNode.Kind.LOOSE_DIRECTORY
            ? Directory.loose(stored.name().unsafeArray(), stored.createdIndex())
                .withDeadline(stored.deadlineOrNever())
            : Directory.empty(
                stored.name().unsafeArray(), stored.createdIndex(), stored.deadlineOrNever());
    Directory filled =
        foundOrNull instanceof Directory found
            ? empty.withContentOf(found)
            : empty.withOwn((FileNode) foundOrNull);
    open.push(new Level(filled, foundOrNull));
  }

  /**
   * Puts {@code file} in the place of {@code stored}. The keys below its path stay.
   *
   * @param foundOrNull the result of {@link #moveTo}
   */
  public void file(StoredNode stored, FileNode file, Node foundOrNull) {
    if (stored.kind() == StoredNode.Kind.OWN_KEY) {
      Level level = open.remove();
      open.push(new Level(level.directory.withOwn(file), level.replacedOrNull));
    } else {
      replace(foundOrNull, foundOrNull instanceof Directory found ? found.withOwn(file) : file);
    }
  }

  /** Returns the key of a child of the open directory. */
  public Bytes keyOf(StoredNode child) {
    List<byte[]> names = new ArrayList<>();
    open.reversed().forEach(level -> names.add(level.directory.name()));
    names.add(child.name().unsafeArray());
    return FlatKey.of(names.subList(1, names.size()));
  }

  /** Returns the changed root. */
  public Directory finish() {
    while (open.size() > 1) {
      close();
    }
    return open.element().directory;
  }

  private void close() {
    Level level = open.remove();
    replace(level.replacedOrNull, level.directory.prunedOrNull());
  }

  private void replace(Node beforeOrNull, Node afterOrNull) {
    if (afterOrNull != null) {
      Level parent = open.remove();
      Directory changed = parent.directory.withChild(afterOrNull, beforeOrNull, owner);
      open.push(new Level(changed, parent.replacedOrNull));
    }
  }
}
