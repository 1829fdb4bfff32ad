package io.conclave.keyspace.state;

import static io.conclave.base.Require.require;

import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyEvent.Action;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.command.V2Error.Code;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.StoreStats.Counter;
import io.conclave.keyspace.tree.BulkDelete;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.Leases;
import io.conclave.keyspace.tree.Node;
import io.conclave.keyspace.tree.TreeEdit;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies the writes of one {@link KeySpaceBatch} to keys and leases, and updates the store index,
 * both histories and the statistics. v2 commands are checked in the order of spec v2-keys §5, and
 * their refusals are counted as in spec v2-cluster §8.
 */
final class KeyWrites {
  private final TreeEdit tree;
  private final Object leasesOwner = new Object();

  /** The write counters, indexed by the ordinal of {@link StoreStats.Counter}. */
  private final long[] counts;

  private Leases leases;
  private EventHistory history;
  private ChangeHistory changes;
  private long index;

  /** The stamp of the command that is being applied. */
  private Stamp now;

  private boolean keepsRevisions;
  private boolean keepsChanges;
  private boolean syncEndsLeases;

  private List<LiveEvent> events = List.of();

  /** The v3 changes made so far at {@link #revision}, which are not in the history yet. */
  private List<RevisionChanges.Part> changed = new ArrayList<>();

  private long revision;

  /** The last of the indexes that the changes at {@link #revision} took. */
  private long revisionEnd;

  private int version;
  private boolean omitsEvents;

  KeyWrites(KeySpace before) {
    this.tree = new TreeEdit(before.root());
    this.counts = before.stats().counts();
    this.leases = before.leases();
    this.history = before.history();
    this.changes = before.changes();
    this.keepsChanges = before.commandVersion() >= KeySpaceBatch.LEASE_VERSION;
    this.index = before.index();
    this.revision = before.revision();
    this.revisionEnd = index;
    this.now = before.stamp();
    this.version = before.commandVersion();
  }

  /**
   * Prepares for applying the next entry.
   *
   * @param version the cluster's command version, which decides what is recorded, because that must
   *     be the same on all members
   */
  void begin(Stamp stampOfEntry, int version) {
    now = stampOfEntry;
    if (version != this.version) {
      // Continue with the revision that a batch would have if it began with this entry.
      flushChanges();
      revision = changes.revisionAt(index);
      revisionEnd = index;
    }
    this.version = version;
    omitsEvents = false;
    keepsRevisions = version >= KeySpaceBatch.OPERATE_VERSION;
    syncEndsLeases = version < KeySpaceBatch.LEASE_CLOCK_VERSION;
    if (!keepsChanges) {
      changes = ChangeHistory.notKept(history, tree.root());
      keepsChanges = version >= KeySpaceBatch.LEASE_VERSION;
    }
    events = List.of();
  }

  long index() {
    return index;
  }

  /** See {@link KeySpace#revision}. */
  long revision() {
    return version >= KeySpaceBatch.REVISION_VERSION && index == revisionEnd ? revision : index;
  }

  /** See {@link TreeEdit#frozenRoot}. */
  Directory frozenRoot() {
    return tree.frozenRoot();
  }

  /** See {@link KeySpaceBatch.Applied#omitsEvents}. */
  boolean omitsEvents() {
    return omitsEvents;
  }

  Directory root() {
    return tree.root();
  }

  Leases leases() {
    return leases;
  }

  /** Returns the v2 events that the current command has produced since {@link #begin}. */
  List<LiveEvent> events() {
    return events;
  }

  KeySpace seal(Stamp stamp, ClusterState cluster, AuthState auth) {
    flushChanges();
    ChangeHistory known =
        keepsChanges
            ? changes.releasedAt(stamp.clusterTime())
            : ChangeHistory.notKept(history, tree.root());
    return new KeySpace(
        index, stamp, tree.root(), leases, history, known, StoreStats.of(counts), cluster, auth);
  }

  /**
   * Records a v3 change. The changes of one revision are grouped, even if they take many indexes.
   */
  private void change(long at, RevisionChanges.Part part) {
    if (keepsChanges) {
      if (at != revision) {
        flushChanges();
        revision = at;
      }
      changed.add(part);
      revisionEnd = index;
    }
  }

