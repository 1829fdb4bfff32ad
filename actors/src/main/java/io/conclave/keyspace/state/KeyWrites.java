package io.conclave.keyspace.state;

import static io.conclave.base.Require.require;

import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyEvent.Action;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.AttributeChange;
import io.conclave.keyspace.history.AttributeLog;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.LockNames;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.PrefixQuotas;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.StoreStats.Counter;
import io.conclave.keyspace.tree.BulkDelete;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.InheritedTtl;
import io.conclave.keyspace.tree.Leases;
import io.conclave.keyspace.tree.Node;
import io.conclave.keyspace.tree.PathSpans;
import io.conclave.keyspace.tree.TreeEdit;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Applies the writes of one {@link KeySpaceBatch} to keys and leases, and updates the store index,
 * both histories and the statistics. {@link V2Writes} and {@link Transaction} decide which keys to
 * write, and {@link RangeDeletes} how to delete many.
 */
final class KeyWrites {
  private final TreeEdit tree;
  private final ValueKeeper values;
  private Object leasesOwner = new Object();

  /** The write counters, indexed by the ordinal of {@link StoreStats.Counter}. */
  private final long[] counts;

  private Leases leases;
  private PrefixQuotas quotas;
  private EventHistory history;
  private ChangeHistory changes;
  private AttributeLog attributes;
  private long index;

  /** The stamp of the command that is being applied. */
  private Stamp now;

  /** See {@link ChangeHistory#releasedAt}. */
  private long firstNeeded = Long.MAX_VALUE;

  private boolean keepsChanges;
  private boolean syncEndsLeases;

  private List<LiveEvent> events = List.of();

  /** The v3 changes made so far at {@link #revision}, which are not in the history yet. */
  private List<RevisionChanges.Part> changed = new ArrayList<>();

  /** The indexes that {@link #changed} has taken beyond one for each part. */
  private long extraIndexes;

  private long revision;

  /** The last of the indexes that the changes at {@link #revision} took. */
  private long revisionEnd;

  private int version;

  /** The author and the kind of the command that is being applied. */
  private Bytes user = Bytes.EMPTY;

  private Origin.Cause cause = Origin.Cause.UNKNOWN;

  /** The origin of {@link #changed}. */
  private Origin origin = Origin.UNKNOWN;

  private final ComparedValues compared = new ComparedValues();

  KeyWrites(KeySpace before, ValueKeeper values) {
    this.values = values;
    this.tree = new TreeEdit(before.root());
    this.counts = before.stats().counts();
    this.leases = before.leases();
    this.quotas = before.quotas();
    this.history = before.history();
    this.changes = before.changes();
    this.attributes = before.attributes();
    this.keepsChanges = before.supports(CommandVersion.LEASE);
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
      flushChanges();
      followHistory();
    }
    this.version = version;

