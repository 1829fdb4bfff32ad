package io.conclave.collection;

import static io.conclave.collection.OrderedMapLayout.childIndex;
import static io.conclave.collection.OrderedMapLayout.cut;
import static io.conclave.collection.OrderedMapLayout.inserted;
import static io.conclave.collection.OrderedMapLayout.isLeaf;
import static io.conclave.collection.OrderedMapLayout.kids;
import static io.conclave.collection.OrderedMapLayout.owned;
import static io.conclave.collection.OrderedMapLayout.separator;
import static io.conclave.collection.OrderedMapLayout.separators;
import static io.conclave.collection.OrderedMapLayout.spliced;
import static io.conclave.collection.OrderedMapLayout.weights;
import static io.conclave.collection.OrderedMapLayout.width;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * A persistent B+tree of entries that carry their own names, in the order of unsigned name bytes.
 *
 * <p>A leaf is {@code {owner, e1..en}}, exactly as long as needed; an inner node is {@code {owner,
 * k1..kn, s1..s(n-1)}} with subtrees k and separators s: names below k(i) are less than s(i), those
 * of k(i+1) are not. A separator is the shortest name that tells its two sides apart.
 *
 * <p>Every change copies the arrays from the root to one leaf, except those that the same owner
 * made before: these are written in place. An owner is any object that stands for one batch of
 * changes. Versions given to others are those after a batch, and no later batch has the same owner,
 * so what others hold never changes. Versions <em>within</em> a batch are void after the next
 * change.
 *
 * <p>A map with a {@link Weighing} can sum the weights of all entries below a name in logarithmic
 * time. Each of its inner nodes ends with one more element: an {@code int[]} with the weight of
 * each subtree. Versions share these arrays, so they are replaced and never written in place. A
 * change that keeps the weight does not touch them.
 *
 * @param <E> must not be an {@code Object[]}, which marks a subtree
 */
public final class OrderedMap<E> implements Iterable<E> {
  /** Most entries of a leaf, and subtrees of an inner node. */
  static final int WIDTH = 64;

  /** A node with fewer is joined with a neighbour if both together leave room to grow. */
  private static final int JOIN_BELOW = WIDTH / 4;

  private static final int JOINED_MAX = WIDTH * 3 / 4;

  private static final Object[] NO_ENTRIES = {null};

  /** The naming for entries that are their own names. */
  public static final Naming<byte[]> ITSELF =
      new Naming<>() {
        @Override
        public byte[] name(byte[] entry) {
          return entry;
        }

        @Override
        public int compare(byte[] name, byte[] entry) {
          return Arrays.compareUnsigned(name, entry);
        }
      };

  /** Extracts and compares the names of entries. */
  public interface Naming<E> {
    byte[] name(E entry);

    /** As {@code Arrays.compareUnsigned(name, name(entry))}. */
    int compare(byte[] name, E entry);
  }

  /** The naming of a weighted map. The weights of all entries must add up to an {@code int}. */
  public interface Weighing<E> extends Naming<E> {
    /** Returns the weight of an entry, which must never change. */
    int weight(E entry);
  }

  private final Naming<E> naming;
  private final Object[] root;

  private OrderedMap(Naming<E> naming, Object[] root) {
    this.naming = naming;
    this.root = root;
  }

  public static <E> OrderedMap<E> empty(Naming<E> naming) {
    return new OrderedMap<>(naming, NO_ENTRIES);
  }

