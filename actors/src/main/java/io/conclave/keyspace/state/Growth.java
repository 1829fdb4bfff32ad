package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.GrowthMargin;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.Node;
import io.conclave.keyspace.tree.TreeEdit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Estimates how many bytes a command would add to the tree, for the limits on its size. The result
 * is an upper bound, except for a few bytes by which a node's indexes may grow. The write is tried
 * on a scratch version of the immutable tree. Whether the command would be refused is ignored,
 * because that may change before it is applied.
 */
final class Growth {
  /** A placeholder with the length of an in-order key's name. */
  private static final Bytes IN_ORDER_NAME = Bytes.utf8("0".repeat(20));

  private final KeySpace before;
  private final Directory root;
  private final ToLongFunction<Directory> size;
  private final boolean countsLeases;

  /**
   * @param size measures the root of a tree
   */
  Growth(KeySpace before, ToLongFunction<Directory> size) {
    this(before, before.root(), size, true);
  }

  private Growth(
      KeySpace before, Directory root, ToLongFunction<Directory> size, boolean countsLeases) {
    this.countsLeases = countsLeases;
    this.size = size;
    this.before = before;
    this.root = root;
  }

  /** Estimates only the growth that counts against a quota. */
  static Growth ofPrefix(KeySpace before, PrefixQuota quota) {
    return new Growth(before, before.root(), root -> QuotaCheck.usedBytes(root, quota), false);
  }

  /** Returns the growth in bytes, never negative. It is 0 for commands that can't grow any tree. */
  long of(Command command) {
    return switch (command) {
      case Command.Set(KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh) ->
          ofNode(key, value, dir, ttl, refresh);
      case Command.Create(KeyPath key, Bytes value, boolean dir, Ttl ttl) ->
          ofNode(key, value, dir, ttl, false);
      case Command.CreateInOrder(KeyPath parent, Bytes value, boolean dir, Ttl ttl) ->
          ofNode(parent.child(IN_ORDER_NAME), value, dir, ttl, false);
      case Command.Update(KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh) ->
          ofNode(key, value, dir, ttl, refresh);
      case Command.CompareAndSwap swap ->
          ofNode(swap.key(), swap.value(), swap.dir(), swap.ttl(), swap.refresh());
      case Command.WithCaller withCaller -> of(withCaller.command());
      case Command.Operate(KeyOperation.Txn txn) -> Math.max(ofSuccess(txn), of(txn.failure()));
      case Command.Operate(KeyOperation operation) -> of(operation);
      case Command.Grant grant -> countsLeases ? HeapBytes.LEASE_BYTES : 0;
      case Command.Revoke revoke -> 0;
      case Command.RevokeUnused revoke -> 0;
      case Command.KeepAlive renewal -> 0;
      case Command.Delete delete -> 0;
      case Command.CompareAndDelete delete -> 0;
      case Command.Compact compact -> 0;
      case Command.OfAgreement step -> 0;
      case Command.DiscardHistory discard -> 0;
      case Command.SkipIndexes skip -> 0;
      case Command.AutoCompact compact -> 0;
      case Command.Sync() -> 0;
      case Command.RaiseVersion raise -> 0;
      case Command.SetTokenSecret secret -> 0;
      case Command.ExpireLeases expiry -> 0;
      case Command.Publish publish -> 0;
      case Command.SetClusterVersion version -> 0;
      case Command.ChangeAuth change -> 0;
      case Command.SetQuota quota -> 0;
    };
  }

  private long of(KeyOperation operation) {
    return switch (operation) {
      case KeyOperation.Put put -> ofPut(put);
      case KeyOperation.Txn txn -> Math.max(of(txn.success()), of(txn.failure()));
      case KeyOperation.Range range -> 0;
      case KeyOperation.DeleteRange delete -> 0;
    };
  }

  private long of(List<KeyOperation> operations) {
    return operations.stream().mapToLong(this::of).sum();
  }

