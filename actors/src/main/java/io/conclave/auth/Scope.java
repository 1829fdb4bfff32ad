package io.conclave.auth;

import io.conclave.base.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The keys that a permission pattern covers, as a v3 key range: {@code /a/*} is the range from
 * {@code /a/} to {@code /a0}. A range that no v2 pattern can express is also stored among a role's
 * patterns, in a binary form that is never valid text.
 *
 * @param end the exclusive end of the range; empty for {@code key} alone, a single NUL for no end
 */
public record Scope(Bytes key, Bytes end) {
  private static final Bytes NUL = Bytes.adopt(new byte[1]);
  private static final Bytes STAR = Bytes.utf8("*");

  /** First byte of a binary range pattern. It never occurs in UTF-8. */
  private static final byte RANGE = (byte) 0xFF;

  /** Returns whether {@code pattern} is a binary range, which v2 cannot express. */
  public static boolean isRange(Bytes pattern) {
    return !pattern.isEmpty() && pattern.at(0) == RANGE;
  }

  /** Returns the keys that {@code pattern} covers. The pattern must not be empty. */
  public static Scope of(Bytes pattern) {
    if (isRange(pattern)) {
      int keyAt = 1 + Integer.BYTES;
      int endAt = keyAt + pattern.asBuffer().getInt(1);
      return new Scope(pattern.slice(keyAt, endAt), pattern.slice(endAt, pattern.length()));
    }
    if (!endsWithStar(pattern)) {
      return new Scope(pattern, Bytes.EMPTY);
    }
    Bytes prefix = pattern.slice(0, pattern.length() - 1);
    return new Scope(prefix.isEmpty() ? NUL : prefix, prefix.prefixEnd());
  }

  /** Returns the range of all keys with the prefix {@code key}, including that key. */
  static Scope below(Bytes key) {
    return new Scope(key, key.prefixEnd());
  }

  /** Returns the range that contains only {@code key}. */
  static Scope only(Bytes key) {
    return new Scope(key, key.concat(NUL));
  }

  /** Returns the equivalent pattern, in the form in which roles store it. */
  public Bytes pattern() {
    if (!isRange(key)) {
      if (end.isEmpty() && !endsWithStar(key)) {
        return key;
      }
      Bytes prefix = key.equals(NUL) ? Bytes.EMPTY : key;
      if (end.equals(prefix.prefixEnd())) {
        return prefix.concat(STAR);
      }
    }
    ByteBuffer range = ByteBuffer.allocate(1 + Integer.BYTES + key.length() + end.length());
    range.put(RANGE).putInt(key.length()).put(key.asBuffer()).put(end.asBuffer());
    return Bytes.adopt(range.array());
  }

  private static boolean endsWithStar(Bytes text) {
    return !text.isEmpty() && text.at(text.length() - 1) == '*';
  }

  private boolean hasEnd() {
    return !end.equals(NUL);
  }

  /**
   * Returns whether the union of {@code allowed} covers this whole range. Adjacent ranges combine,
   * as in etcd 3.4.
   */
  boolean isCoveredBy(List<Scope> allowed) {
    return cover(
        allowed,
        key,
        from -> hasEnd() && from.compareTo(end) >= 0 ? Optional.empty() : Optional.of(from));
  }

  /**
   * Returns whether the union of {@code allowed} covers a set of keys. It skips to the end of each
   * range, so the work does not depend on the number of keys.
   *
   * @param first the lowest key of the set
   * @param firstFrom returns the lowest key of the set that is not below a given key
   */
  static boolean cover(
      List<Scope> allowed, Bytes first, Function<Bytes, Optional<Bytes>> firstFrom) {
    List<Scope> inOrder = new ArrayList<>(allowed);
    inOrder.sort(Comparator.comparing(Scope::key));
    Bytes next = first; // all keys of the set before this one are covered
    for (Scope each : inOrder) {
      if (each.key.compareTo(next) > 0) {
        return false;
      }
      if (!each.hasEnd()) {
        return true;
      }
      Bytes behind = each.end.isEmpty() ? only(each.key).end : each.end;
      Optional<Bytes> uncovered = firstFrom.apply(behind.compareTo(next) > 0 ? behind : next);
      if (uncovered.isEmpty()) {
        return true;
      }
      next = uncovered.get();
    }
    return false;
  }
}