    syncEndsLeases = version < CommandVersion.LEASE_CLOCK.number;
    if (!keepsChanges) {
      changes = ChangeHistory.notKept(history, tree.root());
      keepsChanges = version >= CommandVersion.LEASE.number;
    }
    if (version >= CommandVersion.VALUE_FILES.number) {
      changes = changes.paged(values);
    }
    if (version >= CommandVersion.INHERITED_TTL.number
        && changes instanceof PagedHistory paged
        && paged.directoryTtlsFrom() == 0) {
      changes = paged.withDirectoryTtlsFrom(index + 1);
    }
    events = List.of();
  }

  /** Names the author and the kind of the command that is being applied, for the history. */
  void attribute(Bytes author, Origin.Cause kind) {
    user = author;
    cause = kind;
  }

  /** Continues with the revision that a batch would have if it began here. */
  private void followHistory() {
    revision = changes.revisionAt(index);
    revisionEnd = index;
  }

  long index() {
    return index;
  }

  /** See {@link KeySpace#revision}. */
  long revision() {
    return version >= CommandVersion.REVISION.number && index == revisionEnd ? revision : index;
  }

  /** See {@link ChangeHistory#compacted}. */
  long compacted() {
    return changes.compacted();
  }

  /** See {@link TreeEdit#frozenRoot}. */
  Directory frozenRoot() {
    return tree.frozenRoot();
  }

  Directory root() {
    return tree.root();
  }

  /** The stamp of the command that is being applied. */
  Stamp now() {
    return now;
  }

  /** Whether all members store the v3 revisions of keys. */
  boolean keepsRevisions() {
    return version >= CommandVersion.OPERATE.number;
  }

  /** Returns the form in which the tree holds a value that is being written. */
  Value kept(Value value) {
    return values.keepIfLarge(value);
  }

  Leases leases() {
    return leases;
  }

  /** Returns the v2 events that the current command has produced since {@link #begin}. */
  List<LiveEvent> events() {
    return events;
  }

  void retainChangesFrom(long first) {
    firstNeeded = first;
  }

  KeySpace seal(Stamp stamp, ClusterState cluster, AuthState auth) {
    flushChanges();
    ChangeHistory known =
        keepsChanges
            ? changes.releasedAt(stamp.clusterTime(), firstNeeded)
            : ChangeHistory.notKept(history, tree.root());
    return new KeySpace(
        index,
        stamp,
        tree.root(),
        leases,
        history,
        known,
        StoreStats.of(counts),
        quotas == cluster.storage().quotas()
            ? cluster
            : cluster.withStorage(cluster.storage().withQuotas(quotas)),
        auth,
        attributes);
  }

  /** Records a change of attributes at the current revision. */
  void record(AttributeChange.Effect effect) {
    attributes = attributes.append(new AttributeChange(revision(), now, effect));
  }

  /** Lets the log of attributes tell the cluster time of the revision that was just made. */
  void recordClock() {
    if (!attributes.hasClockOf(now)) {
      record(new AttributeChange.Clock());
    }
  }

  /** Tells archivers that the next revision has a change which the log cannot express. */
  void interruptAttributes() {
    attributes = AttributeLog.startingAfter(index + 1);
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
      if (changed.isEmpty() && version >= CommandVersion.ORIGIN.number) {
        origin = new Origin(now.wallTime(), user, cause);
      }
      changed.add(part);
      revisionEnd = index;
    }
  }

  private void change(long at, Bytes key, FileNode afterOrNull, FileNode beforeOrNull) {
    change(at, new RevisionChanges.Changed(key, afterOrNull, beforeOrNull));
  }

  private boolean keepsLargeDeletes() {
    return supports(CommandVersion.LARGE_DELETE);
  }

  boolean supports(CommandVersion needed) {
    return version >= needed.number;
  }

  private void flushChanges() {
    if (!changed.isEmpty()) {
      long lastIndex = revision + changed.size() - 1 + extraIndexes;
      RevisionChanges next = new RevisionChanges(revision, lastIndex, changed, origin);
      changes =
          keepsLargeDeletes()
              ? changes.paged(values).appendAndPack(next, values)
              : changes.append(next, values);
      changed = new ArrayList<>();
      extraIndexes = 0;
    }
  }

  /** A change of a quota takes an index, so that the archive can restore it by revision. */
  Outcome setQuota(Bytes prefix, long limitBytes) {
    if (quotas.find(prefix).isEmpty()) {
      if (limitBytes == 0) {
        return Outcome.Rejected.QUOTA_NOT_FOUND;
      }
      if (quotas.list().size() >= PrefixQuotas.COUNT_MAX) {
        return Outcome.Rejected.TOO_MANY_QUOTAS;
      }
    }
    quotas = quotas.withLimit(prefix, limitBytes);
    internalChange(limitBytes == 0 ? Counter.DELETE_SUCCESS : Counter.SETS_SUCCESS);
    record(new AttributeChange.Quota(prefix, limitBytes));
    return new Outcome.Done(revision());
  }

  /**
   * Returns the quota that refuses the next write, and counts that refusal.
   *
   * @param write describes the write; it is called only if there are quotas
   */
  Optional<PrefixQuota> checkQuotas(Consumer<QuotaCheck> write) {
    if (quotas.isEmpty()) {
      return Optional.empty();
    }
    var check = new QuotaCheck(quotas, tree.root(), index + 1, version);
    write.accept(check);
    Optional<PrefixQuota> exceeded = check.exceeded();
    exceeded.ifPresentOrElse(
        quota -> quotas = quotas.with(quota.withRefusalAt(now.clusterTime())),
        () -> check.usedMargins().forEach(quota -> quotas = quotas.with(quota)));
    return exceeded;
  }

  /**
   * Removes the old values of all compacted revisions from v2's events. A transaction takes several
   * indexes, so only the next change shows where the events of a revision end.
   */
  void compactEvents() {
    if (supports(CommandVersion.COMPACTED_EVENTS)) {
      flushChanges();
      long next = changes.paged(values).firstUncompacted().orElse(index + 1);
      history = history.compactedUpTo(next - 1, this::stillHasValue);
    }
  }

  /**
   * Whether a key still has the value that its newest event wrote. A refresh raises the key's index
   * without an event, and so does a put that v2 does not see. The checksum tells these apart.
   */
  private boolean stillHasValue(KeyEvent newest) {
    Value written = newest.node().content();
    return tree.root().keyOrNull(newest.key().bytes()) instanceof FileNode file
        && (file.modifiedIndex() == newest.index()
            || (file.content().length() == written.length()
                && file.content().checksum() == written.checksum()));
  }

  Outcome compact(long to) {
    if (to > revision()) {
      return Outcome.Rejected.FUTURE_REVISION;
    }
    if (to <= changes.compacted()) {
      return Outcome.Rejected.COMPACTED;
    }
    flushChanges();
    changes =
        keepsLargeDeletes()
            ? changes
                .paged(values)
                .compactKeepingEvents(to)
                .releasedAt(now.clusterTime(), firstNeeded)
            : changes.compact(to, version >= CommandVersion.REVISION.number);
    followHistory();
    return new Outcome.Done(revision());
  }

  /** The v2 history has a slot for every index, so it begins anew. The v3 history stays. */
  void skipIndexes(long distance) {
    flushChanges();
    index += distance;
    history = EventHistory.startingAfter(index, history.limits());
    followHistory();
  }

  /** Carries out a {@link Command.DiscardHistory}, after the compaction to the same revision. */
  Outcome discardHistory(long last) {
    flushChanges();
    if (changes instanceof PagedHistory paged) {
      changes = paged.discardedBefore(Math.min(last, revision()) + 1);
    }
    followHistory();
    history = history.discardedBefore(Math.min(last, index) + 1);
    attributes = attributes.discardedBefore(Math.min(last, revision()) + 1);
    return new Outcome.Done(revision());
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
      require(due != null, "the expiry index refers to a missing node");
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

  Outcome revokeUnused(List<Long> ids) {
    int before = leases.size();
    for (long id : ids) {
      Lease lease = leases.findOrNull(id);
      if (lease != null && lease.span().isEmpty()) {
        end(lease);
      }
    }
    return new Outcome.Pruned(before - leases.size(), revision());
  }

  /**
   * Revokes the leases of locks and elections, because a lost write may have taken or released one.
   * A lease without keys counts, since the lost write may be the one that gave it its key.
   */
  void endSessions() {
    List<Lease> sessions = new ArrayList<>();
    for (Lease lease : leases) {
      if (lease.span().isEmpty()
          || lease.lazyKeys().stream().anyMatch(key -> LockNames.isOfSession(key, lease.id()))) {
        sessions.add(lease);
      }
    }
    for (Lease session : sessions) {
      end(session);
      events =
          List.of(); // They could fill the heap, and after a jump v2's watches read the history.
    }
  }

  private void end(Lease lease) {
    RangeDeletes.ofLease(this, lease);
    leases = leases.without(leases.findOrNull(lease.id()), leasesOwner);
  }

  Outcome renew(List<Long> ids) {
    List<Long> seconds = new ArrayList<>(ids.size());
    for (long id : ids) {
      Lease lease = leases.findOrNull(id);
      if (lease != null) {
        leases =
            leases.with(lease.renewed(now.clusterTime(), leases.clock()).keptAlive(), leasesOwner);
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
  void put(Bytes key, Value value, long lease, long txnRevision) {
    Node at = tree.root().descendantOrNull(FlatKey.names(key));
    FileNode before = at == null ? null : at.fileOrNull();
    count(Counter.SETS_SUCCESS);
    index++;
    FileNode file =
        FileNode.of(
            FlatKey.name(key),
            kept(value),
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

  /** Has the effect of a {@link #remove} of each deleted key, but changes the tree only once. */
  void cutOut(BulkDelete.Split split, long at) {
    int count = split.deleted().keys();
    leases = leases.withoutKeys(split.deleted(), leasesOwner);
    leasesOwner = new Object(); // the deferred events read these leases later
    recordEvents(new RemovedKeys(tree.root(), split.deleted(), index + 1, now, leases));
    tree.replaceRoot(split.kept());
    counts[Counter.DELETE_SUCCESS.ordinal()] += count;
    index += count;
    change(at, new RevisionChanges.Removed(split.deleted()));
    extraIndexes += count - 1;
  }

  /** Builds the events that the v2 history keeps, and defers the earlier ones. */
  private void recordEvents(RemovedKeys removed) {
    int count = removed.deleted().keys();
    int deferred = Math.max(0, count - history.limits().eventsMax());
    if (deferred > 0) {
      addEvent(removed.deferred(deferred));
      history = EventHistory.startingAfter(history.newestIndex() + deferred, history.limits());
    }
    for (Optional<LiveEvent> live : removed.events(deferred, count)) {
      history = history.append(live.map(LiveEvent::event).orElse(null));
      live.ifPresent(this::addEvent);
    }
  }

  /** Deletes a range that is not empty in a single change, and returns the number of its keys. */
  long removeInBulk(KeyRange keys, long at) {
    if (tree.root().earliestDeadline() != Deadline.NEVER && changes instanceof PagedHistory paged) {
      // The deleted part of the tree has no TTLs of directories.
      changes = paged.withDirectoryTtlsFrom(0);
    }
    BulkDelete.Split split = BulkDelete.ofRange(tree.root(), keys);
    leases = leases.withoutKeys(split.deleted(), leasesOwner);
    removeInBulk(split, at);
    return split.deleted().keys();
  }

  /**
   * There is no v2 event for each key, so the v2 watches of these keys have to start again with a
   * read.
   */
  void removeInBulk(BulkDelete.Split split, long at) {
    count(Counter.DELETE_SUCCESS);
    index++;
    tree.replaceRoot(split.kept());
    change(at, new RevisionChanges.Removed(split.deleted()));
    Directory bare = (Directory) split.deleted().childOrNull(FlatKey.BARE);
    if (bare != null && bare.keys() == split.deleted().keys()) {
      history = history.append(null); // v2 sees no key without a leading slash
    } else {
      DeletedPaths paths = PathSpans.of(split.deleted());
      history =
          keepsLargeDeletes()
              ? history.appendOmitted(paths)
              : EventHistory.startingAfter(index, history.limits());
      addEvent(LiveEvent.ofOmitted(index, paths));
    }
  }

  private void removeKey(Bytes key, Counter counter, Action action, long at) {
    Node before = tree.root().descendantOrNull(FlatKey.names(key));
    count(counter);
    index++;
    detach(key, before.fileOrNull());
    change(at, key, null, asDeleted(key, before.fileOrNull()));
    tree.removeKey(key);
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

  /** Changes only the TTL. The response shows the new index, but later reads show the old one. */
  Outcome updateDirectory(Command.Update update, Directory before) {
    Directory after = before.withDeadline(Deadline.ofUpdatedNode(update.ttl(), now));
    KeyPath key = update.key();
    NodeView shown = after.view(key, now, leases).modifiedAt(index + 1);
    NodeView shownBefore = before.view(key, now, leases);
    count(Counter.UPDATE_SUCCESS);
    index++;
    tree.put(key, after, index);
    record(new AttributeChange.DirectorySet(key, after.deadline()));
    return recordEvent(
        new KeyEvent(Action.UPDATE, shown, shownBefore, index, update.refresh(), false), null);
  }

  /** Writes a node at the next index, for a v2 command that has passed its checks. */
  Outcome changed(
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
    if (node.isDirectory()) {
      record(new AttributeChange.DirectorySet(key, node.deadline()));
    } else if (node.expires()) {
      record(new AttributeChange.KeyTtl(key, node.deadline()));
    }
    return recordWriteEvent(action, key, node, beforeOrNull, refresh);
  }

  private Outcome recordWriteEvent(
      Action action, KeyPath key, Node node, Node beforeOrNull, boolean refresh) {
    NodeView before = beforeOrNull == null ? null : beforeOrNull.view(key, now, leases);
    NodeView shown = node.view(key, now, leases);
    return recordEvent(new KeyEvent(action, shown, before, index, refresh, before == null), null);
  }

  /** Removes a node with all below it at the next index. */
  Outcome removed(Counter counter, Action action, KeyPath key, Node before, boolean showDir) {
    count(counter);
    index++;
    detach(key.bytes(), before);
    if (before instanceof FileNode file) {
      change(index, key.bytes(), null, asDeleted(key.bytes(), file));
    } else if (before instanceof Directory directory && directory.holdsKeys()) {
      change(index, asDeleted(key, directory));
    }
    tree.remove(key);
    if (before.isDirectory()) {
      record(new AttributeChange.DirectoryRemoved(key));
    }
    return recordRemoveEvent(action, key, before, showDir);
  }

  /** Returns a file that is about to be deleted, in the form in which the history keeps it. */
  private FileNode asDeleted(Bytes key, FileNode file) {
    return version < CommandVersion.INHERITED_TTL.number
        ? file
        : InheritedTtl.applyTo(file, tree.root(), key);
  }

  private RevisionChanges.Removed asDeleted(KeyPath key, Directory directory) {
    if (version < CommandVersion.INHERITED_TTL.number) {
      return RevisionChanges.Removed.of(key, directory);
    }
    long deadline =
        Math.min(directory.deadline(), InheritedTtl.deadlineAbove(tree.root(), key.bytes()));
    return RevisionChanges.Removed.of(key, directory.withDeadline(deadline)).withInheritedTtls();
  }

  private Outcome recordRemoveEvent(Action action, KeyPath key, Node before, boolean showDir) {
    return recordEvent(
        RemovedKeys.eventOf(action, before.view(key, now, leases), index, showDir), before);
  }

  private Outcome recordEvent(KeyEvent event, Node removedOrNull) {
    history = history.append(event.refresh() ? null : event);
    if (!event.refresh()) {
      addEvent(new LiveEvent(event, removedOrNull));
    }
    return new Outcome.Changed(event);
  }

  private void addEvent(LiveEvent live) {
    if (events.isEmpty()) {
      events = List.of(live);
    } else {
      if (events.size() == 1) {
        events = new ArrayList<>(events);
      }
      events.add(live);
    }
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

  ComparedValues compared() {
    return compared;
  }
}
