package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Splits a tree into the keys that stay and the keys that are deleted. It changes each affected
 * directory once, and shares all files and the loose directories that lose all their keys. So a
 * million keys take a fraction of a second and little memory. What stays is the same as after
 * deleting the keys one by one.
 */
public final class BulkDelete {
  private static final Bytes SLASH = Bytes.utf8("/");

  /**
   * Changing one child costs about as much as copying this many. A directory is rebuilt only if
   * that is cheaper, so the cost never falls with the number of deleted keys.
   */
  private static final int COPIES_PER_CHANGE = 8;

  private static final Selection ALL =
      new Selection() {
        @Override
        public boolean deletes(FileNode file) {
          return true;
        }

        @Override
        public Optional<Selection> below(Directory child) {
          return Optional.of(this);
        }
      };

  /** The kept and the deleted part of a directory. */
  public record Split(Directory kept, Directory deleted) {}

  /** Chooses the deleted keys among the children of one directory. */
  private interface Selection {
    boolean deletes(FileNode file);

    /** Returns the selection for the children of a child; empty if all keys below it stay. */
    Optional<Selection> below(Directory child);

    /** Visits at least the children that lose a key, in the order of their names. */
    default void forEachCandidate(Directory directory, Consumer<Node> visitor) {
      directory.children().forEachRemaining(visitor);
    }
  }

  private record OfLease(long lease) implements Selection {
    @Override
    public boolean deletes(FileNode file) {
      return file.lease() == lease;
    }

    @Override
    public Optional<Selection> below(Directory child) {
      return child.hasLease() ? Optional.of(this) : Optional.empty();
    }
  }

  /** The keys of a range, in a directory whose keys begin with {@code prefix}. */
  private record OfRange(KeyRange keys, Bytes prefix) implements Selection {
    @Override
    public boolean deletes(FileNode file) {
      byte[] name = file.name();
      return compare(name, keys.key()) >= 0 && !isAfterEnd(name);
    }

    /** Compares the key of a child with a bound, without building the key. */
    private int compare(byte[] name, Bytes bound) {
      byte[] other = bound.unsafeArray();
      int shared = Math.min(prefix.length(), other.length);
      int order =
          Arrays.compareUnsigned(prefix.unsafeArray(), 0, prefix.length(), other, 0, shared);
      return order != 0
          ? order
          : Arrays.compareUnsigned(name, 0, name.length, other, shared, other.length);
    }

    @Override
    public Optional<Selection> below(Directory child) {
      Bytes first =
          isBare(child) ? Bytes.EMPTY : prefix.concat(Bytes.adopt(child.name())).concat(SLASH);
      var inside = new OfRange(keys, first);
      if (head(keys.key(), first).compareTo(first) > 0 || inside.isAfterEnd(new byte[0])) {
        return Optional.empty();
      }
      boolean isWhole =
          keys.key().compareTo(first) <= 0
              && (!keys.hasEnd() || head(keys.end(), first).compareTo(first) > 0);
      return Optional.of(isWhole ? ALL : inside);
    }

    private static Bytes head(Bytes key, Bytes ofLength) {
      return key.slice(0, Math.min(key.length(), ofLength.length()));
    }

    private boolean isAfterEnd(byte[] name) {
      return keys.isOneKey()
          ? compare(name, keys.key()) > 0
          : keys.hasEnd() && compare(name, keys.end()) >= 0;
    }

    @Override
    public void forEachCandidate(Directory directory, Consumer<Node> visitor) {
      List<Node> found = new ArrayList<>();
      int order = head(keys.key(), prefix).compareTo(prefix);
      if (order <= 0) {
        Bytes rest =
            order < 0 ? Bytes.EMPTY : keys.key().slice(prefix.length(), keys.key().length());
        byte[] first = FlatWalk.firstName(rest.toArray());
        FlatWalk.forEachLateDirectory(directory, first, found::add);
        for (Iterator<Node> later = directory.childrenFrom(first); later.hasNext(); ) {
          Node child = later.next();
          if (isAfterEnd(child.name())) {
            break;
          }
          found.add(child);
        }
      }
      // The name of this child of the root says nothing about the order of its keys.
      if (directory.childOrNull(FlatKey.BARE) instanceof Directory bare) {
        int place = Collections.binarySearch(found, bare, BulkDelete::compareNames);
        if (place < 0) {
          found.add(-place - 1, bare);
        }
      }
      found.forEach(visitor);
    }
  }

