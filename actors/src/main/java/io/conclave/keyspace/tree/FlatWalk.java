package io.conclave.keyspace.tree;

import static java.util.Arrays.compareUnsigned;
import static java.util.Arrays.copyOf;
import static java.util.Arrays.copyOfRange;
import static java.util.Arrays.mismatch;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/**
 * A cursor over a range of v3 keys in byte order, across all directories of a tree. It seeks
 * directly to the first key and visits nothing after the last.
 *
 * <p>The order of names differs from the order of keys: the content of directory {@code b} comes
 * after its siblings {@code b!} and {@code b-c}, because a slash sorts after these characters.
 */
public final class FlatWalk {
  private static final byte SLASH = '/';
  private static final byte[] NONE = {};

  private final Deque<Level> open = new ArrayDeque<>();

  /** The current key is this prefix followed by {@link #name}. */
  private byte[] prefix = NONE;

  private byte[] name;
  private Location locationOrNull;
  private FileNode file;

  /** For a single-key range, the file that has not been returned yet; otherwise null. */
  private FileNode oneOrNull;

  public FlatWalk(Directory root, KeyRange keys) {
    if (keys.isOneKey()) {
      name = keys.key().unsafeArray();
      oneOrNull = root.keyOrNull(keys.key());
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

  /** The state of the walk in one directory that may hold keys of the range. */
  private static final class Level {
    private final Directory directory;
    private final Location locationOrNull;

    /** The prefix of all keys in this directory. */
    private final byte[] prefix;

    /** The inclusive start of the range, without the prefix. */
    private final byte[] from;

    /** The exclusive end of the range, without the prefix; null if it is past this directory. */
    private final byte[] toOrNull;

    private final Iterator<Node> children;
    private Node nextOrNull;

    /**
     * Subdirectories whose names have been passed but whose keys are still to come; the next one is
     * on top.
     */
    private final Deque<Directory> deferred = new ArrayDeque<>();

    private Level(
        Directory directory, Location locationOrNull, byte[] prefix, byte[] from, byte[] toOrNull) {
      this.directory = directory;
      this.locationOrNull = locationOrNull;
      this.prefix = prefix;
      this.from = from;
      this.toOrNull = toOrNull;
      byte[] first = firstName(from);
      forEachLateDirectory(directory, first, deferred::push);
      this.children = directory.childrenFrom(first);
      step();
    }

    private void deferIfDirectory(Node child) {
      if (child instanceof Directory below) {
        deferred.push(below);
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

    /** Removes and returns the subdirectory to enter before the next child, or null if none. */
    private Directory dueOrNull() {
      boolean due =
          !deferred.isEmpty()
              && (nextOrNull == null
                  || compareUnsigned(slashed(deferred.element().name()), nextOrNull.name()) < 0);
      return due ? deferred.pop() : null;
    }
  }

  /**
   * Finds the subdirectories whose names sort before {@code first} but whose keys sort after it,
   * such as {@code a} for {@code a-b}. Shorter names come first.
   */
  static void forEachLateDirectory(Directory directory, byte[] first, Consumer<Directory> action) {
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
      if (common == name.length
          && Byte.toUnsignedInt(first[common]) < SLASH
          && child instanceof Directory late) {
        action.accept(late);
      }
      length = common + 1;
    }
  }

  static byte[] firstName(byte[] key) {
    for (int i = 0; i < key.length; i++) {
      if (key[i] == SLASH) {
        return copyOf(key, i);
      }
    }
    return key;
  }

  static byte[] slashed(byte[] name) {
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
   * Enters {@code below}, whose keys begin with {@code slashed}, if it can hold keys of the range.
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

  /** Returns {@code key} without {@code prefix}, or null if it does not begin with it. */
  private static byte[] restOrNull(byte[] key, byte[] prefix) {
    int common = mismatch(key, prefix);
    return common < 0 || common == prefix.length
        ? copyOfRange(key, prefix.length, key.length)
        : null;
  }

  /** Advances to the next key, and returns false if there is none. */
  public boolean next() {
    if (oneOrNull != null) {
      file = oneOrNull;
      oneOrNull = null;
      return true;
    }
    while (!open.isEmpty()) {
      Level level = open.element();
      Directory due = level.dueOrNull();
      if (due != null) {
        enter(level, due, slashed(due.name()));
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
      level.deferIfDirectory(child);
      file = child.fileOrNull();
      if (file != null && compareUnsigned(name, level.from) >= 0) {
        prefix = level.prefix;
        locationOrNull = level.locationOrNull;
        return true;
      }
    }
    return false;
  }

  public Bytes key() {
    return Bytes.adopt(prefix.length == 0 ? name : joined(prefix, name));
  }

  /** The directory of the current key, or null for the root. Not set for a range of one key. */
  Location locationOrNull() {
    return locationOrNull;
  }

  public FileNode file() {
    return file;
  }
}
