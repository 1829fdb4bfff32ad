package io.conclave.keyspace.history;

import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.keyspace.command.Expansion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.tree.BulkDelete;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import io.conclave.keyspace.tree.InheritedTtl;
import io.conclave.keyspace.tree.KeyCount;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.keyspace.tree.StoredNodes;
import io.conclave.keyspace.tree.TreeEdit;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * All changes of v3 keys at one revision: one element of the {@link ChangeHistory}. Watchers
 * receive them together.
 */
public final class RevisionChanges {
  /** The heap of the objects around one change, without the bytes of its key and its files. */
  private static final int OBJECT_BYTES = 128;

  /** The limits of a bulk removal that is {@linkplain #expanded expanded}. */
  private static final int EXPANDED_KEYS_MAX = 256;

  private static final int EXPANDED_BYTES_MAX = 64 << 10;

  private final long revision;
  private final long lastIndex;
  private final List<Part> parts;
  private final Origin origin;
  private final long bytes;

  /** Each part takes one store index, beginning with the revision. */
  public RevisionChanges(long revision, List<Part> parts, Origin origin) {
    this(revision, revision + parts.size() - 1, parts, origin);
  }

  /** Only a closed page stores {@code lastIndex}: see {@link PagedHistory#sealed}. */
  public RevisionChanges(long revision, long lastIndex, List<Part> parts, Origin origin) {
    this.origin = origin;
    this.revision = revision;
    this.lastIndex = lastIndex;
    this.parts = List.copyOf(parts);
    this.bytes = ShortLists.sum(parts, Part::bytes);
  }

  /**
   * One step of a revision. It refers to current or former nodes of the tree, and copies nothing.
   */
  public sealed interface Part {
    long bytes();

    /** Returns the heap of the nodes that this part replaced or deleted, without large values. */
    long replacedHeapBytes();
  }

  /** A put or delete of one key. */
  public static final class Changed implements Part {
    private final Bytes key;

    /** The file as a directory stores it. A view for each would double the GC's work. */
    private final Object after;

    private final Object before;

    /** At least one of the two files must not be null. */
    public Changed(Bytes key, FileNode afterOrNull, FileNode beforeOrNull) {
      this.key = key;
      this.after = afterOrNull == null ? null : afterOrNull.entry();
      this.before = beforeOrNull == null ? null : beforeOrNull.entry();
    }

    Bytes key() {
      return key;
    }

    boolean isDelete() {
      return after == null;
    }

    FileNode afterOrNull() {
      return after == null ? null : FileNode.ofEntry(after);
    }

    FileNode beforeOrNull() {
      return before == null ? null : FileNode.ofEntry(before);
    }

    @Override
    public long bytes() {
      return HistoryLimits.EVENT_BYTES
          + key.length()
          + (long) (after == null ? 0 : afterOrNull().valueLength())
          + (before == null ? 0 : beforeOrNull().valueLength());
    }

    @Override
    public long replacedHeapBytes() {
      return before == null ? 0 : beforeOrNull().dataBytes() - beforeOrNull().largeValueBytes();
    }

    HistorySize size() {
      long packedBytes =
          key.length()
              + (long) (after == null ? 0 : afterOrNull().packed().length())
              + (before == null ? 0 : beforeOrNull().packed().length());
      long largeBytes = before == null ? 0 : beforeOrNull().largeValueBytes();
      return new HistorySize(packedBytes + largeBytes, packedBytes + OBJECT_BYTES, largeBytes);
    }
  }

  /**
   * Any number of keys that were deleted in one step: a v2 directory, or a {@link BulkDelete}.
   *
   * @param packed the first keys, which a {@link RemovalPacker} has taken out of the tree
   * @param root the root of a tree that holds only the other deleted keys
   */
  public record Removed(List<PackedKeys> packed, Directory root) implements Part {
    public Removed {
      packed = List.copyOf(packed);
    }

    public Removed(Directory root) {
      this(List.of(), root);
    }

    public static Removed of(KeyPath path, Directory directory) {
      TreeEdit alone = new TreeEdit(Directory.EMPTY_ROOT);
      alone.put(path, directory, 0);
      return new Removed(alone.root());
    }

    /**
     * Gives the keys of a small removal their {@link InheritedTtl}, because a page stores them
     * without their directories. The keys of a large one get it when they are read or packed.
     */
    public Removed withInheritedTtls() {
      if (!isSmall()) {
        return this;
      }
      TreeEdit marked = new TreeEdit(root);
      for (FlatWalk walk = new FlatWalk(root, KeyRange.ALL); walk.next(); ) {
        FileNode file = InheritedTtl.applyTo(walk.file(), root, walk.key());
        if (file.expires()) {
          marked.putKey(walk.key(), file, 0);
        }
      }
      return new Removed(marked.root());
    }

    @Override
    public long bytes() {
      return size().bytes() + OBJECT_BYTES * (keys() - root.keys());
    }

    long keys() {
      return root.keys() + ShortLists.sum(packed, PackedKeys::count);
    }