  /** A map with full leaves; {@code entries} must be in order and without duplicates. */
  public static <E> OrderedMap<E> ofSorted(Naming<E> naming, List<E> entries) {
    if (entries.isEmpty()) {
      return empty(naming);
    }
    OrderedMap<E> empty = empty(naming);
    List<Object[]> level = new ArrayList<>();
    List<byte[]> separators = new ArrayList<>();
    for (int from = 0; from < entries.size(); from += WIDTH) {
      List<E> part = entries.subList(from, Math.min(entries.size(), from + WIDTH));
      Object[] leaf = new Object[part.size() + 1];
      for (int i = 0; i < part.size(); i++) {
        leaf[i + 1] = part.get(i);
      }
      if (from > 0) {
        separators.add(
            separator(naming.name(entries.get(from - 1)), naming.name(entries.get(from))));
      }
      level.add(leaf);
    }
    while (level.size() > 1) {
      List<Object[]> above = new ArrayList<>();
      List<byte[]> separatorsAbove = new ArrayList<>();
      for (int from = 0; from < level.size(); from += WIDTH) {
        int to = Math.min(level.size(), from + WIDTH);
        if (from > 0) {
          separatorsAbove.add(separators.get(from - 1));
        }
        above.add(empty.inner(null, level.subList(from, to), separators.subList(from, to - 1)));
      }
      level = above;
      separators = separatorsAbove;
    }
    return new OrderedMap<>(naming, level.getFirst());
  }

  public boolean isEmpty() {
    return root.length == 1;
  }

  /** The entry of that name, or null. */
  public E findOrNull(byte[] name) {
    Object[] node = root;
    while (!isLeaf(node)) {
      node = (Object[]) node[1 + childIndex(node, name)];
    }
    int at = search(node, name);
    return at > 0 ? entry(node, at) : null;
  }

  /** The entry with the greatest name; the map must not be empty. */
  public E last() {
    return last(root);
  }

  /** Returns the total weight of the entries whose names are less than {@code name}. */
  public int weightBelow(byte[] name) {
    if (!isWeighted()) {
      throw new IllegalStateException("the map has no weights");
    }
    int weight = 0;
    Object[] node = root;
    while (!isLeaf(node)) {
      int child = childIndex(node, name);
      weight += weightOfFirst(child, node);
      node = (Object[]) node[1 + child];
    }
    return weight + weightOfFirst(Math.abs(search(node, name)) - 1, node);
  }

  /** The map with {@code entry} under {@code name}, which must be its own, replacing another. */
  public OrderedMap<E> with(byte[] name, E entry, Object owner) {
    return with(name, entry, isWeighted() ? findOrNull(name) : null, owner);
  }

  /**
   * Like {@link #with(byte[], Object, Object)}, but saves a weighted map one search.
   *
   * @param replacedOrNull the entry that the map has under {@code name}, or null if it has none
   */
  public OrderedMap<E> with(byte[] name, E entry, E replacedOrNull, Object owner) {
    int growth = weightOf(entry) - weightOf(replacedOrNull);
    Object[] changed = put(root, name, entry, growth, owner, true);
    if (width(changed) > WIDTH) {
      Split split = split(changed, owner, endsWith(changed, entry));
      changed = inner(owner, List.of(split.left, split.right), List.of(split.separator));
    }
    return new OrderedMap<>(naming, changed);
  }

  /** The map without the entry of that name. */
  public OrderedMap<E> without(byte[] name, Object owner) {
    int growth = isWeighted() ? -weightOf(findOrNull(name)) : 0;
    Object[] changed = remove(root, name, growth, owner);
    while (!isLeaf(changed) && width(changed) == 1) {
      changed = (Object[]) changed[1];
    }
    return new OrderedMap<>(naming, changed.length == 1 ? NO_ENTRIES : changed);
  }

  /** All entries in order, as of this version. */
  @Override
  public Iterator<E> iterator() {
    return new Walk();
  }

  /** Iterates in order over the entries whose names are not less than {@code from}. */
  public Iterator<E> iteratorFrom(byte[] from) {
    return new Walk(from);
  }

  private Object[] put(
      Object[] node, byte[] name, E entry, int growth, Object owner, boolean rightEdge) {
    if (isLeaf(node)) {
      int at = search(node, name);
      if (at > 0) {
        Object[] own = owned(node, owner);
        own[at] = entry;
        return own;
      }
      return inserted(node, -at, entry, owner);
    }
    int kids = width(node);
    int child = childIndex(node, name);
    boolean childAtEdge = rightEdge && child == kids - 1;
    Object[] before = (Object[]) node[1 + child];
    Object[] changed = put(before, name, entry, growth, owner, childAtEdge);
    if (changed == before && growth == 0) {
      return node;
    }
    if (width(changed) <= WIDTH) {
      return withChild(node, child, changed, growth, owner);
    }
    Split split = split(changed, owner, childAtEdge && endsWith(changed, entry));
    Object[] wider = inserted(node, 2 + child, split.right, owner);
    wider[1 + child] = split.left;
    if (isWeighted()) {
      int right = weightOfAll(split.right);
      int left = weights(node)[child] + growth - right;
      wider[wider.length - 1] = spliced(weights(node), child, 1, left, right);
    }
    return inserted(wider, 1 + kids + 1 + child, split.separator, owner);
  }

