package io.conclave.keyspace.tree;

import static java.util.Arrays.compareUnsigned;
import static java.util.Arrays.copyOf;
import static java.util.Arrays.copyOfRange;
import static java.util.Arrays.mismatch;

import io.conclave.raft.core.Bytes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * Goes through the keys of a tree as v3 sees them: in the order of their bytes, whatever directory
 * they are in. The way from the root to the first key is looked up, and what lies behind the last
 * is not looked at.
 *
 * <p>The order of names is not that of keys: what is in the directory {@code b} comes after its
 * neighbours {@code b!} and {@code b-c}, because a slash is greater than these.
 */
final class FlatWalk {
  private static final byte SLASH = '/';
  private static final byte[] NONE = {};

  private final Deque<Level> open = new ArrayDeque<>();

  /** The current key is this prefix followed by {@link #name}. */
  private byte[] prefix = NONE;

  private byte[] name;
  private Location locationOrNull;
  private FileNode file;
  private long counted;

  /** What is left if one key alone is meant. */
  private FileNode oneOrNull;

  FlatWalk(Directory root, KeyRange keys) {
    if (keys.isOneKey()) {
      name = keys.key().unsafeArray();
      oneOrNull = FlatKey.fileOrNull(root, keys.key());
      return;
    }
    byte[] from = keys.key().unsafeArray();
    byte[] to = keys.hasEnd() ? keys.end().unsafeArray() : null;
    byte[] slash = {SLASH};
    byte[] behindSlash = {SLASH + 1};
    Level top = new Level(root, null, NONE, from, to);
    if (root.childOrNull(FlatKey.BARE) instanceof Directory bare) {
      Location at = new Location(null, FlatKey.BARE);
      byte[] laterFrom = compareUnsigned(from, behindSlash) < 0 ? behindSlash : from;
      open.push(new Level(bare, at, NONE, laterFrom, to));
      enter(top, root, slash);
      byte[] earlierTo = to == null || compareUnsigned(slash, to) < 0 ? slash : to;
      open.push(new Level(bare, at, NONE, from, earlierTo));
    } else {
      enter(top, root, slash);
    }
  }

  /**
   * The path of a directory. It shares all names with the tree, so that remembering the paths of
   * many keys takes little memory, however long they are.
   */
  record Location(Location parentOrNull, byte[] name) {
    /** Returns the key of {@code file} in a directory; null stands for the root. */
    static Bytes key(Location directoryOrNull, FileNode file) {
      List<byte[]> names = new ArrayList<>();
      names.add(file.name());
      for (Location at = directoryOrNull; at != null; at = at.parentOrNull) {
        names.add(at.name);
      }
      return FlatKey.of(names.reversed());
    }
  }

  /** A directory, some of whose keys may be meant. */
  private static final class Level {
    private final Directory directory;
    private final Location locationOrNull;

    /** What all keys in here begin with. */
    private final byte[] prefix;

    /** The first one meant, without the prefix. */
    private final byte[] from;

    /** The first one that is not meant any more, likewise; null if all are. */
    private final byte[] toOrNull;

    private final Iterator<Node> children;
    private Node nextOrNull;

    /** Directories whose names have passed and whose keys have not; the first one on top. */
    private final Deque<Directory> later = new ArrayDeque<>();

    private Level(
        Directory directory, Location locationOrNull, byte[] prefix, byte[] from, byte[] toOrNull) {
      this.directory = directory;
      this.locationOrNull = locationOrNull;
      this.prefix = prefix;
      this.from = from;
      this.toOrNull = toOrNull;
      byte[] first = firstName(from);
      findLater(first);
      this.children = directory.childrenFrom(first);
      step();
    }

    private static byte[] firstName(byte[] key) {
      for (int i = 0; i < key.length; i++) {
        if (key[i] == SLASH) {
          return copyOf(key, i);
        }
      }
      return key;
    }

