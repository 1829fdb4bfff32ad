package io.conclave.auth;

import io.conclave.base.Bytes;
import io.conclave.collection.OrderedMap;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map of users or roles, in the order of their names. A changed map shares most of its
 * memory with the original, so a change takes logarithmic time. The map keeps the total size of its
 * values, which is checked before each change.
 */
public final class NameMap<V> extends AbstractMap<Bytes, V> {
  private final OrderedMap<Entry<Bytes, V>> entries;
  private final ToLongFunction<V> bytesOf;
  private final int size;
  private final long bytes;

  private NameMap(
      OrderedMap<Entry<Bytes, V>> entries, ToLongFunction<V> bytesOf, int size, long bytes) {
    this.entries = entries;
    this.bytesOf = bytesOf;
    this.size = size;
    this.bytes = bytes;
  }

  static <V> NameMap<V> empty(ToLongFunction<V> bytesOf) {
    return new NameMap<>(OrderedMap.empty(new ByKey<V>()), bytesOf, 0, 0);
  }

  /** Adds a value, or replaces that of the same name. */
  NameMap<V> with(Bytes name, V value) {
    V replaced = get(name);
    return new NameMap<>(
        entries.with(name.unsafeArray(), Map.entry(name, value), new Object()),
        bytesOf,
        replaced == null ? size + 1 : size,
        bytes
            + bytesOf.applyAsLong(value)
            - (replaced == null ? 0 : bytesOf.applyAsLong(replaced)));
  }

  NameMap<V> without(Bytes name) {
    V removed = get(name);
    return removed == null
        ? this
        : new NameMap<>(
            entries.without(name.unsafeArray(), new Object()),
            bytesOf,
            size - 1,
            bytes - bytesOf.applyAsLong(removed));
  }

  /** Returns the total size of the values. */
  long bytes() {
    return bytes;
  }

  @Override
  public @Nullable V get(Object key) {
    Entry<Bytes, V> found =
        key instanceof Bytes name ? entries.findOrNull(name.unsafeArray()) : null;
    return found == null ? null : found.getValue();
  }

  @Override
  public boolean containsKey(Object key) {
    return get(key) != null;
  }

  @Override
  public Set<Entry<Bytes, V>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Entry<Bytes, V>> iterator() {
        return entries.iterator();
      }

      @Override
      public int size() {
        return size;
      }
    };
  }

  private static final class ByKey<V> implements OrderedMap.Naming<Entry<Bytes, V>> {
    @Override
    public byte[] name(Entry<Bytes, V> entry) {
      return entry.getKey().unsafeArray();
    }

    @Override
    public int compare(byte[] name, Entry<Bytes, V> entry) {
      return Arrays.compareUnsigned(name, name(entry));
    }
  }
}