  /**
   * Subtracts what an outermost transaction frees in keys whose mod revisions it compares. Of
   * several such transactions only one succeeds, so they cannot all count on the same room. Nested
   * ones could, because they all compare the state before their parent.
   */
  private long ofSuccess(KeyOperation.Txn txn) {
    long gross = of(txn.success());
    if (gross == 0 || txn.success().size() < 2) {
      return gross;
    }
    Set<Bytes> guarded = guardedKeys(txn);
    TreeEdit freed = new TreeEdit(root);
    List<KeyOperation> others = new ArrayList<>();
    for (KeyOperation operation : txn.success()) {
      if (operation instanceof KeyOperation.DeleteRange delete
          && delete.keys().isOneKey()
          && guarded.remove(delete.keys().key())) {
        freed.removeKey(delete.keys().key());
      } else if (operation instanceof KeyOperation.Put put
          && ofPut(put) == 0
          && guarded.remove(put.key())) {
        write(put, freed);
      } else {
        others.add(operation);
      }
    }
    long room = size.applyAsLong(root) - size.applyAsLong(freed.root());
    return Math.max(0, new Growth(before, freed.root(), size, countsLeases).of(others) - room);
  }

  /** Returns the existing keys that must be unchanged for the transaction to succeed. */
  private Set<Bytes> guardedKeys(KeyOperation.Txn txn) {
    Set<Bytes> keys = new HashSet<>();
    for (KeyOperation.Compare compare : txn.compares()) {
      FileNode file = compare.keys().isOneKey() ? root.keyOrNull(compare.keys().key()) : null;
      if (file != null
          && compare.target() == KeyOperation.Target.MOD
          && compare.relation() == KeyOperation.Relation.EQUAL
          && compare.number() == file.revisions().modified()) {
        keys.add(compare.keys().key());
      }
    }
    return keys;
  }

  /** Returns the margin of a command of v3 whose puts all replace keys of this tree. */
  static Optional<GrowthMargin> marginOf(Command command, Directory root) {
    return switch (command) {
      case Command.WithCaller withCaller -> marginOf(withCaller.command(), root);
      case Command.Operate(KeyOperation operation)
          when putKeys(operation).allMatch(key -> root.keyOrNull(key) != null) ->
          Optional.of(GrowthMargin.of(putKeys(operation)));
      default -> Optional.empty();
    };
  }

  private static Stream<Bytes> putKeys(KeyOperation operation) {
    return switch (operation) {
      case KeyOperation.Put put -> Stream.of(put.key());
      case KeyOperation.Txn txn ->
          Stream.concat(txn.success().stream(), txn.failure().stream()).flatMap(Growth::putKeys);
      case KeyOperation.Range range -> Stream.empty();
      case KeyOperation.DeleteRange delete -> Stream.empty();
    };
  }

  private long ofPut(KeyOperation.Put put) {
    TreeEdit tree = new TreeEdit(root);
    write(put, tree);
    return added(tree)
        + (put.lease() == 0 || !countsLeases ? 0 : HeapBytes.ofLeasedKey(put.key().length()));
  }

  private void write(KeyOperation.Put put, TreeEdit tree) {
    Bytes key = put.key();
    FileNode replaced = root.keyOrNull(key);
    Value value = put.keepsValue() && replaced != null ? replaced.content() : put.value();
    tree.putKey(key, file(FlatKey.name(key), value, Deadline.NEVER, put.lease(), replaced), 0);
  }

  private long ofNode(KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh) {
    TreeEdit tree = new TreeEdit(root);
    Node replaced = tree.findOrNull(key);
    long deadline =
        ttl instanceof Ttl.Seconds && replaced != null && replaced.expires()
            ? replaced.deadline()
            : Deadline.ofUpdatedNode(ttl, before.stamp());
    if (replaced instanceof Directory directory) {
      tree.put(key, directory.withDeadline(deadline), 0);
    } else {
      byte[] name = key.name().unsafeArray();
      Value kept = refresh && replaced != null ? replaced.content() : value;
      FileNode file = file(name, kept, deadline, 0, (FileNode) replaced);
      tree.put(key, dir ? Directory.empty(name, 0, deadline) : file, 0);
    }
    return added(tree);
  }

  /**
   * Builds the file with the indexes of the one that it replaces, so that a refresh adds nothing.
   */
  private FileNode file(
      byte[] name, Value value, long deadline, long lease, FileNode replacedOrNull) {
    long created = replacedOrNull == null ? before.index() + 1 : replacedOrNull.createdIndex();
    long modified = replacedOrNull == null ? created : replacedOrNull.modifiedIndex();
    Revisions revisions =
        replacedOrNull == null ? Revisions.first(created) : replacedOrNull.revisions();
    return FileNode.of(name, value, created, modified, deadline, revisions, lease);
  }

  private long added(TreeEdit tree) {
    return Math.max(0, size.applyAsLong(tree.root()) - size.applyAsLong(root));
  }
}