  private void change(long at, Bytes key, FileNode afterOrNull, FileNode beforeOrNull) {
    change(at, new RevisionChanges.Changed(key, afterOrNull, beforeOrNull));
  }

  private void flushChanges() {
    if (!changed.isEmpty()) {
      changes = changes.append(new RevisionChanges(revision, changed));
      changed = new ArrayList<>();
    }
  }

  Outcome compact(long to) {
    if (to > revision()) {
      return Outcome.Rejected.FUTURE_REVISION;
    }
    if (to <= changes.compacted()) {
      return Outcome.Rejected.COMPACTED;
    }
    flushChanges();
    changes = changes.compact(to, version >= KeySpaceBatch.REVISION_VERSION);
    return new Outcome.Done(revision());
  }

  Outcome set(Command.Set set) {
    KeyPath key = set.key();
    Node before = tree.findOrNull(key);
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
    Bytes value = set.refresh() ? before.value() : set.value();
    Node node = newNode(key, value, set.dir(), set.ttl(), before);
    return changed(Counter.SETS_SUCCESS, Action.SET, key, node, before, set.refresh());
  }

  Outcome createInOrder(Command.CreateInOrder create) {
    KeyPath key = create.parent().child(inOrderName());
    return create(key, create.value(), create.dir(), create.ttl());
  }

  Outcome create(KeyPath key, Bytes value, boolean dir, Ttl ttl) {
    if (key.isRoot()) {
      return refused(Counter.CREATE_FAIL, Code.ROOT_READ_ONLY, KeyPath.ROOT.bytes());
    }
    if (tree.findOrNull(key) != null) {
      return refused(Counter.CREATE_FAIL, Code.KEY_EXISTS, key.bytes());
    }
    V2Error missing = whyMissing(key);
    if (missing.code() == Code.NOT_A_DIRECTORY) {
      count(Counter.SETS_FAIL);
      return refused(Counter.CREATE_FAIL, missing);
    }
    Node node = newNode(key, value, dir, ttl, null);
    return changed(Counter.CREATE_SUCCESS, Action.CREATE, key, node, null, false);
  }

  Outcome update(Command.Update update) {
    KeyPath key = update.key();
    if (key.isRoot()) {
      return refused(Counter.UPDATE_SUCCESS, Code.ROOT_READ_ONLY, KeyPath.ROOT.bytes());
    }
    Node before = tree.findOrNull(key);
    if (before == null) {
      return refused(Counter.UPDATE_FAIL, whyMissing(key));
    }
    if (before instanceof Directory directory) {
      return update.value().isEmpty()
          ? updateDirectory(update, directory)
          : refused(Counter.UPDATE_SUCCESS, Code.NOT_A_FILE, key.bytes());
    }
    if (update.dir()) {
      return refused(Counter.UPDATE_FAIL, Code.NOT_A_DIRECTORY, key.bytes());
    }
    Bytes value = update.refresh() ? before.value() : update.value();
    Node node = updatedFile(key, value, before, update.ttl());
    return changed(Counter.UPDATE_SUCCESS, Action.UPDATE, key, node, before, update.refresh());
  }

  /** Changes only the TTL. The response shows the new index, but later reads show the old one. */
  private Outcome updateDirectory(Command.Update update, Directory before) {
    Directory after = before.withDeadline(Deadline.ofUpdatedNode(update.ttl(), now));
    KeyPath key = update.key();
    NodeView shown = after.view(key, now, leases).modifiedAt(index + 1);
    NodeView shownBefore = before.view(key, now, leases);
    count(Counter.UPDATE_SUCCESS);
    index++;
    tree.put(key, after, index);
    return recordEvent(
        new KeyEvent(Action.UPDATE, shown, shownBefore, index, update.refresh(), false), null);
  }