    /** Those that stand before {@code first}, while what is in them may come after it. */
    private void findLater(byte[] first) {
      for (int length = 0; length < first.length; ) {
        Iterator<Node> rest = directory.childrenFrom(copyOf(first, length));
        if (!rest.hasNext()) {
          return;
        }
        Node child = rest.next();
        byte[] name = child.name();
        int common = mismatch(name, first);
        if (common < 0 || common < name.length && compareUnsigned(name, first) > 0) {
          return;
        }
        if (common == name.length && first[common] < SLASH && first[common] >= 0) {
          keep(child);
        }
        length = common + 1;
      }
    }

    private void keep(Node child) {
      if (child instanceof Directory below) {
        later.push(below);
      }
    }

    private void step() {
      nextOrNull = children.hasNext() ? children.next() : null;
      if (nextOrNull != null
          && toOrNull != null
          && compareUnsigned(nextOrNull.name(), toOrNull) >= 0) {
        nextOrNull = null;
      }
    }

    /** A directory that has to be entered before the next child. */
    private Directory dueOrNull() {
      boolean due =
          !later.isEmpty()
              && (nextOrNull == null
                  || compareUnsigned(slashed(later.element().name()), nextOrNull.name()) < 0);
      return due ? later.pop() : null;
    }

    private boolean isWhole() {
      return from.length == 0 && toOrNull == null;
    }
  }

  private static byte[] slashed(byte[] name) {
    byte[] slashed = copyOf(name, name.length + 1);
    slashed[name.length] = SLASH;
    return slashed;
  }

  private static byte[] joined(byte[] a, byte[] b) {
    byte[] joined = copyOf(a, a.length + b.length);
    System.arraycopy(b, 0, joined, a.length, b.length);
    return joined;
  }

  /**
   * Goes into {@code below}, whose keys begin with {@code slashed}, if one of them can be meant.
   */
  private void enter(Level above, Directory below, byte[] slashed) {
    byte[] from = restOrNull(above.from, slashed);
    if (from == null) {
      if (compareUnsigned(above.from, slashed) > 0) {
        return;
      }
      from = NONE;
    }
    byte[] to = null;
    if (above.toOrNull != null) {
      to = restOrNull(above.toOrNull, slashed);
      if (to == null && compareUnsigned(above.toOrNull, slashed) < 0
          || to != null && to.length == 0) {
        return;
      }
    }
    Location at =
        below == above.directory ? null : new Location(above.locationOrNull, below.name());
    open.push(new Level(below, at, joined(above.prefix, slashed), from, to));
  }

  /** What comes behind {@code prefix}, or null if {@code key} does not begin with it. */
  private static byte[] restOrNull(byte[] key, byte[] prefix) {
    int common = mismatch(key, prefix);
    return common < 0 || common == prefix.length
        ? copyOfRange(key, prefix.length, key.length)
        : null;
  }

  /** Goes to the next key; false if there is none. */
  boolean next() {
    return next(false);
  }

  Bytes key() {
    return Bytes.adopt(prefix.length == 0 ? name : joined(prefix, name));
  }

  /** The directory of the current key, or null for the root. Not set for a range of one key. */
  Location locationOrNull() {
    return locationOrNull;
  }

  FileNode file() {
    return file;
  }

  /** How many keys are left. Directories know how many are in them. */
  long countRest() {
    while (next(true)) {
      counted++;
    }
    return counted;
  }

  private boolean next(boolean counting) {
    if (oneOrNull != null) {
      file = oneOrNull;
      oneOrNull = null;
      return true;
    }
    while (!open.isEmpty()) {
      Level level = open.element();
      Directory due = level.dueOrNull();
      if (due != null) {
        int depth = open.size();
        enter(level, due, slashed(due.name()));
        if (counting && open.size() > depth && open.element().isWhole()) {
          open.pop();
          counted += due.keys();
        }
        continue;
      }
      Node child = level.nextOrNull;
      if (child == null) {
        open.pop();
        continue;
      }
      level.step();
      name = child.name();
      if (name.length == 1 && name[0] == SLASH) {
        continue;
      }
      level.keep(child);
      file = child.fileOrNull();
      if (file != null && compareUnsigned(name, level.from) >= 0) {
        prefix = level.prefix;
        locationOrNull = level.locationOrNull;
        return true;
      }
    }
    return false;
  }
}