  private Object[] remove(Object[] node, byte[] name, int growth, Object owner) {
    if (isLeaf(node)) {
      int at = search(node, name);
      return at > 0 ? cut(node, at, owner) : node;
    }
    int child = childIndex(node, name);
    Object[] before = (Object[]) node[1 + child];
    Object[] changed = remove(before, name, growth, owner);
    if (changed == before && growth == 0) {
      return node;
    }
    if (changed.length == 1) {
      return withoutChild(node, child, Math.max(0, child - 1), owner);
    }
    Object[] own = withChild(node, child, changed, growth, owner);
    return width(changed) < JOIN_BELOW ? joinedWithNeighbour(own, child, owner) : own;
  }

  /** Replaces a subtree by one that weighs {@code growth} more. */
  private static Object[] withChild(
      Object[] node, int child, Object[] changed, int growth, Object owner) {
    Object[] own = owned(node, owner);
    own[1 + child] = changed;
    if (growth != 0) {
      int[] weights = weights(own).clone();
      weights[child] += growth;
      own[own.length - 1] = weights;
    }
    return own;
  }

  private Object[] joinedWithNeighbour(Object[] node, int child, Object owner) {
    int kids = width(node);
    for (int left = child - 1; left <= child; left++) {
      if (left < 0 || left + 1 >= kids) {
        continue;
      }
      Object[] a = (Object[]) node[1 + left];
      Object[] b = (Object[]) node[2 + left];
      if (width(a) + width(b) <= JOINED_MAX) {
        Object[] joined = joined(a, (byte[]) node[1 + kids + left], b, owner);
        Object[] narrower = withoutChild(node, left + 1, left, owner);
        return withChild(narrower, left, joined, isWeighted() ? weights(node)[left + 1] : 0, owner);
      }
    }
    return node;
  }

  private Object[] joined(Object[] a, byte[] separator, Object[] b, Object owner) {
    if (!isLeaf(a)) {
      List<Object[]> kids = new ArrayList<>(kids(a));
      kids.addAll(kids(b));
      List<byte[]> separators = new ArrayList<>(separators(a));
      separators.add(separator);
      separators.addAll(separators(b));
      return inner(owner, kids, separators);
    }
    Object[] joined = Arrays.copyOf(a, a.length + b.length - 1);
    System.arraycopy(b, 1, joined, a.length, b.length - 1);
    joined[0] = owner;
    return joined;
  }

  private Object[] withoutChild(Object[] node, int child, int separator, Object owner) {
    int kids = width(node);
    if (kids == 1) {
      return NO_ENTRIES;
    }
    Object[] fewer = cut(cut(node, 1 + kids + separator, owner), 1 + child, owner);
    if (isWeighted()) {
      fewer[fewer.length - 1] = spliced(weights(node), child, 1);
    }
    return fewer;
  }

  /** Creates an inner node, and weighs its subtrees if the map is weighted. */
  private Object[] inner(Object owner, List<Object[]> kids, List<byte[]> separators) {
    Object[] inner = OrderedMapLayout.inner(owner, kids, separators);
    return isWeighted()
        ? inserted(inner, inner.length, kids.stream().mapToInt(this::weightOfAll).toArray(), owner)
        : inner;
  }

  private boolean isWeighted() {
    return naming instanceof Weighing<E>;
  }

  private int weightOf(E entryOrNull) {
    return entryOrNull != null && naming instanceof Weighing<E> weighing
        ? weighing.weight(entryOrNull)
        : 0;
  }

