package io.conclave.keyspace.tree;

import io.conclave.collection.LazyList;
import io.conclave.collection.OrderedMap;
import io.conclave.keyspace.key.Deadline;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;

/**
 * A persistent index of the children of one directory, ordered by deadline and then by name. Each
 * child that has a deadline, or has a descendant with one, is listed under the earliest of these.
 * {@link Leases} uses the same index for lease ids.
 *
 * <p>Each directory has its own index, so removing a directory drops all deadlines in it at once,
 * however many there are.
 *
 * <p>An entry is its own sort key: eight bytes of deadline, then the child's name. The sign bit is
 * flipped so that a deadline before the start of cluster time sorts first.
 */
final class ExpiryIndex {
  static final ExpiryIndex EMPTY = new ExpiryIndex(OrderedMap.empty(OrderedMap.ITSELF));

  private final OrderedMap<byte[]> entries;
  private final long earliest;

  private ExpiryIndex(OrderedMap<byte[]> entries) {
    this.entries = entries;
    this.earliest = entries.isEmpty() ? Deadline.NEVER : deadline(entries.iterator().next());
  }

  static ExpiryIndex ofAll(List<Node> children) {
    List<byte[]> entries = new ArrayList<>();
    for (Node child : children) {
      if (child.earliestDeadline() != Deadline.NEVER) {
        entries.add(entry(child.earliestDeadline(), child.name()));
      }
    }
    entries.sort(Arrays::compareUnsigned);
    return entries.isEmpty()
        ? EMPTY
        : new ExpiryIndex(OrderedMap.ofSorted(OrderedMap.ITSELF, entries));
  }

  /** The earliest deadline of all, or {@link Deadline#NEVER}. */
  long earliest() {
    return earliest;
  }

  /** Returns the names of all children in the index, earliest deadline first. */
  Iterator<byte[]> names() {
    return LazyList.map(entries.iterator(), ExpiryIndex::name);
  }

  /** Returns the name of the child with the earliest deadline. The index must not be empty. */
  byte[] firstName() {
    return name(entries.iterator().next());
  }

  /**
   * Like {@link #firstName}, but breaks ties by the whole path of the due node. A directory that
   * only contains the due node therefore sorts as if a slash followed its name.
   *
   * @param isItself tests whether the deadline belongs to the named child and not to a descendant
   */
  byte[] firstNameByPath(Predicate<byte[]> isItself) {
    Iterator<byte[]> all = entries.iterator();
    byte[] first = all.next();
    while (all.hasNext() && !isItself.test(name(first))) {
      byte[] next = all.next();
      boolean goesOn = Arrays.mismatch(first, next) == first.length;
      if (!goesOn || Byte.toUnsignedInt(next[first.length]) > '/') {
        break;
      }
      first = next;
    }
    return name(first);
  }

  /**
   * Returns the index after the earliest deadline of one child has changed from {@code before} to
   * {@code after}. Either may be {@link Deadline#NEVER}.
   */
  ExpiryIndex moved(byte[] name, long before, long after, Object owner) {
    OrderedMap<byte[]> changed = entries;
    if (before != Deadline.NEVER) {
      changed = changed.without(entry(before, name), owner);
    }
    if (after != Deadline.NEVER) {
      byte[] entry = entry(after, name);
      changed = changed.with(entry, entry, owner);
    }
    return changed.isEmpty() ? EMPTY : new ExpiryIndex(changed);
  }

  private static byte[] entry(long deadline, byte[] name) {
    byte[] entry = new byte[Long.BYTES + name.length];
    long sortable = deadline ^ Long.MIN_VALUE;
    for (int i = 0; i < Long.BYTES; i++) {
      entry[i] = (byte) (sortable >>> 56 - 8 * i);
    }
    System.arraycopy(name, 0, entry, Long.BYTES, name.length);
    return entry;
  }

  private static byte[] name(byte[] entry) {
    return Arrays.copyOfRange(entry, Long.BYTES, entry.length);
  }

  private static long deadline(byte[] entry) {
    long sortable = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      sortable = sortable << 8 | entry[i] & 0xFF;
    }
    return sortable ^ Long.MIN_VALUE;
  }
}
