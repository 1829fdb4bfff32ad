package io.conclave.ctl.archive.format;

import io.conclave.base.Bytes;
import java.util.function.Predicate;

/**
 * Selects the changes from revision {@code first} to revision {@code last}, inclusive.
 *
 * @param newestFirst reverses the order, also that of the changes within a revision
 * @param values whether to read the values, which takes most of the time
 * @param attributes whether to include the entries without a key, and {@code complete_from}
 */
public record Query(
    long first,
    long last,
    Predicate<Bytes> keys,
    boolean newestFirst,
    boolean values,
    boolean attributes) {
  /** Selects only changes of keys. */
  public Query(long first, long last, Predicate<Bytes> keys, boolean newestFirst, boolean values) {
    this(first, last, keys, newestFirst, values, false);
  }

  public Query withAttributes() {
    return new Query(first, last, keys, newestFirst, values, true);
  }

  /** Selects all keys with their values, oldest first. */
  public static Query all(long first, long last) {
    return new Query(first, last, key -> true, false, true);
  }

  public Query within(long lowest, long highest) {
    return new Query(
        Math.max(first, lowest), Math.min(last, highest), keys, newestFirst, values, attributes);
  }

  public boolean overlaps(long lowest, long highest) {
    return Math.max(first, lowest) <= Math.min(last, highest);
  }
}