  private int weightOfAll(Object[] node) {
    return weightOfFirst(width(node), node);
  }

  /** Returns the weight of the first entries of a leaf, or the first subtrees of an inner node. */
  private int weightOfFirst(int count, Object[] node) {
    boolean leaf = isLeaf(node);
    int weight = 0;
    for (int i = 0; i < count; i++) {
      weight += leaf ? weightOf(entry(node, 1 + i)) : weights(node)[i];
    }
    return weight;
  }

  /**
   * Halves a node that is too wide; at the right edge all but the newest stay together, so that
   * names that come in order leave full leaves behind.
   */
  private Split split(Object[] node, Object owner, boolean appended) {
    int width = width(node);
    int keep = appended ? width - 1 : width / 2;
    if (isLeaf(node)) {
      Object[] left = Arrays.copyOf(node, 1 + keep);
      Object[] right = Arrays.copyOfRange(node, keep, 1 + width);
      left[0] = owner;
      right[0] = owner;
      byte[] last = naming.name(entry(left, keep));
      return new Split(left, separator(last, naming.name(entry(right, 1))), right);
    }
    List<Object[]> kids = kids(node);
    List<byte[]> separators = separators(node);
    return new Split(
        inner(owner, kids.subList(0, keep), separators.subList(0, keep - 1)),
        separators.get(keep - 1),
        inner(owner, kids.subList(keep, width), separators.subList(keep, width - 1)));
  }

  /** True if {@code entry} is the very last one below {@code node}. */
  private boolean endsWith(Object[] node, E entry) {
    return last(node) == entry;
  }

  private E last(Object[] node) {
    Object[] at = node;
    while (!isLeaf(at)) {
      at = (Object[]) at[width(at)];
    }
    return entry(at, at.length - 1);
  }

  /** Returns the position of the named entry in a leaf, or the negated insertion position. */
  private int search(Object[] leaf, byte[] name) {
    int low = 1;
    int high = leaf.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = naming.compare(name, entry(leaf, middle));
      if (order == 0) {
        return middle;
      }
      if (order < 0) {
        high = middle - 1;
      } else {
        low = middle + 1;
      }
    }
    return -low;
  }

  @SuppressWarnings("unchecked")
  private E entry(Object[] leaf, int at) {
    return (E) leaf[at];
  }

  /** The two halves of a node that was too wide. */
  private record Split(Object[] left, byte[] separator, Object[] right) {}

  /** An in-order iterator, which keeps the path from the root to the current leaf. */
  private final class Walk implements Iterator<E> {
    private Object[][] inner = new Object[4][];
    private int[] nextKid = new int[4];
    private int height;
    private Object[] leaf;
    private int at;

    private Walk() {
      enter(root);
    }

    private Walk(byte[] from) {
      Object[] node = root;
      while (!isLeaf(node)) {
        int kid = childIndex(node, from);
        push(node, kid + 1);
        node = (Object[]) node[1 + kid];
      }
      leaf = node;
      at = Math.abs(search(leaf, from));
      skipToEntry();
    }

    @Override
    public boolean hasNext() {
      return at < leaf.length;
    }

    @Override
    public E next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      E next = entry(leaf, at++);
      skipToEntry();
      return next;
    }

    private void skipToEntry() {
      while (at == leaf.length && height > 0) {
        Object[] above = inner[height - 1];
        int kid = nextKid[height - 1]++;
        if (kid == width(above)) {
          height--;
          continue;
        }
        enter((Object[]) above[1 + kid]);
      }
    }

    /** Goes to the first entry below {@code top}. */
    private void enter(Object[] top) {
      Object[] node = top;
      while (!isLeaf(node)) {
        push(node, 1);
        node = (Object[]) node[1];
      }
      leaf = node;
      at = 1;
    }

    private void push(Object[] node, int next) {
      if (height == inner.length) {
        inner = Arrays.copyOf(inner, 2 * height);
        nextKid = Arrays.copyOf(nextKid, 2 * height);
      }
      inner[height] = node;
      nextKid[height++] = next;
    }
  }
}
