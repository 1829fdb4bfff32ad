package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyEvent.Action;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.command.V2Error.Code;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.StoreStats.Counter;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.Node;
import io.conclave.keyspace.tree.TreeEdit;
import java.util.List;
import java.util.Optional;

/**
 * Checks the write commands of v2 and builds their nodes. The checks run in the order of spec
 * v2-keys §5, and refusals are counted as in spec v2-cluster §8.
 */
final class V2Writes {
  private final KeyWrites writes;

  V2Writes(KeyWrites writes) {
    this.writes = writes;
  }

  Outcome set(Command.Set set) {
    KeyPath key = set.key();
    Node before = findOrNull(key);
    if (before == null) {
      V2Error missing = whyMissing(key);
      if (set.refresh() || missing.code() == Code.NOT_A_DIRECTORY) {
        return refused(Counter.SETS_FAIL, missing);
      }
    } else if (key.isRoot()) {
      return refused(Counter.SETS_FAIL, Code.ROOT_READ_ONLY, KeyPath.ROOT.bytes());
    } else if (before.isDirectory()) {
      return refused(Counter.SETS_FAIL, Code.NOT_A_FILE, key.bytes());
    }
    Value value = set.refresh() ? before.content() : set.value();
    Optional<V2Error> overQuota = checkQuotas(key, value, set.dir(), set.ttl());
    if (overQuota.isPresent()) {
      return refused(Counter.SETS_FAIL, overQuota.get());
    }
    Node node = newNode(key, value, set.dir(), set.ttl(), before);
    return writes.changed(Counter.SETS_SUCCESS, Action.SET, key, node, before, set.refresh());
  }

  Outcome createInOrder(Command.CreateInOrder create) {
    KeyPath key = create.parent().child(inOrderName());
    return create(key, create.value(), create.dir(), create.ttl());
  }

  Outcome create(KeyPath key, Bytes value, boolean dir, Ttl ttl) {
    if (key.isRoot()) {
      return refused(Counter.CREATE_FAIL, Code.ROOT_READ_ONLY, KeyPath.ROOT.bytes());
    }
    if (findOrNull(key) != null) {
      return refused(Counter.CREATE_FAIL, Code.KEY_EXISTS, key.bytes());
    }
    V2Error missing = whyMissing(key);
    if (missing.code() == Code.NOT_A_DIRECTORY) {
      writes.count(Counter.SETS_FAIL);
      return refused(Counter.CREATE_FAIL, missing);
    }
    Optional<V2Error> overQuota = checkQuotas(key, value, dir, ttl);
    if (overQuota.isPresent()) {
      return refused(Counter.CREATE_FAIL, overQuota.get());
    }
    Node node = newNode(key, value, dir, ttl, null);
    return writes.changed(Counter.CREATE_SUCCESS, Action.CREATE, key, node, null, false);
  }

  Outcome update(Command.Update update) {
    KeyPath key = update.key();
    if (key.isRoot()) {
      return refused(Counter.UPDATE_SUCCESS, Code.ROOT_READ_ONLY, KeyPath.ROOT.bytes());
    }
    Node before = findOrNull(key);
    if (before == null) {
      return refused(Counter.UPDATE_FAIL, whyMissing(key));
    }
    if (before instanceof Directory directory) {
      return update.value().isEmpty()
          ? writes.updateDirectory(update, directory)
          : refused(Counter.UPDATE_SUCCESS, Code.NOT_A_FILE, key.bytes());
    }
    if (update.dir()) {
      return refused(Counter.UPDATE_FAIL, Code.NOT_A_DIRECTORY, key.bytes());
    }
    Value value = update.refresh() ? before.content() : update.value();
    Optional<V2Error> overQuota = checkQuotas(key, value, false, update.ttl());
    if (overQuota.isPresent()) {
      return refused(Counter.UPDATE_FAIL, overQuota.get());
    }
    Node node = updatedFile(key, value, before, update.ttl());
    return writes.changed(
        Counter.UPDATE_SUCCESS, Action.UPDATE, key, node, before, update.refresh());
  }

  Outcome compareAndSwap(Command.CompareAndSwap swap) {
    KeyPath key = swap.key();
    if (key.isRoot()) {
      return refused(Counter.COMPARE_AND_SWAP_SUCCESS, Code.ROOT_READ_ONLY, KeyPath.ROOT.bytes());
    }
    Node before = findOrNull(key);
    if (before == null) {
      return refused(Counter.COMPARE_AND_SWAP_FAIL, whyMissing(key));
    }
    if (before.isDirectory()) {
      return refused(Counter.COMPARE_AND_SWAP_FAIL, Code.NOT_A_FILE, key.bytes());
    }
    if (swap.dir()) {
      return refused(Counter.COMPARE_AND_SWAP_FAIL, Code.NOT_A_DIRECTORY, key.bytes());
    }
    List<Value> mismatch = Comparison.mismatch(swap.condition(), before, writes.compared());
    if (!mismatch.isEmpty()) {
      return refused(
          Counter.COMPARE_AND_SWAP_FAIL,
          new V2Error(Code.COMPARE_FAILED, mismatch, writes.index()));
    }
    Value value = swap.refresh() ? before.content() : swap.value();
    Optional<V2Error> overQuota = checkQuotas(key, value, false, swap.ttl());
    if (overQuota.isPresent()) {
      return refused(Counter.COMPARE_AND_SWAP_FAIL, overQuota.get());
    }
    Node node = updatedFile(key, value, before, swap.ttl());
    return writes.changed(
        Counter.COMPARE_AND_SWAP_SUCCESS,
        Action.COMPARE_AND_SWAP,
        key,
        node,
        before,
        swap.refresh());
  }