  Outcome compareAndSwap(Command.CompareAndSwap swap) {
    KeyPath key = swap.key();
    if (key.isRoot()) {
      return refused(Counter.COMPARE_AND_SWAP_SUCCESS, Code.ROOT_READ_ONLY, KeyPath.ROOT.bytes());
    }
    Node before = tree.findOrNull(key);
    if (before == null) {
      return refused(Counter.COMPARE_AND_SWAP_FAIL, whyMissing(key));
    }
    if (before.isDirectory()) {
      return refused(Counter.COMPARE_AND_SWAP_FAIL, Code.NOT_A_FILE, key.bytes());
    }
    if (swap.dir()) {
      return refused(Counter.COMPARE_AND_SWAP_FAIL, Code.NOT_A_DIRECTORY, key.bytes());
    }
    List<Bytes> mismatch = Comparison.mismatch(swap.condition(), before);
    if (!mismatch.isEmpty()) {
      return refused(
          Counter.COMPARE_AND_SWAP_FAIL, new V2Error(Code.COMPARE_FAILED, mismatch, index));
    }
    Bytes value = swap.refresh() ? before.value() : swap.value();
    Node node = updatedFile(key, value, before, swap.ttl());
    return changed(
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
    Node before = tree.findOrNull(key);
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
    return removed(Counter.DELETE_SUCCESS, Action.DELETE, key, before, before.isDirectory());
  }

  Outcome compareAndDelete(Command.CompareAndDelete delete) {
    KeyPath key = delete.key();
    Node before = tree.findOrNull(key);
    if (before == null) {
      return refused(Counter.COMPARE_AND_DELETE_FAIL, whyMissing(key));
    }
    if (before.isDirectory()) {
      Bytes cause = key.isRoot() ? Bytes.EMPTY : key.bytes();
      return refused(Counter.COMPARE_AND_DELETE_SUCCESS, Code.NOT_A_FILE, cause);
    }
    List<Bytes> mismatch = Comparison.mismatch(delete.condition(), before);
    if (!mismatch.isEmpty()) {
      return refused(
          Counter.COMPARE_AND_DELETE_SUCCESS, new V2Error(Code.COMPARE_FAILED, mismatch, index));
    }
    return removed(
        Counter.COMPARE_AND_DELETE_SUCCESS, Action.COMPARE_AND_DELETE, key, before, false);
  }

  /**
   * Removes the nodes whose deadlines have passed, for a {@link Command.Sync}.
   *
   * @param asFirstRelease whether to use the first release's order, and like it no byte limit
   */
  Outcome expireDue(boolean asFirstRelease) {
    long bytesMax = asFirstRelease ? Long.MAX_VALUE : KeySpace.EXPIRE_BYTES_MAX;
    long bytes = 0;
    for (int i = 0; i < KeySpace.EXPIRE_MAX && bytes < bytesMax; i++) {
      KeyPath key = tree.root().firstDueOrNull(now.clusterTime(), asFirstRelease);
      if (key == null) {
        break;
      }
      Node due = tree.findOrNull(key);
      require(due != null, "a deadline without a node");
      bytes += key.length();
      if (due instanceof Directory && due.deadline() > now.clusterTime()) {
        removeKey(key.bytes(), Counter.EXPIRE_COUNT, Action.EXPIRE, index + 1);
      } else {
        removed(Counter.EXPIRE_COUNT, Action.EXPIRE, key, due, false);
      }
    }
    if (syncEndsLeases) {
      endDueLeases(now.clusterTime());
    }
    return new Outcome.Done(index);
  }

  Outcome expireLeases(LeaseClock clock) {
    leases = leases.with(clock);
    endDueLeases(clock.confirmedAt());
    return new Outcome.Done(index);
  }

  /** A lease that was paused or extended is only rescheduled when its old deadline comes. */
  private void endDueLeases(long until) {
    long most = index + KeySpace.EXPIRE_MAX;
    for (int i = 0; i < KeySpace.EXPIRE_MAX && index < most; i++) {
      Lease due = leases.firstDueOrNull(until);
      if (due == null) {
        break;
      }
      if (leases.clock().deadline(due) <= until) {
        end(due);
      } else {
        leases = leases.with(leases.clock().rescheduled(due), leasesOwner);
      }
    }
  }

  Outcome grant(Command.Grant grant) {
    if (leases.findOrNull(grant.lease()) != null) {
      return Outcome.Rejected.LEASE_EXISTS;
    }
    Lease lease =
        Lease.of(grant.lease(), grant.seconds()).renewed(now.clusterTime(), leases.clock());
    leases = leases.with(lease, leasesOwner);
    return new Outcome.Done(revision());
  }

  Outcome revoke(long id) {
    Lease lease = leases.findOrNull(id);
    if (lease == null) {
      return Outcome.Rejected.LEASE_NOT_FOUND;
    }
    end(lease);
    return new Outcome.Done(revision());
  }

  private void end(Lease lease) {
    long at = index + 1;
    if (lease.isLarge() && version >= KeySpaceBatch.UNLIMITED_VERSION) {
      removeInBulk(BulkDelete.ofLease(tree.root(), lease.id()), at);
    } else {
      for (Bytes key : lease.keys()) {
        remove(key, at);
      }
    }
    leases = leases.without(leases.findOrNull(lease.id()), leasesOwner);
  }

  Outcome renew(List<Long> ids) {
    List<Long> seconds = new ArrayList<>(ids.size());
    for (long id : ids) {
      Lease lease = leases.findOrNull(id);
      if (lease != null) {
        leases = leases.with(lease.renewed(now.clusterTime(), leases.clock()), leasesOwner);
      }
      seconds.add(lease == null ? 0 : lease.seconds());
    }
    return new Outcome.Renewed(seconds, revision());
  }

  /**
   * Executes a v3 put. If v2 can see the key, it gets a set event.
   *
   * @param lease the id of the lease to attach, or 0 for none
   * @param txnRevision the revision of the transaction
   */
  void put(Bytes key, Bytes value, long lease, long txnRevision) {
    Node at = tree.root().descendantOrNull(FlatKey.names(key));
    FileNode before = at == null ? null : at.fileOrNull();
    count(Counter.SETS_SUCCESS);
    index++;
    FileNode file =
        FileNode.of(
            FlatKey.name(key),
            value,
            before == null ? index : before.createdIndex(),
            index,
            Deadline.NEVER,
            before == null ? Revisions.first(txnRevision) : before.revisions().next(txnRevision),
            lease);
    detach(key, before);
    if (lease != 0) {
      leases = leases.withKey(key, lease, leasesOwner);
    }
    tree.putKey(key, file, index);
    change(txnRevision, key, file, before);
    KeyPath path = at instanceof Directory ? null : FlatKey.pathOrNull(key);
    if (path == null) {
      history = history.append(null);
    } else {
      recordWriteEvent(Action.SET, path, file, before, false);
    }
  }

  /** Executes a v3 delete of one key, which must exist, at revision {@code at}. */
  void remove(Bytes key, long at) {
    removeKey(key, Counter.DELETE_SUCCESS, Action.DELETE, at);
  }

  /** Deletes a range that is not empty in a single change, and returns the number of its keys. */
  long removeInBulk(KeyRange keys, long at) {
    BulkDelete.Split split = BulkDelete.ofRange(tree.root(), keys);
    leases = leases.withoutKeys(split.deleted(), leasesOwner);
    removeInBulk(split, at);
    return split.deleted().keys();
  }

  /** There is no v2 event for each key, so v2 watches have to start again with a read. */
  private void removeInBulk(BulkDelete.Split split, long at) {
    count(Counter.DELETE_SUCCESS);
    index++;
    tree.replaceRoot(split.kept());
    change(at, new RevisionChanges.Removed(split.deleted()));
    Directory bare = (Directory) split.deleted().childOrNull(FlatKey.BARE);
    if (bare != null && bare.keys() == split.deleted().keys()) {
      history = history.append(null); // v2 sees no key without a leading slash
    } else {
      history = EventHistory.startingAfter(index, history.limits());
      omitsEvents = true;
    }
  }

  private void removeKey(Bytes key, Counter counter, Action action, long at) {
    Node before = tree.root().descendantOrNull(FlatKey.names(key));
    count(counter);
    index++;
    detach(key, before.fileOrNull());
    tree.removeKey(key);
    change(at, key, null, before.fileOrNull());
    KeyPath path = before instanceof Directory ? null : FlatKey.pathOrNull(key);
    if (path == null) {
      history = history.append(null);
    } else {
      recordRemoveEvent(action, path, before, false);
    }
  }

  /** Detaches a replaced or removed node, and all keys below it, from their leases. */
  private void detach(Bytes key, Node beforeOrNull) {
    if (beforeOrNull != null && beforeOrNull.hasLease()) {
      leases = leases.withoutKeys(key, beforeOrNull, leasesOwner);
    }
  }

  private Bytes inOrderName() {
    String digits = Long.toUnsignedString(index + 1);
    return Bytes.utf8("0".repeat(20 - digits.length()) + digits);
  }

  private Node newNode(KeyPath key, Bytes value, boolean dir, Ttl ttl, Node beforeOrNull) {
    byte[] name = key.name().unsafeArray();
    long deadline = Deadline.ofNewNode(ttl, now);
    return dir
        ? Directory.empty(name, index + 1, deadline)
        : FileNode.of(
            name, value, index + 1, index + 1, deadline, revisions(beforeOrNull, index + 1));
  }

  /**
   * Returns the v3 revisions of a file that a v2 command is about to write.
   *
   * @param createdIndex the create revision to use while the cluster does not store revisions yet
   */
  private Revisions revisions(Node beforeOrNull, long createdIndex) {
    return !keepsRevisions
        ? new Revisions(createdIndex, index + 1, 1)
        : beforeOrNull instanceof FileNode before
            ? before.revisions().next(index + 1)
            : Revisions.first(index + 1);
  }

  private Node updatedFile(KeyPath key, Bytes value, Node before, Ttl ttl) {
    return FileNode.of(
        key.name().unsafeArray(),
        value,
        before.createdIndex(),
        index + 1,
        Deadline.ofUpdatedNode(ttl, now),
        revisions(before, before.createdIndex()));
  }

  private Outcome changed(
      Counter counter, Action action, KeyPath key, Node node, Node beforeOrNull, boolean refresh) {
    count(counter);
    index++;
    detach(key.bytes(), beforeOrNull);
    tree.put(key, node, index);
    FileNode after = node.fileOrNull();
    FileNode replaced = beforeOrNull == null ? null : beforeOrNull.fileOrNull();
    if (after != null || replaced != null) {
      change(index, key.bytes(), after, replaced);
    }
    return recordWriteEvent(action, key, node, beforeOrNull, refresh);
  }

  private Outcome recordWriteEvent(
      Action action, KeyPath key, Node node, Node beforeOrNull, boolean refresh) {
    NodeView before = beforeOrNull == null ? null : beforeOrNull.view(key, now, leases);
    NodeView shown = node.view(key, now, leases);
    return recordEvent(new KeyEvent(action, shown, before, index, refresh, before == null), null);
  }

  private Outcome removed(
      Counter counter, Action action, KeyPath key, Node before, boolean showDir) {
    count(counter);
    index++;
    detach(key.bytes(), before);
    tree.remove(key);
    if (before instanceof FileNode file) {
      change(index, key.bytes(), null, file);
    } else if (before instanceof Directory directory && directory.holdsKeys()) {
      change(index, RevisionChanges.Removed.of(key, directory));
    }
    return recordRemoveEvent(action, key, before, showDir);
  }

  private Outcome recordRemoveEvent(Action action, KeyPath key, Node before, boolean showDir) {
    NodeView shown =
        new NodeView(
            key, false, Bytes.EMPTY, showDir, false, 0, 0, List.of(), index, before.createdIndex());
    NodeView shownBefore = before.view(key, now, leases);
    return recordEvent(new KeyEvent(action, shown, shownBefore, index, false, false), before);
  }

  private Outcome recordEvent(KeyEvent event, Node removedOrNull) {
    history = history.append(event.refresh() ? null : event);
    if (!event.refresh()) {
      LiveEvent live = new LiveEvent(event, removedOrNull);
      if (events.isEmpty()) {
        events = List.of(live);
      } else {
        if (events.size() == 1) {
          events = new ArrayList<>(events);
        }
        events.add(live);
      }
    }
    return new Outcome.Changed(event);
  }

  /** Records a change that affects no key. It takes an index and a silent slot in the history. */
  void internalChange(Counter counter) {
    count(counter);
    index++;
    history = history.append(null);
  }

  void count(Counter counter) {
    counts[counter.ordinal()]++;
  }

  private V2Error whyMissing(KeyPath key) {
    return TreeEdit.whyMissing(tree.root(), key, index);
  }

  private Outcome refused(Counter counter, V2Error error) {
    count(counter);
    return new Outcome.Refused(error);
  }

  private Outcome refused(Counter counter, Code code, Bytes cause) {
    return refused(counter, new V2Error(code, cause, index));
  }
}
