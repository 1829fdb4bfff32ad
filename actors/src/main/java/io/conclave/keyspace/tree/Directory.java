package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.base.HeapArray;
import io.conclave.base.Value;
import io.conclave.collection.OrderedMap;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyPath;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/**
 * An immutable directory node, and through its children the whole subtree. A child directory is
 * stored as an object, and a small file as just its packed array (see {@link FileNode}). Each
 * directory also keeps totals for its subtree: size, number of v3 keys and earliest deadline.
 */
public final class Directory extends Node {
  /** Orders the children by name, and weighs each by its number of v3 keys. */
  private static final OrderedMap.Weighing<Object> BY_NAME =
      new OrderedMap.Weighing<>() {
        @Override
        public int weight(Object entry) {
          return entry instanceof Directory directory ? keysOf(directory) : 1;
        }

        @Override
        public byte[] name(Object entry) {
          return node(entry).name();
        }

        @Override
        public int compare(byte[] name, Object entry) {
          return entry instanceof Directory directory
              ? Arrays.compareUnsigned(name, directory.name)
              : FileNode.compareName(name, entry);
        }
      };

  /** The root of an empty store. */
  public static final Directory EMPTY_ROOT = empty(new byte[0], 0, Deadline.NEVER);

  private final byte[] name;

  /** The store index at creation. Unlike a file, a directory never counts as modified. */
  private final long index;

  private final long deadline;
  private final OrderedMap<Object> children;

  /** Size of the children with their subtrees and their entries in {@link #expiry}. */
  private final long childrenBytes;

  /** The part of {@link #childrenBytes} that is in large values. */
  private final long childrenLargeBytes;

  private final ExpiryIndex expiry;

  /** The v3 key that has the same path as this directory, or null. v2 sees only the directory. */
  private final FileNode ownOrNull;

  /** Number of v3 keys below this directory, not counting its own key. */
  private final int keys;

  /**
   * Whether the directory is <em>loose</em>: v3 created it implicitly to hold the keys below its
   * path, and it is removed with the last of them.
   */
  private final boolean loose;

  /** Whether a key below has a lease. It may stay true after the last such key is gone. */
  private final boolean leased;

  private Directory(
      byte[] name,
      long index,
      long deadline,
      OrderedMap<Object> children,
      long childrenBytes,
      long childrenLargeBytes,
      ExpiryIndex expiry,
      FileNode ownOrNull,
      int keys,
      boolean loose,
      boolean leased) {
    this.name = name;
    this.index = index;
    this.deadline = deadline;
    this.children = children;
    this.childrenBytes = childrenBytes;
    this.childrenLargeBytes = childrenLargeBytes;
    this.expiry = expiry;
    this.ownOrNull = ownOrNull;
    this.keys = keys;
    this.loose = loose;
    this.leased = leased;
  }

  public static Directory empty(byte[] name, long index, long deadline) {
    return empty(name, index, deadline, false);
  }

  private static Directory empty(byte[] name, long index, long deadline, boolean loose) {
    return new Directory(
        name,
        index,
        deadline,
        OrderedMap.empty(BY_NAME),
        0,
        0,
        ExpiryIndex.EMPTY,
        null,
        0,
        loose,
        false);
  }

  /** Returns an empty directory that is {@linkplain #isLoose loose}, as v3 creates them. */
  static Directory loose(byte[] name, long index) {
    return empty(name, index, Deadline.NEVER, true);
  }

  boolean isLoose() {
    return loose;
  }

  /**
   * Returns this directory as one that is not loose, because v2 expects it to stay after a write.
   */
  Directory asExplicit() {
    return loose ? with(deadline, ownOrNull, false) : this;
  }

  /** Returns this directory with the children and the own key of {@code other}. */
  Directory withContentOf(Directory other) {
    return withOwn(other.ownOrNull)
        .withChildren(
            other.children,
            other.childrenBytes,
            other.childrenLargeBytes,
            other.expiry,
            other.keys,
            other.leased);
  }

  Directory withOwn(FileNode changedOrNull) {
    return with(deadline, changedOrNull, loose);
  }

  public Directory withDeadline(long changed) {
    return with(changed, ownOrNull, loose);
  }

  /** Returns a copy with the same children and the given attributes. */
  private Directory with(long otherDeadline, FileNode otherOwnOrNull, boolean isLoose) {
    return new Directory(
        name,
        index,
        otherDeadline,
        children,
        childrenBytes,
        childrenLargeBytes,
        expiry,
        otherOwnOrNull,
        keys,
        isLoose,
        leased);
  }

