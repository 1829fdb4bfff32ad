package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiPredicate;

/**
 * Splits a tree into the keys that stay and the keys that are deleted. It rebuilds each affected
 * directory once and shares all files, so a million keys take a fraction of a second and little
 * memory. What stays is the same as after deleting the keys one by one.
 */
public final class BulkDelete {
  private static final Bytes SLASH = Bytes.utf8("/");

  /**
   * A range with less than a quarter of all keys is moved key by key. Otherwise each of the many
   * deletes of one transaction could rebuild a directory that is much larger than its range.
   */
  private static final int REBUILT_SHARE_DIVISOR = 4;

  /** Whether a directory, whose keys begin with the given prefix, may hold a deleted key. */
  private final BiPredicate<Bytes, Directory> affects;

  /** Whether a file, in the directory with the given prefix, is deleted. */
  private final BiPredicate<Bytes, FileNode> deletes;

  /** The kept and the deleted part of a directory. */
  public record Split(Directory kept, Directory deleted) {}

  private BulkDelete(BiPredicate<Bytes, Directory> affects, BiPredicate<Bytes, FileNode> deletes) {
    this.affects = affects;
    this.deletes = deletes;
  }

  public static Split ofRange(Directory root, KeyRange keys) {
    if (KeyCount.of(root, keys) < root.keys() / REBUILT_SHARE_DIVISOR) {
      return moveOneByOne(root, keys);
    }
    return new BulkDelete(
            (prefix, directory) -> overlaps(keys, prefix),
            (prefix, file) -> keys.contains(prefix.concat(Bytes.adopt(file.name()))))
        .split(root, SLASH);
  }

  private static Split moveOneByOne(Directory root, KeyRange keys) {
    TreeEdit kept = new TreeEdit(root);
    TreeEdit deleted = new TreeEdit(Directory.EMPTY_ROOT);
    for (FlatWalk walk = new FlatWalk(root, keys); walk.next(); ) {
      Bytes key = walk.key();
      kept.removeKey(key);
      deleted.putKey(key, walk.file(), walk.file().createdIndex());
    }
    return new Split(kept.root(), deleted.root());
  }

  private static boolean overlaps(KeyRange keys, Bytes prefix) {
    Bytes first = keys.key().slice(0, Math.min(keys.key().length(), prefix.length()));
    return first.compareTo(prefix) <= 0 && (!keys.hasEnd() || prefix.compareTo(keys.end()) < 0);
  }

  public static Split ofLease(Directory root, long lease) {
    return new BulkDelete(
            (prefix, directory) -> directory.hasLease(), (prefix, file) -> file.lease() == lease)
        .split(root, SLASH);
  }

  /** Splits the children of a directory. Its own key stays. */
  private Split split(Directory directory, Bytes prefix) {
    List<Node> kept = new ArrayList<>();
    List<Node> deleted = new ArrayList<>();
    for (Iterator<Node> children = directory.children(); children.hasNext(); ) {
      Node child = children.next();
      FileNode file = child.fileOrNull();
      boolean isDeleted = file != null && deletes.test(prefix, file);
      if (child instanceof Directory below) {
        Bytes prefixBelow = prefixOf(below, prefix);
        Split halves =
            affects.test(prefixBelow, below)
                ? split(below, prefixBelow)
                : new Split(below, emptyLike(below));
        addPruned(kept, isDeleted ? halves.kept.withOwn(null) : halves.kept);
        addPruned(deleted, isDeleted ? halves.deleted.withOwn(file) : halves.deleted);
      } else {
        (isDeleted ? deleted : kept).add(child);
      }
    }
    return new Split(
        deleted.isEmpty() ? directory : directory.withAll(kept),
        emptyLike(directory).withAll(deleted));
  }

  private static Directory emptyLike(Directory directory) {
    return Directory.loose(directory.name(), directory.createdIndex());
  }

  private static Bytes prefixOf(Directory directory, Bytes parentPrefix) {
    return Arrays.equals(directory.name(), FlatKey.BARE)
        ? Bytes.EMPTY
        : parentPrefix.concat(Bytes.adopt(directory.name())).concat(SLASH);
  }

  private static void addPruned(List<Node> nodes, Directory directory) {
    Node pruned = directory.prunedOrNull();
    if (pruned != null) {
      nodes.add(pruned);
    }
  }
}