    long count(KeyRange range) {
      return KeyCount.of(root, range) + ShortLists.sum(packed, some -> some.count(range));
    }

    @Override
    public long replacedHeapBytes() {
      return size().heapBytes();
    }

    /** A subtree has the name of a directory once, so its keys can be much longer than it is. */
    private boolean isSmall() {
      long bytesLeft = replacedHeapBytes();
      if (!packed.isEmpty() || root.keys() > EXPANDED_KEYS_MAX || bytesLeft > EXPANDED_BYTES_MAX) {
        return false;
      }
      for (FlatWalk walk = new FlatWalk(root, KeyRange.ALL); walk.next(); ) {
        bytesLeft -= walk.key().length();
      }
      return bytesLeft >= 0;
    }

    HistorySize size() {
      long large = root.largeValueBytes();
      HistorySize size = HistorySize.ofRemoval(root.dataBytes(), root.dataBytes() - large, large);
      for (PackedKeys some : packed) {
        size = size.plus(some.size());
      }
      return size;
    }

    void writeTo(StoredChanges to) {
      to.removed();
      for (PackedKeys some : packed) {
        some.values().forEach(to::pageValue);
        to.packedKeys(some.table(), some.values().size());
      }
      new StoredNodes(root).forEachRemaining(to::node);
      to.removed();
    }
  }

  public long revision() {
    return revision;
  }

  /** Returns the last of the store indexes that these changes took. */
  public long lastIndex() {
    return lastIndex;
  }

  public Origin origin() {
    return origin;
  }

  List<Part> parts() {
    return parts;
  }

  long replacedHeapBytes() {
    long replaced = 0;
    for (Part part : parts) {
      replaced += part.replacedHeapBytes();
    }
    return replaced;
  }

  /** Estimates the directories of deep keys that an earlier tree no longer shares. */
  long replacedDirectoryBytes() {
    long replaced = 0;
    Bytes last = Bytes.EMPTY;
    for (Part part : parts) {
      if (part instanceof Changed one && one.before != null) {
        replaced += Expansion.bytesOf(one.key, last);
        last = one.key;
      }
    }
    return replaced;
  }

  /** Estimates the heap that the written keys take in the tree. */
  long writtenHeapBytes() {
    long written = 0;
    for (Part part : parts) {
      written += part instanceof Changed one && !one.isDelete() ? one.size().heapBytes() : 0;
    }
    return written;
  }

  /** Returns these changes with small bulk removals as single deletes, which can leave the heap. */
  RevisionChanges expanded() {
    if (parts.size() == 1 && parts.getFirst() instanceof Changed) {
      return this;
    }
    List<Part> all = new ArrayList<>();
    for (Part part : parts) {
      if (part instanceof Removed removed && removed.isSmall()) {
        for (FlatWalk walk = new FlatWalk(removed.root, KeyRange.ALL); walk.next(); ) {
          all.add(new Changed(walk.key(), null, walk.file()));
        }
      } else {
        all.add(part);
      }
    }
    return new RevisionChanges(revision, lastIndex, all, origin);
  }

  /** Returns these changes with each run of deletes of ascending keys as one bulk removal. */
  RevisionChanges withDeletesInBulk() {
    List<Part> all = new ArrayList<>();
    for (int next = 0; next < parts.size(); ) {
      TreeEdit run = new TreeEdit(Directory.EMPTY_ROOT);
      Bytes last = Bytes.EMPTY;
      while (next < parts.size()
          && parts.get(next) instanceof Changed one
          && one.isDelete()
          && one.key.compareTo(last) > 0) {
        run.putKey(one.key, one.beforeOrNull(), revision);
        last = one.key;
        next++;
      }
      all.add(last.isEmpty() ? parts.get(next++) : new Removed(run.root()));
    }
    return new RevisionChanges(revision, lastIndex, all, origin);
  }

  /** Returns what these changes add to the live data while they are in an open page. */
  HistorySize size() {
    HistorySize size = new HistorySize(origin.user().length(), origin.user().length(), 0);
    for (Part part : parts) {
      size =
          size.plus(
              switch (part) {
                case Changed changed -> changed.size();
                case Removed removed -> removed.size();
              });
    }
    return size;
  }

  /** Returns the size of these changes with all their values, both new and replaced. */
  public long bytes() {
    return bytes;
  }

  /**
   * Like {@link #bytes}, as a {@link BoundedHistory} counts it. That must stay as in earlier
   * releases, which rounded the values of a bulk removal up to heap regions.
   */
  long boundedBytes() {
    long padding = 0;
    for (Part part : parts) {
      padding += part instanceof Removed removed ? removed.root.regionPaddingBytes() : 0;
    }
    return bytes + padding;
  }

  /** Returns false if none of these keys has changed. A bulk removal always counts. */
  boolean mayChange(KeyRange keys) {
    for (int i = 0; i < parts.size(); i++) {
      if (!(parts.get(i) instanceof Changed one) || keys.contains(one.key)) {
        return true;
      }
    }
    return false;
  }