  /** Returns a copy with other children and the totals that belong to them. */
  private Directory withChildren(
      OrderedMap<Object> all,
      long bytes,
      long largeBytes,
      ExpiryIndex deadlines,
      int keysBelow,
      boolean holdsLease) {
    return new Directory(
        name,
        index,
        deadline,
        all,
        bytes,
        largeBytes,
        deadlines,
        ownOrNull,
        keysBelow,
        loose,
        holdsLease);
  }

  /**
   * Returns what replaces this directory after a v3 delete in it. A loose directory without
   * children is replaced by its own key, or by null if it has none. Any other directory stays.
   */
  Node prunedOrNull() {
    return loose && !hasChildren() ? ownOrNull : this;
  }

  /** Returns the number of v3 keys below this directory, not counting its own key. */
  public int keys() {
    return keys;
  }

  /**
   * Returns the number of v3 keys at and below the children whose names are less than {@code end}.
   */
  int keysOfChildrenBefore(byte[] end) {
    return children.weightBelow(end);
  }

  /** Whether there is a v3 key at or below this directory. */
  public boolean holdsKeys() {
    return keysOf(this) > 0;
  }

  private static int keysOf(Node childOrNull) {
    return switch (childOrNull) {
      case null -> 0;
      case FileNode file -> 1;
      case Directory directory -> directory.keys + (directory.ownOrNull == null ? 0 : 1);
    };
  }

  /** Returns the sum of {@link #bytesOf} for all children. */
  long childrenBytes() {
    return childrenBytes;
  }

  public Node childOrNull(byte[] childName) {
    Object entry = children.findOrNull(childName);
    return entry == null ? null : node(entry);
  }

  /** Returns the file of a v3 key below this root, or null if the key does not exist. */
  public FileNode keyOrNull(Bytes key) {
    Node node = descendantOrNull(FlatKey.names(key));
    return node == null ? null : node.fileOrNull();
  }

  public boolean hasChildren() {
    return !children.isEmpty();
  }

  /** Whether v2 has written in a directory among the first {@code childrenMax} children. */
  public boolean hasDirectoryOfV2(int childrenMax) {
    Iterator<Node> left = nodes(children.iterator());
    for (int seen = 0; seen < childrenMax && left.hasNext(); seen++) {
      if (left.next() instanceof Directory child && !child.loose) {
        return true;
      }
    }
    return false;
  }

  /** Returns the children, ordered by name. */
  Iterator<Node> children() {
    return nodes(children.iterator());
  }

  /** Returns the children whose names are not less than {@code first}, ordered by name. */
  Iterator<Node> childrenFrom(byte[] first) {
    return nodes(children.iteratorFrom(first));
  }

  /** Returns the names of the children that have a deadline, or have a descendant with one. */
  Iterator<byte[]> namesWithDeadlines() {
    return expiry.names();
  }