  Outcome delete(Command.Delete delete) {
    KeyPath key = delete.key();
    if (key.isRoot()) {
      return refused(Counter.DELETE_SUCCESS, Code.ROOT_READ_ONLY, KeyPath.ROOT.bytes());
    }
    Node before = findOrNull(key);
    if (before == null) {
      return refused(Counter.DELETE_FAIL, whyMissing(key));
    }
    if (before instanceof Directory directory && !delete.recursive()) {
      if (!delete.dir()) {
        return refused(Counter.DELETE_FAIL, Code.NOT_A_FILE, key.bytes());
      }
      if (directory.hasChildren()) {
        return refused(Counter.DELETE_FAIL, Code.DIRECTORY_NOT_EMPTY, key.bytes());
      }
    }
    return writes.removed(Counter.DELETE_SUCCESS, Action.DELETE, key, before, before.isDirectory());
  }

  Outcome compareAndDelete(Command.CompareAndDelete delete) {
    KeyPath key = delete.key();
    Node before = findOrNull(key);
    if (before == null) {
      return refused(Counter.COMPARE_AND_DELETE_FAIL, whyMissing(key));
    }
    if (before.isDirectory()) {
      Bytes cause = key.isRoot() ? Bytes.EMPTY : key.bytes();
      return refused(Counter.COMPARE_AND_DELETE_SUCCESS, Code.NOT_A_FILE, cause);
    }
    List<Value> mismatch = Comparison.mismatch(delete.condition(), before, writes.compared());
    if (!mismatch.isEmpty()) {
      return refused(
          Counter.COMPARE_AND_DELETE_SUCCESS,
          new V2Error(Code.COMPARE_FAILED, mismatch, writes.index()));
    }
    return writes.removed(
        Counter.COMPARE_AND_DELETE_SUCCESS, Action.COMPARE_AND_DELETE, key, before, false);
  }

  /** This check precedes the building of the node, which would store a large value. */
  private Optional<V2Error> checkQuotas(KeyPath key, Value value, boolean dir, Ttl ttl) {
    return writes
        .checkQuotas(check -> {
          long deadline = Deadline.ofNewNode(ttl, writes.now());
          if (dir) {
            check.addDirectory(key, deadline);
          } else {
            check.addKey(key.bytes(), value, deadline, 0);
          }
        })
        .map(quota -> V2Error.of(quota, writes.index()));
  }

  private Bytes inOrderName() {
    String digits = Long.toUnsignedString(writes.index() + 1);
    return Bytes.utf8("0".repeat(20 - digits.length()) + digits);
  }

  private Node newNode(KeyPath key, Value value, boolean dir, Ttl ttl, Node beforeOrNull) {
    byte[] name = key.name().unsafeArray();
    long deadline = Deadline.ofNewNode(ttl, writes.now());
    return dir
        ? Directory.empty(name, writes.index() + 1, deadline)
        : FileNode.of(
            name,
            writes.kept(value),
            writes.index() + 1,
            writes.index() + 1,
            deadline,
            revisions(beforeOrNull, writes.index() + 1));
  }

  /**
   * Returns the v3 revisions of a file that a v2 command is about to write.
   *
   * @param createdIndex the create revision to use while the cluster does not store revisions yet
   */
  private Revisions revisions(Node beforeOrNull, long createdIndex) {
    return !writes.keepsRevisions()
        ? new Revisions(createdIndex, writes.index() + 1, 1)
        : beforeOrNull instanceof FileNode before
            ? before.revisions().next(writes.index() + 1)
            : Revisions.first(writes.index() + 1);
  }

  private Node updatedFile(KeyPath key, Value value, Node before, Ttl ttl) {
    return FileNode.of(
        key.name().unsafeArray(),
        writes.kept(value),
        before.createdIndex(),
        writes.index() + 1,
        Deadline.ofUpdatedNode(ttl, writes.now()),
        revisions(before, before.createdIndex()));
  }

  private V2Error whyMissing(KeyPath key) {
    return TreeEdit.whyMissing(writes.root(), key, writes.index());
  }

  private Outcome refused(Counter counter, V2Error error) {
    writes.count(counter);
    return new Outcome.Refused(error);
  }

  private Outcome refused(Counter counter, Code code, Bytes cause) {
    return refused(counter, new V2Error(code, cause, writes.index()));
  }

  private Node findOrNull(KeyPath key) {
    return writes.root().descendantOrNull(key.names());
  }
}