  /** Passes the changes of {@code keys} to {@code action}, in the order in which they were made. */
  public void forEach(KeyRange keys, Consumer<KeyChange> action) {
    iterator(keys, true, true, true).forEachRemaining(action);
  }

  /**
   * Returns the puts or deletes of {@code keys}, or both, in the order in which they were made.
   *
   * @param previous include the values before the changes
   */
  public Iterator<KeyChange> iterator(
      KeyRange keys, boolean puts, boolean deletes, boolean previous) {
    return new Iterator<>() {
      private final Iterator<Part> rest = parts.iterator();
      private RemovalWalk removedOrNull;
      private KeyChange nextOrNull = findNext();

      private KeyChange findNext() {
        while (removedOrNull == null || !removedOrNull.next()) {
          if (!rest.hasNext()) {
            return null;
          }
          // A switch over types is slow until the JVM has optimized it.
          Part part = rest.next();
          if (part instanceof Changed one) {
            if ((one.after == null ? deletes : puts) && keys.contains(one.key)) {
              FileNode before = previous ? one.beforeOrNull() : null;
              return change(one.key, one.afterOrNull(), before);
            }
          } else if (part instanceof Removed removed) {
            removedOrNull = deletes ? new RemovalWalk(removed, keys) : null;
          }
        }
        RemovedKey removed = removedOrNull.current();
        return new KeyChange(
            removed.key(),
            revision,
            Optional.empty(),
            previous ? removed.last() : Optional.empty());
      }

      @Override
      public boolean hasNext() {
        return nextOrNull != null;
      }

      @Override
      public KeyChange next() {
        KeyChange next = nextOrNull;
        if (next == null) {
          throw new NoSuchElementException();
        }
        nextOrNull = findNext();
        return next;
      }
    };
  }

  private KeyChange change(Bytes key, FileNode afterOrNull, FileNode beforeOrNull) {
    return new KeyChange(
        key,
        revision,
        afterOrNull == null ? Optional.empty() : Optional.of(afterOrNull.toKeyValue(key)),
        beforeOrNull == null ? Optional.empty() : Optional.of(beforeOrNull.toKeyValue(key)));
  }

  /** Returns the number of elements of {@link #iterator} without visiting the deleted keys. */
  public int count(KeyRange keys, boolean puts, boolean deletes) {
    long count = 0;
    for (Part part : parts) {
      count +=
          switch (part) {
            case Changed one ->
                (one.after == null ? deletes : puts) && keys.contains(one.key) ? 1 : 0;
            case Removed removed -> deletes ? removed.count(keys) : 0;
          };
    }
    return (int) count;
  }

  /** Returns the number of changed keys, without visiting those that were deleted in bulk. */
  public long keys() {
    return ShortLists.sum(parts, part -> part instanceof Removed removed ? removed.keys() : 1);
  }

  /** Passes each changed key to {@code sink}. This is cheaper than {@link #forEach}. */
  public void forEachKey(Consumer<Bytes> sink) {
    for (Part part : parts) {
      switch (part) {
        case Changed changed -> sink.accept(changed.key);
        case Removed removed -> {
          for (RemovalWalk walk = new RemovalWalk(removed, KeyRange.ALL); walk.next(); ) {
            sink.accept(walk.current().key());
          }
        }
      }
    }
  }

  /**
   * Returns two bits for each change, in order: whether its key had a v2 TTL after it, and before
   * it.
   */
  public BitSet ttlBits() {
    BitSet bits = new BitSet();
    int next = 0;
    for (Part part : parts) {
      switch (part) {
        case Changed one -> {
          bits.set(next++, one.after != null && one.afterOrNull().expires());
          bits.set(next++, one.before != null && one.beforeOrNull().expires());
        }
        case Removed removed -> {
          for (RemovalWalk walk = new RemovalWalk(removed, KeyRange.ALL); walk.next(); next += 2) {
            bits.set(next + 1, walk.hadTtl());
          }
        }
      }
    }
    return bits;
  }

  void writeTo(StoredChanges to) {
    for (Part part : parts) {
      switch (part) {
        case Changed changed ->
            to.changed(changed.key, stored(changed.afterOrNull()), stored(changed.beforeOrNull()));
        case Removed removed -> removed.writeTo(to);
      }
    }
    if (origin.isKnown()) {
      to.origin(origin);
    }
    to.revision(revision);
  }

  private static Optional<StoredNode> stored(FileNode fileOrNull) {
    return Optional.ofNullable(fileOrNull).map(file -> StoredNode.of(1, file));
  }

  private List<KeyChange> allChanges() {
    List<KeyChange> sink = new ArrayList<>();
    forEach(KeyRange.ALL, sink::add);
    return sink;
  }

  /** True if both describe the same changes at the same revision. */
  @Override
  public boolean equals(Object other) {
    return other instanceof RevisionChanges that
        && revision == that.revision
        && lastIndex == that.lastIndex
        && origin.equals(that.origin)
        && allChanges().equals(that.allChanges());
  }

  @Override
  public int hashCode() {
    return Long.hashCode(revision);
  }
}