  private static Iterator<Node> nodes(Iterator<Object> entries) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return entries.hasNext();
      }

      @Override
      public Node next() {
        return node(entries.next());
      }
    };
  }

  /**
   * Returns this directory with {@code child} added or replaced.
   *
   * @param beforeOrNull the existing child of that name, or null
   */
  Directory withChild(Node child, Node beforeOrNull, Object owner) {
    byte[] childName = child.name();
    Object replacedOrNull = beforeOrNull == null ? null : beforeOrNull.entry();
    return changed(
        children.with(childName, child.entry(), replacedOrNull, owner),
        childName,
        beforeOrNull,
        child,
        owner);
  }

  /** Returns this directory without {@code child}, which must be in it. */
  Directory withoutChild(Node child, Object owner) {
    byte[] childName = child.name();
    return changed(children.without(childName, owner), childName, child, null, owner);
  }

  private Directory changed(
      OrderedMap<Object> changed,
      byte[] childName,
      Node beforeOrNull,
      Node afterOrNull,
      Object owner) {
    long bytes = childrenBytes + bytesOf(afterOrNull) - bytesOf(beforeOrNull);
    long before = beforeOrNull == null ? Deadline.NEVER : beforeOrNull.earliestDeadline();
    long after = afterOrNull == null ? Deadline.NEVER : afterOrNull.earliestDeadline();
    int count = keys + keysOf(afterOrNull) - keysOf(beforeOrNull);
    boolean holdsLease = leased || afterOrNull != null && afterOrNull.hasLease();
    ExpiryIndex moved = before == after ? expiry : expiry.moved(childName, before, after, owner);
    long largeBytes = childrenLargeBytes + largeBytesOf(afterOrNull) - largeBytesOf(beforeOrNull);
    return withChildren(changed, bytes, largeBytes, moved, count, holdsLease);
  }

  /** Returns the earliest deadline of all descendants and of this directory's own v3 key. */
  private long earliestBelow() {
    return Math.min(expiry.earliest(), ownDeadline());
  }

  private long ownDeadline() {
    return ownOrNull == null ? Deadline.NEVER : ownOrNull.deadline();
  }

  private static long largeBytesOf(Node childOrNull) {
    return childOrNull == null ? 0 : childOrNull.largeValueBytes();
  }

  /** Returns the size of a child, including its entry in the expiry index. */
  static long bytesOf(Node childOrNull) {
    if (childOrNull == null) {
      return 0;
    }
    return childOrNull.earliestDeadline() == Deadline.NEVER
        ? childOrNull.dataBytes()
        : childOrNull.dataBytes() + HeapBytes.ofDeadline(childOrNull.nameLength());
  }

  /** Returns this directory with {@code all} as its children, which must be sorted by name. */
  Directory withAll(List<Node> all) {
    List<Object> entries = new ArrayList<>(all.size());
    long bytes = 0;
    long largeBytes = 0;
    int count = 0;
    boolean holdsLease = false;
    for (Node child : all) {
      entries.add(child.entry());
      bytes += bytesOf(child);
      largeBytes += child.largeValueBytes();
      count += keysOf(child);
      holdsLease |= child.hasLease();
    }
    return withChildren(
        OrderedMap.ofSorted(BY_NAME, entries),
        bytes,
        largeBytes,
        ExpiryIndex.ofAll(all),
        count,
        holdsLease);
  }

  /**
   * Returns the path of the node with the earliest deadline, or null if no node is due at {@code
   * clusterTime}. It must be called on the root. For equal deadlines, a directory comes before its
   * content. If a directory's own v3 key is due, the path of that directory is returned.
   *
   * @param byPath whether to break ties by whole paths instead of name by name, so that {@code
   *     /a-b} comes before {@code /a/b}
   */
  public KeyPath firstDueOrNull(long clusterTime, boolean byPath) {
    long earliest = earliestBelow();
    if (earliest > clusterTime || earliest == Deadline.NEVER) {
      return null;
    }
    List<byte[]> names = new ArrayList<>();
    Node at = this;
    while (!isDueByItself(at, earliest)) {
      Directory directory = (Directory) at;
      names.add(
          byPath
              ? directory.expiry.firstNameByPath(
                  child -> isDueByItself(directory.childOrNull(child), earliest))
              : directory.expiry.firstName());
      at = directory.childOrNull(names.getLast());
    }
    return KeyPath.of(FlatKey.of(names));
  }

  /** Whether {@code deadline} belongs to the node itself or its own v3 key, not to a descendant. */
  private static boolean isDueByItself(Node node, long deadline) {
    return node.deadline() == deadline
        || node instanceof Directory directory && directory.ownDeadline() == deadline;
  }

  private static Node node(Object entry) {
    return entry instanceof Directory directory ? directory : FileNode.ofEntry(entry);
  }

  @Override
  Directory entry() {
    return this;
  }

  @Override
  byte[] name() {
    return name;
  }

  @Override
  public long largeValueBytes() {
    return childrenLargeBytes + largeBytesOf(ownOrNull);
  }

  /**
   * Returns what the values in this subtree would waste in the heap, where a very large array
   * occupies whole regions. It visits the directories that can hold such a value.
   */
  public long regionPaddingBytes() {
    long padding = ownOrNull == null ? 0 : paddingOf(ownOrNull);
    for (Iterator<Node> all = children(); all.hasNext(); ) {
      padding += paddingOf(all.next());
    }
    return padding;
  }

  private static long paddingOf(Node node) {
    long length = node.largeValueBytes();
    if (!HeapArray.occupiesRegions(length)) {
      return 0;
    }
    return node instanceof Directory directory
        ? directory.regionPaddingBytes()
        : HeapArray.bytesOf(length) - HeapArray.objectBytesOf(length);
  }

  @Override
  public long dataBytes() {
    long own = ownOrNull == null ? 0 : ownOrNull.dataBytes();
    long bytes = HeapBytes.ofDirectory(name.length) + own + childrenBytes;
    return earliestBelow() == Deadline.NEVER ? bytes : bytes + HeapBytes.EXPIRY_INDEX_BYTES;
  }

  @Override
  int nameLength() {
    return name.length;
  }

  @Override
  int firstByte() {
    return name.length == 0 ? -1 : name[0];
  }

  @Override
  public boolean isDirectory() {
    return true;
  }

  @Override
  public Value content() {
    return Bytes.EMPTY;
  }

  @Override
  public FileNode fileOrNull() {
    return ownOrNull;
  }

  @Override
  public boolean hasLease() {
    return leased || ownOrNull != null && ownOrNull.hasLease();
  }

  @Override
  public long createdIndex() {
    return index;
  }

  @Override
  public long modifiedIndex() {
    return index;
  }

  @Override
  public long deadline() {
    return deadline;
  }

  @Override
  public long earliestDeadline() {
    return Math.min(deadline, earliestBelow());
  }
}
