package io.conclave.keyspace.key;

import io.conclave.base.Bytes;

/**
 * A single v3 key, or a half-open range of keys in byte order.
 *
 * @param key the first key of the range
 * @param end the exclusive end; empty for {@code key} alone, or one NUL byte for no upper bound
 */
public record KeyRange(Bytes key, Bytes end) {
  private static final Bytes NO_END = Bytes.adopt(new byte[1]);

  /** The range of all keys. It starts at a NUL byte, which is the smallest key. */
  public static final KeyRange ALL = from(NO_END);

  public static KeyRange of(Bytes key) {
    return new KeyRange(key, Bytes.EMPTY);
  }

  /** All keys from {@code key} on. */
  public static KeyRange from(Bytes key) {
    return new KeyRange(key, NO_END);
  }

  /** All keys that begin with {@code prefix}, which may be empty. */
  public static KeyRange withPrefix(Bytes prefix) {
    return prefix.isEmpty() ? ALL : new KeyRange(prefix, prefix.prefixEnd());
  }

  public boolean isOneKey() {
    return end.isEmpty();
  }

  public boolean contains(Bytes other) {
    return isOneKey()
        ? key.equals(other)
        : key.compareTo(other) <= 0 && (!hasEnd() || other.compareTo(end) < 0);
  }

  /** Whether every key that {@code other} can contain is in this range. */
  public boolean encloses(KeyRange other) {
    if (!contains(other.key)) {
      return false;
    }
    return other.isOneKey()
        || !isOneKey() && (!hasEnd() || other.hasEnd() && other.end.compareTo(end) <= 0);
  }

  /** False if the range has no upper bound. It is true for a single key. */
  public boolean hasEnd() {
    return !end.equals(NO_END);
  }
}
