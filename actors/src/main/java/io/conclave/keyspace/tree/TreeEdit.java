package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.collection.OrderedMap;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.command.V2Error.Code;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyPath;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A mutable handle on the tree while a batch changes it. Each change replaces the root; versions
 * from before the batch stay intact. See {@link OrderedMap} for the role of the owner.
 */
public final class TreeEdit {
  private Object owner = new Object();
  private Directory root;

  public TreeEdit(Directory root) {
    this.root = root;
  }

  public Directory root() {
    return root;
  }

  /** Returns the current root, which later changes of this batch then leave as it is. */
  public Directory frozenRoot() {
    owner = new Object();
    return root;
  }

  public void replaceRoot(Directory changed) {
    root = changed;
  }

  public Node findOrNull(KeyPath path) {
    return root.descendantOrNull(path.names());
  }

  /** Returns the error for a missing node: 104 if a file is on {@code path}, otherwise 100. */
  public static V2Error whyMissing(Directory root, KeyPath path, long index) {
    Node at = root;
    int length = 0;
    for (Iterator<byte[]> names = path.names(); names.hasNext(); ) {
      if (!(at instanceof Directory directory)) {
        return new V2Error(Code.NOT_A_DIRECTORY, path.bytes().slice(0, length), index);
      }
      byte[] name = names.next();
      length += 1 + name.length;
      at = directory.childOrNull(name);
      if (at == null) {
        return new V2Error(Code.KEY_NOT_FOUND, path.bytes().slice(0, length), index);
      }
    }
    throw new IllegalStateException("the node was expected to be missing, but exists");
  }

  /**
   * Puts {@code node} at {@code path}, replacing what is there. Missing parent directories are
   * created, without a TTL and with {@code index}. No parent may be a file.
   */
  public void put(KeyPath path, Node node, long index) {
    change(path.names(), before -> node, index, false);
  }

  /** Removes the node at {@code path} with all below it. */
  public void remove(KeyPath path) {
    change(path.names(), before -> null, 0, false);
  }

  /**
   * Puts a v3 key. Unlike a v2 file, it may have other keys above and below it.
   *
   * @param index the creation index of any missing parent directories
   */
  public void putKey(Bytes key, FileNode file, long index) {
    change(
        FlatKey.names(key),
        before -> before instanceof Directory directory ? directory.withOwn(file) : file,
        index,
        true);
  }

  /** Removes a v3 key. Keys below it stay, and loose directories that become empty are removed. */
  public void removeKey(Bytes key) {
    change(
        FlatKey.names(key),
        before ->
            before instanceof Directory directory ? directory.withOwn(null).prunedOrNull() : null,
        0,
        true);
  }

  /**
   * Replaces a node and rebuilds all its ancestors.
   *
   * @param change maps the existing node to its replacement; null stands for no node in both
   * @param isV3 whether this is a v3 change, which creates and removes loose directories
   */
  private void change(Iterator<byte[]> path, UnaryOperator<Node> change, long index, boolean isV3) {
    List<byte[]> names = new ArrayList<>();
    List<Node> ancestors = new ArrayList<>();
    Node at = root;
    while (path.hasNext()) {
      ancestors.add(at);
      byte[] name = path.next();
      names.add(name);
      at = at instanceof Directory directory ? directory.childOrNull(name) : null;
    }
    Node before = at;
    Node after = change.apply(before);
    for (int i = names.size() - 1; i >= 0; i--) {
      Node above = ancestors.get(i);
      Directory directory =
          above instanceof Directory there
              ? isV3 ? there : there.asExplicit()
              : newParent(names.get(i - 1), above, index, isV3);
      Directory changed =
          after == null
              ? directory.withoutChild(before, owner)
              : directory.withChild(after, before, owner);
      after = isV3 && i > 0 ? changed.prunedOrNull() : changed;
      before = above;
    }
    root = (Directory) after;
  }

  private static Directory newParent(byte[] name, Node fileOrNull, long index, boolean isV3) {
    return isV3
        ? Directory.loose(name, index).withOwn((FileNode) fileOrNull)
        : Directory.empty(name, index, Deadline.NEVER);
  }
}
