package io.conclave.keyspace.tree;

import static io.conclave.raft.core.Require.require;

import io.conclave.raft.core.Bytes;
import java.util.List;

/** What v3 clients ask of keys, alone or within a transaction. */
public sealed interface KeyOperation {
  /** By what a {@link Range} is sorted; commands hold the numbers, as etcd numbers them. */
  enum SortTarget {
    KEY,
    VERSION,
    CREATE,
    MOD,
    VALUE
  }

  /** As above. */
  enum Order {
    NONE,
    ASCEND,
    DESCEND
  }

  /** What a {@link Compare} looks at, as above. */
  enum Target {
    VERSION,
    CREATE,
    MOD,
    VALUE,
    LEASE
  }

  /** As above. */
  enum Relation {
    EQUAL,
    GREATER,
    LESS,
    NOT_EQUAL
  }

  /** Limits that are 0 are none. */
  record Bounds(long min, long max) {
    public static final Bounds NONE = new Bounds(0, 0);

    boolean allow(long revision) {
      return revision >= min && (max == 0 || revision <= max);
    }
  }

  /**
   * Reads keys with their values.
   *
   * @param limit at most so many; 0 for all
   * @param revision an older one at which it reads; 0 for the newest. See {@link PastReads}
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

    /** All of it in the order of keys. */
    public static Range of(KeyRange keys) {
      return new Range(keys, 0, Order.NONE, SortTarget.KEY, false, false, Bounds.NONE, Bounds.NONE);
    }

    boolean isFiltered() {
      return !modified.equals(Bounds.NONE) || !created.equals(Bounds.NONE);
    }

    /** Whether the revisions of a key are within the bounds. */
    boolean matches(FileNode file) {
      return !isFiltered()
          || modified.allow(file.revisions().modified())
              && created.allow(file.revisions().created());
    }
  }

  /**
   * Writes a key, whatever lies above or below it.
   *
   * @param lease 0 for none
   * @param keepsValue {@code value} is empty, and the key must exist
   * @param keepsLease likewise
   * @param previous tell what was there
   */
  record Put(
      Bytes key, Bytes value, long lease, boolean keepsValue, boolean keepsLease, boolean previous)
      implements KeyOperation {
    public Put {
      require(!key.isEmpty(), "a key without a name");
    }

    /** Without a lease of its own. */
    public Put(Bytes key, Bytes value, boolean keepsValue, boolean keepsLease, boolean previous) {
      this(key, value, 0, keepsValue, keepsLease, previous);
    }
  }

  /**
   * @param previous tell what was there
   */
  record DeleteRange(KeyRange keys, boolean previous) implements KeyOperation {}

  /** One branch or the other, in one step; all is compared before anything is changed. */
  record Txn(List<Compare> compares, List<KeyOperation> success, List<KeyOperation> failure)
      implements KeyOperation {
    public Txn {
      compares = List.copyOf(compares);
      success = List.copyOf(success);
      failure = List.copyOf(failure);
    }
  }

  /**
   * What has to be true of each key that is meant. A key that does not exist has the number 0, and
   * no value that anything could be true of.
   *
   * @param number unless the value is compared
   */
  record Compare(KeyRange keys, Target target, Relation relation, long number, Bytes value) {}

  /** Whether it puts a key with a lease. */
  default boolean givesLease() {
    return switch (this) {
      case Range range -> false;
      case Put put -> put.lease != 0;
      case DeleteRange delete -> false;
      case Txn txn ->
          txn.success.stream().anyMatch(KeyOperation::givesLease)
              || txn.failure.stream().anyMatch(KeyOperation::givesLease);
    };
  }

  /** Whether it is answered from a tree, without an entry in the log. */
  default boolean isRead() {
    return switch (this) {
      case Range range -> true;
      case Put put -> false;
      case DeleteRange delete -> false;
      case Txn txn ->
          txn.success.stream().allMatch(KeyOperation::isRead)
              && txn.failure.stream().allMatch(KeyOperation::isRead);
    };
  }
}
