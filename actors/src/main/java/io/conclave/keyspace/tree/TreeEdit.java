package io.conclave.keyspace.tree;

import io.conclave.keyspace.tree.V2Error.Code;
import io.conclave.raft.core.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.UnaryOperator;

/** The nodes while a batch changes them. */
final class TreeEdit {
  private Object owner = new Object();
  private Directory root;

  TreeEdit(Directory root) {
    this.root = root;
  }

  Directory root() {
    return root;
  }

  /** Returns the current root, which later changes of this batch then leave as it is. */
  Directory frozenRoot() {
    owner = new Object();
    return root;
  }

  void replaceRoot(Directory changed) {
    root = changed;
  }

  Node findOrNull(KeyPath path) {
    return root.descendantOrNull(path.names());
  }

  /** Why there is no node at {@code path}: error 104 if a file is in the way, else 100. */
  static V2Error whyMissing(Directory root, KeyPath path, long index) {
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
    throw new IllegalStateException("the node is not missing");
  }

  /**
   * Puts {@code node} at {@code path}, replacing what is there. Directories that are missing on the
   * way are made, permanent and with {@code index}; no file may be on the way.
   */
  void put(KeyPath path, Node node, long index) {
    change(path.names(), before -> node, index, false);
  }

  /** Removes the node at {@code path} with all below it. */
  void remove(KeyPath path) {
    change(path.names(), before -> null, 0, false);
  }

  /**
   * As v3 writes, for which any key may have others below it.
   *
   * @param index for directories that are made
   */
  void putKey(Bytes key, FileNode file, long index) {
    change(
        FlatKey.names(key),
        before -> before instanceof Directory directory ? directory.withOwn(file) : file,
        index,
        true);
  }

  /** As v3 deletes: what is below the key stays, and directories that nobody needs go. */
  void removeKey(Bytes key) {
    change(
        FlatKey.names(key),
        before ->
            before instanceof Directory directory ? directory.withOwn(null).settledOrNull() : null,
        0,
        true);
  }

  /**
   * Replaces a node, and all above it.
   *
   * @param change gets what is there, or null, and gives what takes its place, likewise
   */
  private void change(
      Iterator<byte[]> path, UnaryOperator<Node> change, long index, boolean ofKey) {
    List<byte[]> names = new ArrayList<>();
    List<Node> way = new ArrayList<>();
    Node at = root;
    while (path.hasNext()) {
      way.add(at);
      byte[] name = path.next();
      names.add(name);
      at = at instanceof Directory directory ? directory.childOrNull(name) : null;
    }
    Node before = at;
    Node after = change.apply(before);
    for (int i = names.size() - 1; i >= 0; i--) {
      Node above = way.get(i);
      Directory directory =
          above instanceof Directory there
              ? ofKey ? there : there.kept()
              : made(names.get(i - 1), above, index, ofKey);
      Directory changed =
          after == null
              ? directory.withoutChild(before, owner)
              : directory.withChild(after, before, owner);
      after = ofKey && i > 0 ? changed.settledOrNull() : changed;
      before = above;
    }
    root = (Directory) after;
  }

  private static Directory made(byte[] name, Node fileOrNull, long index, boolean ofKey) {
    return ofKey
        ? Directory.loose(name, index).withOwn((FileNode) fileOrNull)
        : Directory.empty(name, index, Deadline.NEVER);
  }
}
