package io.conclave.keyspace.command;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.base.ShortLists;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import java.util.List;

/** A v3 request on keys, alone or within a transaction. */
public sealed interface KeyOperation {
  /**
   * The field by which a {@link Range} is sorted. Commands store the ordinals of this enum and the
   * next three, which match etcd's numbers.
   */
  enum SortTarget {
    KEY,
    VERSION,
    CREATE,
    MOD,
    VALUE
  }

  /** The sort order of a {@link Range}. Its ordinals are stored in commands. */
  enum Order {
    NONE,
    ASCEND,
    DESCEND
  }

  /** The field that a {@link Compare} tests. Its ordinals are stored in commands. */
  enum Target {
    VERSION,
    CREATE,
    MOD,
    VALUE,
    LEASE
  }

  /** The operator of a {@link Compare}. Its ordinals are stored in commands. */
  enum Relation {
    EQUAL,
    GREATER,
    LESS,
    NOT_EQUAL
  }

  /** Inclusive bounds on a revision; 0 means no bound. */
  record Bounds(long min, long max) {
    public static final Bounds NONE = new Bounds(0, 0);

    boolean allow(long revision) {
      return revision >= min && (max == 0 || revision <= max);
    }
  }

  /**
   * Reads keys with their values.
   *
   * @param limit the maximum number of keys to return; 0 for all
   * @param revision the older revision to read at, or 0 for the newest. See {@code PastReads}
   */
  record Range(
      KeyRange keys,
      long limit,
      Order order,
      SortTarget target,
      boolean keysOnly,
      boolean countOnly,
      Bounds modified,
      Bounds created,
      long revision)
      implements KeyOperation {
    public Range(
        KeyRange keys,
        long limit,
        Order order,
        SortTarget target,
        boolean keysOnly,
        boolean countOnly,
        Bounds modified,
        Bounds created) {
      this(keys, limit, order, target, keysOnly, countOnly, modified, created, 0);
    }

    /** Returns a read of all {@code keys} in key order, without limit or filter. */
    public static Range of(KeyRange keys) {
      return new Range(keys, 0, Order.NONE, SortTarget.KEY, false, false, Bounds.NONE, Bounds.NONE);
    }

    public boolean isFiltered() {
      return !modified.equals(Bounds.NONE) || !created.equals(Bounds.NONE);
    }

    /** Whether the revisions of a key are within the bounds. */
    public boolean matches(Revisions revisions) {
      return modified.allow(revisions.modified()) && created.allow(revisions.created());
    }
  }

  /**
   * Writes a key, regardless of the keys above or below it in the tree.
   *
   * @param lease the id of the lease to attach, or 0 for none
   * @param keepsValue whether to keep the current value; then {@code value} is empty and the key
   *     must exist
   * @param keepsLease whether to keep the current lease; then {@code lease} is 0 and the key must
   *     exist
   * @param previous whether to return the previous key and value
   */
  record Put(
      Bytes key, Bytes value, long lease, boolean keepsValue, boolean keepsLease, boolean previous)
      implements KeyOperation {
    public Put {
      require(!key.isEmpty(), "a key is empty");
    }

    /** Creates a put that attaches no new lease. */
    public Put(Bytes key, Bytes value, boolean keepsValue, boolean keepsLease, boolean previous) {
      this(key, value, 0, keepsValue, keepsLease, previous);
    }
  }

  /**
   * Deletes a range of keys.
   *
   * @param previous whether to return the deleted keys and values
   */
  record DeleteRange(KeyRange keys, boolean previous) implements KeyOperation {}

  /**
   * Atomically executes {@code success} if all comparisons hold, and {@code failure} otherwise. All
   * comparisons are evaluated before anything is changed.
   */
  record Txn(List<Compare> compares, List<KeyOperation> success, List<KeyOperation> failure)
      implements KeyOperation {
    public Txn {
      compares = List.copyOf(compares);
      success = List.copyOf(success);
      failure = List.copyOf(failure);
    }
  }

  /**
   * A condition that must hold for every key in {@code keys}. If there is no such key, its numeric
   * fields count as 0, and every comparison of its value is false.
   *
   * @param number the operand, unless the value is compared
   */
  record Compare(KeyRange keys, Target target, Relation relation, long number, Bytes value) {}

  /** Whether it puts a key with a lease. */
  default boolean attachesLease() {
    return switch (this) {
      case Range range -> false;
      case Put put -> put.lease != 0;
      case DeleteRange delete -> false;
      case Txn txn ->
          ShortLists.any(txn.success, KeyOperation::attachesLease)
              || ShortLists.any(txn.failure, KeyOperation::attachesLease);
    };
  }

  /** Whether it only reads, and so can be served from a tree without a log entry. */
  default boolean isRead() {
    return switch (this) {
      case Range range -> true;
      case Put put -> false;
      case DeleteRange delete -> false;
      case Txn txn ->
          ShortLists.all(txn.success, KeyOperation::isRead)
              && ShortLists.all(txn.failure, KeyOperation::isRead);
    };
  }
}