  /** A child before the delete, and what stays of it. */
  private record Change(Node before, Optional<Node> after) {}

  private BulkDelete() {}

  public static Split ofRange(Directory root, KeyRange keys) {
    return split(root, new OfRange(keys, SLASH));
  }

  public static Split ofLease(Directory root, long lease) {
    return split(root, new OfLease(lease));
  }

  /**
   * Estimates the heap that deleting a range takes beside the tree. Each directory of v2 stays
   * without its keys, and so is copied for the kept part and for the deleted one.
   */
  public static long copiedBytes(Directory root, KeyRange keys) {
    return copiedBytes(root, new OfRange(keys, SLASH));
  }

  private static long copiedBytes(Directory directory, Selection selection) {
    long[] bytes = {0};
    selection.forEachCandidate(
        directory,
        child -> {
          if (child instanceof Directory below && !below.isLoose() && below.holdsKeys()) {
            Optional<Selection> inside = selection.below(below);
            if (inside.isPresent()) {
              bytes[0] += 2 * HeapBytes.ofDirectory(0) + copiedBytes(below, inside.get());
            }
          }
        });
    return bytes[0];
  }

  /** Splits the children of a directory. The caller decides which part has its own key. */
  private static Split split(Directory directory, Selection selection) {
    List<Change> changes = new ArrayList<>();
    List<Node> deleted = new ArrayList<>();
    selection.forEachCandidate(
        directory,
        child -> {
          FileNode file = child.fileOrNull();
          boolean isDeleted = file != null && selection.deletes(file);
          if (child instanceof Directory below) {
            Optional<Selection> inside = selection.below(below);
            Split halves =
                inside.isPresent()
                    ? split(below, inside.get())
                    : new Split(below, emptyLike(below));
            FileNode own = isDeleted ? file : null;
            Node gone =
                (halves.deleted.fileOrNull() == own ? halves.deleted : halves.deleted.withOwn(own))
                    .prunedOrNull();
            if (gone != null) {
              deleted.add(gone);
              Directory kept = isDeleted ? halves.kept.withOwn(null) : halves.kept;
              changes.add(new Change(child, Optional.ofNullable(kept.prunedOrNull())));
            }
          } else if (isDeleted) {
            deleted.add(child);
            changes.add(new Change(child, Optional.empty()));
          }
        });
    Directory kept = changed(directory, changes);
    boolean isShared =
        directory.isLoose()
            && directory.deadline() == Deadline.NEVER
            && !kept.hasChildren()
            && IntStream.range(0, deleted.size())
                .allMatch(at -> deleted.get(at).entry().equals(changes.get(at).before.entry()));
    return new Split(kept, isShared ? directory : emptyLike(directory).withAll(deleted));
  }

  private static Directory changed(Directory directory, List<Change> changes) {
    List<Node> kept = new ArrayList<>();
    int done = 0;
    for (Iterator<Node> children = directory.children(); children.hasNext(); ) {
      if (kept.size() >= (long) COPIES_PER_CHANGE * changes.size()) {
        return changedOneByOne(directory, changes);
      }
      Node child = children.next();
      if (done < changes.size() && changes.get(done).before.entry().equals(child.entry())) {
        changes.get(done++).after.ifPresent(kept::add);
      } else {
        kept.add(child);
      }
    }
    return changes.isEmpty() ? directory : directory.withAll(kept);
  }

  private static Directory changedOneByOne(Directory directory, List<Change> changes) {
    Object owner = new Object();
    Directory changed = directory;
    for (Change change : changes) {
      changed =
          change.after.isPresent()
              ? changed.withChild(change.after.get(), change.before, owner)
              : changed.withoutChild(change.before, owner);
    }
    return changed;
  }

  private static Directory emptyLike(Directory directory) {
    return Directory.loose(directory.name(), directory.createdIndex());
  }

  private static boolean isBare(Directory directory) {
    return Arrays.equals(directory.name(), FlatKey.BARE);
  }

  private static int compareNames(Node one, Node other) {
    return Arrays.compareUnsigned(one.name(), other.name());
  }
}
