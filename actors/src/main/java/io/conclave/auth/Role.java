package io.conclave.auth;

import io.conclave.base.Bytes;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A named set of key patterns that may be read or written (spec v2-auth §4).
 *
 * @param grant the {@code grant} field of the request that created the role. It never contains a
 *     pattern, but etcd stores and returns it until the first update
 * @param revoke the {@code revoke} field of that request, kept for the same reason
 */
public record Role(Bytes name, Permissions permissions, Permissions grant, Permissions revoke) {
  /** Name of the role that may do everything. */
  public static final Bytes ROOT = Bytes.utf8("root");

  /** Name of the role that applies to requests without credentials. */
  public static final Bytes GUEST = Bytes.utf8("guest");

  /**
   * A JSON list of names or patterns, in which {@code null} differs from an empty array.
   *
   * @param given false for {@code null}
   */
  public record Names(boolean given, List<Bytes> list) {
    public static final Names NULL = new Names(false, List.of());

    public Names {
      list = List.copyOf(list);
    }

    public static Names of(List<Bytes> list) {
      return new Names(true, list);
    }

    public boolean isEmpty() {
      return list.isEmpty();
    }

    /**
     * Returns a sorted copy without duplicates, which is how etcd stores a list after an update.
     */
    TreeSet<Bytes> sorted() {
      return new TreeSet<>(list);
    }

    long bytes() {
      return list.stream().mapToLong(name -> name.length() + (long) AuthState.OVERHEAD_BYTES).sum();
    }
  }

  /**
   * The key patterns that may be read and written. A pattern that ends in {@code *} matches every
   * key with the preceding prefix.
   *
   * @param given false if the JSON had no such object at all
   */
  public record Permissions(boolean given, Names read, Names write) {
    public static final Permissions ABSENT = new Permissions(false, Names.NULL, Names.NULL);

    private static final Names ALL_KEYS = Names.of(List.of(Bytes.utf8("/*")));
    static final Permissions EVERYTHING = new Permissions(true, ALL_KEYS, ALL_KEYS);

    public boolean isEmpty() {
      return read.isEmpty() && write.isEmpty();
    }

    /** Returns the number of read patterns plus the number of write patterns. */
    public int patterns() {
      return read.list().size() + write.list().size();
    }

    long bytes() {
      return read.bytes() + write.bytes();
    }
  }

  static Role of(Bytes name, Permissions permissions) {
    return new Role(name, permissions, Permissions.ABSENT, Permissions.ABSENT);
  }

  /** Returns the number of read patterns plus the number of write patterns. */
  public int patterns() {
    return permissions.patterns();
  }

  /** Returns the role's read or write patterns as v3 key ranges. */
  public Stream<Scope> scopes(boolean write) {
    return patterns(write).stream().filter(pattern -> !pattern.isEmpty()).map(Scope::of);
  }

  /** Whether the role has a permission that only v3 can grant. */
  boolean hasRange() {
    return Stream.concat(patterns(false).stream(), patterns(true).stream())
        .anyMatch(Scope::isRange);
  }

  /** Whether the role reads or writes with the pattern of {@link Permissions#EVERYTHING}. */
  boolean hasDefaultPattern() {
    return patterns(false).containsAll(Permissions.ALL_KEYS.list())
        || patterns(true).containsAll(Permissions.ALL_KEYS.list());
  }

  private List<Bytes> patterns(boolean write) {
    return (write ? permissions.write() : permissions.read()).list();
  }

  /** Whether one of the patterns allows a request for {@code key}. */
  boolean allows(Bytes key, boolean write, boolean recursive) {
    for (Bytes pattern : patterns(write)) {
      if (matches(pattern, key, recursive)) {
        return true;
      }
    }
    return false;
  }

  /** Matches a key against one pattern. An empty pattern, on which etcd fails, matches nothing. */
  private static boolean matches(Bytes pattern, Bytes key, boolean recursive) {
    int last = pattern.length() - 1;
    if (last < 0) {
      return false;
    }
    if (Scope.isRange(pattern)) {
      Scope requested = recursive ? Scope.below(key) : Scope.only(key);
      return requested.isCoveredBy(List.of(Scope.of(pattern)));
    }
    return pattern.at(last) == '*'
        ? key.startsWith(pattern.view(0, last))
        : !recursive && pattern.equals(key);
  }

  long bytes() {
    return AuthState.OVERHEAD_BYTES + name.length() + permissions.bytes();
  }
}
