package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/**
 * The children of a prefix, with their sizes from the totals that directories keep. A
 * <em>child</em> is a key up to and including its first slash after the prefix, or the whole key if
 * it has no such slash. So the keys {@code /a}, {@code /a-b}, {@code /a/x} and {@code /a/y} give
 * the prefix {@code /a} the children {@code /a}, {@code /a-b} and {@code /a/}.
 *
 * <p>A child's <em>name</em> is the part after the {@linkplain #base base}.
 */
public final class PrefixChildren {
  private static final byte SLASH = '/';
  private static final Bytes ONE_SLASH = Bytes.utf8("/");

  private final Bytes prefix;
  private final Bytes base;

  /** The prefix without the base. Every name begins with it. */
  private final Bytes stem;

  private final KeyRanges readable;
  private final boolean isAllReadable;

  /** Receives children in the order of their names. */
  @FunctionalInterface
  public interface Visitor {
    /** Returns whether to continue. */
    boolean visit(Bytes name, long keys, long bytes);
  }

  /** A number of keys, and their size as in {@link Node#dataBytes}. */
  public record Size(long keys, long bytes) {}

  /**
   * @param readable only these keys are counted
   */
  public PrefixChildren(Bytes prefix, KeyRanges readable) {
    this.prefix = prefix;
    this.stem = Bytes.adopt(FlatKey.name(prefix));
    this.base = prefix.slice(0, prefix.length() - stem.length());
    this.readable = readable;
    this.isAllReadable = readable.encloses(KeyRange.withPrefix(prefix));
  }

  /** Returns the prefix up to and including its last slash. */
  public Bytes base() {
    return base;
  }

  /** Whether the child with this name is one key. */
  public static boolean isKey(Bytes name) {
    return name.isEmpty() || name.at(name.length() - 1) != SLASH;
  }

  /** Returns the name of the child that has {@code key}, or null if the key is not counted. */
  public Bytes nameOrNull(Bytes key) {
    if (!key.startsWith(prefix) || !isAllReadable && !readable.encloses(KeyRange.of(key))) {
      return null;
    }
    int end = prefix.length();
    while (end < key.length() && key.at(end) != SLASH) {
      end++;
    }
    return key.slice(base.length(), Math.min(end + 1, key.length()));
  }

  /** Returns the sum of all children. It visits them unless they are a whole directory. */
  public Size total(Directory root) {
    if (isAllReadable && stem.isEmpty() && !base.isEmpty()) {
      return base.equals(ONE_SLASH) ? ofSlashKeys(root) : ofContent(directory(root, base));
    }
    long[] sums = new long[2];
    forEach(
        root,
        Bytes.EMPTY,
        (child, keys, bytes) -> {
          sums[0] += keys;
          sums[1] += bytes;
          return true;
        });
    return new Size(sums[0], sums[1]);
  }

  private static Size ofContent(Directory directory) {
    return new Size(directory.keys(), directory.childrenBytes());
  }

  /** The root has the keys with a leading slash, and the directory of all other keys. */
  private static Size ofSlashKeys(Directory root) {
    Node bare = root.childOrNull(FlatKey.BARE);
    int bareKeys = bare instanceof Directory directory ? directory.keys() : 0;
    return new Size(root.keys() - bareKeys, root.childrenBytes() - Directory.bytesOf(bare));
  }

  /** Returns the directory whose keys begin with {@code base}, or an empty one. */
  static Directory directory(Directory root, Bytes base) {
    Node node;
    if (base.isEmpty()) {
      node = root.childOrNull(FlatKey.BARE);
    } else if (base.equals(ONE_SLASH)) {
      node = root;
    } else {
      node = root.descendantOrNull(FlatKey.names(base.slice(0, base.length() - 1)));
    }
    return node instanceof Directory directory ? directory : Directory.EMPTY_ROOT;
  }

  /** Visits the children whose names are not less than {@code first}. */
  public void forEach(Directory root, Bytes first, Visitor visitor) {
    Bytes from = first.compareTo(stem) > 0 ? first : stem;
    Directory directory = directory(root, base);
    byte[] firstNode = FlatWalk.firstName(from.unsafeArray());
    // The content of a directory sorts later than its name: see FlatWalk. The next one is on top.
    Deque<Pending> pending = new ArrayDeque<>();
    if (prefix.isEmpty()) {
      pending.push(new Pending(ONE_SLASH, ofSlashKeys(root)));
    }
    FlatWalk.forEachLateDirectory(directory, firstNode, late -> pending.push(Pending.of(late)));
    Walk walk = new Walk(root, from, visitor);
    for (Iterator<Node> nodes = directory.childrenFrom(firstNode); nodes.hasNext(); ) {
      Node node = nodes.next();
      Bytes name = Bytes.adopt(node.name());
      if (!name.startsWith(stem)) {
        break;
      }
      if (name.equals(ONE_SLASH)) {
        continue;
      }
      if (!walk.visitBefore(name, pending)) {
        return;
      }
      FileNode file = node.fileOrNull();
      if (file != null
          && !walk.visit(name, 1, file == node ? Directory.bytesOf(file) : file.dataBytes())) {
        return;
      }
      if (node instanceof Directory below) {
        pending.push(Pending.of(below));
      }
    }
    walk.visitBefore(null, pending);
  }

  /** A child that is a directory, without the key that has the directory's own path. */
  private record Pending(Bytes name, Size size) {
    static Pending of(Directory directory) {
      long own = directory.fileOrNull() == null ? 0 : directory.fileOrNull().dataBytes();
      return new Pending(
          Bytes.adopt(FlatWalk.slashed(directory.name())),
          new Size(directory.keys(), Directory.bytesOf(directory) - own));
    }
  }

  /** Leaves out what is before the start or not readable. Its methods return whether to go on. */
  private final class Walk {
    private final Directory root;
    private final Bytes from;
    private final Visitor visitor;

    Walk(Directory root, Bytes from, Visitor visitor) {
      this.root = root;
      this.from = from;
      this.visitor = visitor;
    }

    boolean visitBefore(Bytes endOrNull, Deque<Pending> pending) {
      while (!pending.isEmpty()
          && (endOrNull == null || pending.element().name.compareTo(endOrNull) < 0)) {
        Pending next = pending.pop();
        if (next.name.startsWith(stem)
            && next.size.bytes > 0
            && !visit(next.name, next.size.keys, next.size.bytes)) {
          return false;
        }
      }
      return true;
    }

    boolean visit(Bytes name, long keys, long bytes) {
      if (name.compareTo(from) < 0) {
        return true;
      }
      if (isAllReadable) {
        return visitor.visit(name, keys, bytes);
      }
      Bytes child = base.concat(name);
      KeyRange range = isKey(name) ? KeyRange.of(child) : KeyRange.withPrefix(child);
      if (readable.encloses(range)) {
        return visitor.visit(name, keys, bytes);
      }
      return isKey(name) || visitReadablePart(name, range);
    }

    private boolean visitReadablePart(Bytes name, KeyRange range) {
      long keys = 0;
      long bytes = 0;
      for (KeyRange part : readable.within(range)) {
        for (FlatWalk walk = new FlatWalk(root, part); walk.next(); keys++) {
          bytes += Directory.bytesOf(walk.file());
        }
      }
      return keys == 0 || visitor.visit(name, keys, bytes);
    }
  }
}
