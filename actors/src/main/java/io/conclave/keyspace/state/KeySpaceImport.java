package io.conclave.keyspace.state;

import static io.conclave.base.Require.require;

import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.AttributeChange;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.PrefixQuotas;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import io.conclave.keyspace.tree.Leases;
import io.conclave.keyspace.tree.Node;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.keyspace.tree.TreeEdit;
import io.conclave.keyspace.tree.TreeOverlay;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Builds a key space from the revisions of another store, and keeps their numbers. Unlike a write
 * of this store, an imported revision takes one index however many keys it changes.
 *
 * <p>The methods are called in this order: {@link #put}, {@link #delete} and {@link #advanceTo} in
 * the order of the revisions; {@link #attachLeases}; {@link #apply} for writes that came later;
 * {@link #restoreV2} and {@link #mergeV2}; and {@link #finish}.
 */
public final class KeySpaceImport {

  private static final HistoryLimits LIMITS = HistoryLimits.ofEvents(KeySpace.HISTORY_MAX_DEFAULT);

  /** The keys of a v2 store appear for v3 in revisions of this many keys. */
  private static final int V2_KEYS_PER_REVISION = 1000;

  /** Once the changes of one revision are this large, its further deletes are one bulk removal. */
  private static final long SINGLE_DELETES_BYTES_MAX = 1 << 20;

  private final ValueKeeper values;
  private final LongFunction<Origin> origins;
  private final LongFunction<BitSet> ttls;
  private final TreeEdit tree = new TreeEdit(Directory.EMPTY_ROOT);
  private final List<RevisionChanges.Part> parts = new ArrayList<>();
  private final List<RevisionGap> gaps = new ArrayList<>();
  private long partsBytes;
  private int nextTtlBit;
  private Optional<TreeEdit> removal = Optional.empty();
  private Bytes lastRemoved = Bytes.EMPTY;
  private PagedHistory changes;
  private Leases leases = Leases.NONE;
  private PrefixQuotas quotas = PrefixQuotas.NONE;
  private AuthState auth = AuthState.NONE;
  private EventHistory events = EventHistory.startingAfter(0, LIMITS);
  private StoreStats stats = StoreStats.ZERO;
  private long revision;
  private long clusterTime;

  /**
   * @param compacted the revision of the last compaction, or 0; earlier changes leave no history
   * @param values takes over the pages of the history, and large values that arrive as bytes
   * @param origins gives the origin of a revision, and is called in ascending order
   * @param ttls gives the {@link RevisionChanges#ttlBits} of a revision in the same way
   */
  public KeySpaceImport(
      long compacted, ValueKeeper values, LongFunction<Origin> origins, LongFunction<BitSet> ttls) {
    this.ttls = ttls;
    this.origins = origins;
    this.values = values;
    this.changes = ChangeHistory.restored(compacted, compacted, LIMITS).paged(values);
  }

  /** Begins an import of revisions whose origins are unknown. */
  public KeySpaceImport(long compacted, ValueKeeper values) {
    this(compacted, values, revision -> Origin.UNKNOWN, revision -> new BitSet());
  }

  /** Returns the newest revision. */
  public long revision() {
    return revision;
  }

  /** Returns the heap that the keys and their history take so far. */
  public long heapBytes() {
    return tree.root().dataBytes() - tree.root().largeValueBytes() + changes.heapBytes();
  }

  /** Ends the current revision if {@code next} is later. */
  public void advanceTo(long next) {
    if (next > revision) {
      endRevision();
      revision = next;
      nextTtlBit = 0;
    }
  }

  /** Writes a key at its mod revision. */
  public void put(Bytes key, Value value, Revisions revisions, long lease) {
    put(key, value, revisions, lease, Deadline.NEVER);
  }

  /** Writes a key with a v2 TTL, which counts from the time given to {@link #finish}. */
  public void putExpiring(Bytes key, Value value, Revisions revisions, long ttlMillis) {
    put(key, value, revisions, 0, ttlMillis);
  }

  private void put(Bytes key, Value value, Revisions revisions, long lease, long deadline) {
    require(revisions.modified() >= revision, "revision %d is out of order", revisions.modified());
    advanceTo(revisions.modified());
    FileNode before = tree.root().keyOrNull(key);
    FileNode file =
        FileNode.of(
            FlatKey.name(key),
            values.keepIfLarge(value),
            revisions.created(),
            revisions.modified(),
            deadline,
            revisions,
            lease);
    tree.putKey(key, file, revision);
    record(new RevisionChanges.Changed(key, forHistory(file), forHistory(before)));
  }

  /** Applies the next TTL bit. The history shows only whether there was a TTL, not its length. */
  private FileNode forHistory(FileNode fileOrNull) {
    boolean hadTtl = ttls.apply(revision).get(nextTtlBit++);
    return hadTtl && fileOrNull != null
        ? StoredNode.of(1, fileOrNull).expired().file()
        : fileOrNull;
  }

  /** Deletes a key at the revision {@code at}. The key need not exist. */
  public void delete(Bytes key, long at) {
    require(at >= revision, "revision %d is out of order", at);
    advanceTo(at);
    nextTtlBit++; // A deleted key has no state after the change.
    FileNode before = forHistory(tree.root().keyOrNull(key));
    if (before == null) {
      if (at == changes.compacted()) {
        // The compaction has removed the deleted value, so this revision can't be watched.
        changes = changes.discardedBefore(at + 1);
      }
      return;
    }
    tree.removeKey(key);
    if (partsBytes < SINGLE_DELETES_BYTES_MAX) {
      record(new RevisionChanges.Changed(key, null, before));
      return;
    }
    if (key.compareTo(lastRemoved) <= 0) {
      endRemoval(); // A bulk removal reports its keys in ascending order.
    }
    removal = removal.or(() -> Optional.of(new TreeEdit(Directory.EMPTY_ROOT)));
    removal.get().putKey(key, before, revision);
    lastRemoved = key;
  }

  private void record(RevisionChanges.Changed change) {
    if (revision >= changes.first()) {
      endRemoval();
      parts.add(change);
      partsBytes += change.bytes();
    }
  }

  private void endRemoval() {
    removal.ifPresent(keys -> parts.add(new RevisionChanges.Removed(keys.root())));
    removal = Optional.empty();
  }

  private void endRevision() {
    endRemoval();
    if (!parts.isEmpty() && revision >= changes.first()) {
      changes =
          changes.append(
              new RevisionChanges(revision, revision, parts, origins.apply(revision)), values);
    }
    parts.clear();
    partsBytes = 0;
  }

  /**
   * Adds the leases, each with its whole TTL, and attaches their keys.
   *
   * @param secondsById the granted TTL of each lease
   * @return the number of keys whose lease does not exist; they stay, without a lease
   */
  public long attachLeases(Map<Long, Long> secondsById) {
    secondsById.forEach((id, seconds) ->
        leases = leases.with(Lease.of(id, seconds).renewed(0, LeaseClock.ZERO), this));
    long orphans = 0;
    FlatWalk walk = new FlatWalk(tree.frozenRoot(), KeyRange.ALL);
    while (tree.root().hasLease() && walk.next()) {
      if (walk.file().hasLease() && !secondsById.containsKey(walk.file().lease())) {
        tree.putKey(walk.key(), StoredNode.of(1, walk.file()).withLease(0).file(), revision);
        orphans++;
      }
    }
    leases = leases.withKeys(tree.root());
    return orphans;
  }

  public AuthState auth() {
    return auth;
  }

  /** Repeats a change of users or roles. */
  public void changeAuth(AttributeChange.Auth made) {
    AuthState before = made.usedV3() ? auth.withMarks(auth.marks().used()) : auth;
    auth = before.apply(made.change()).after();
  }

  /** Sets the quota of a prefix, or removes it if the limit is 0. No imported key is refused. */
  public void setQuota(Bytes prefix, long limitBytes) {
    quotas = quotas.withLimit(prefix, limitBytes);
  }

  /** Records revisions that a forced start has skipped. Call it for the oldest gap first. */
  public void addGap(RevisionGap gap) {
    gaps.add(gap);
  }

  public void setAuth(AuthState changed) {
    auth = changed;
  }

  /** Returns what has been imported so far, in constant time. */
  public KeySpace current() {
    return build(EventHistory.startingAfter(revision, LIMITS), auth, quotas, List.of(), 0);
  }

  /**
   * Applies a v3 command without checking permissions. As in etcd, only a command that changes keys
   * takes a revision.
   */
  public Outcome apply(Command command) {
    if (command instanceof Command.ChangeAuth(AuthChange change)) {
      AuthState.Applied applied = auth.apply(change);
      auth = applied.after();
      return new Outcome.AuthChanged(applied.result());
    }
    KeySpace before =
        build(
            EventHistory.startingAfter(revision, LIMITS),
            AuthState.NONE,
            PrefixQuotas.NONE,
            List.of(),
            0);
    KeySpace.Result result = before.apply(command, Stamp.ZERO);
    ChangeHistory after = result.after().changes();
    leases = result.after().leases();
    if (after.compacted() != changes.compacted()) {
      changes = (PagedHistory) after;
    }
    after.from(revision + 1).ifPresent(made -> made.forEach(KeyRange.ALL, this::repeat));
    return result.outcome();
  }

  private void repeat(KeyChange change) {
    change
        .now()
        .ifPresentOrElse(
            now -> put(change.key(), now.content(), now.revisions(), now.lease()),
            () -> delete(change.key(), change.revision()));
  }

  /**
   * Restores the directories, TTLs and indexes that were saved beside the keys.
   *
   * @param outline a key space without values, and without the keys that have nothing to restore
   * @param saved the revision at which the outline was saved. If there are later ones, the keys
   *     that have changed stay as they are, and the v2 events are dropped
   * @return the number of directories that lose their TTL, because it would delete such keys
   */
  public long restoreV2(KeySpace outline, long saved) {
    events = revision == saved ? outline.history() : events;
    long droppedTtls = overlay(outline, saved);
    advanceTo(outline.index());
    return droppedTtls;
  }

  private long overlay(KeySpace outline, long saved) {
    long droppedTtls = 0;
    int replacedDepth = Integer.MAX_VALUE;
    TreeOverlay overlay = new TreeOverlay(tree.frozenRoot());
    for (Iterator<StoredNode> nodes = outline.storedNodes(); nodes.hasNext(); ) {
      StoredNode node = nodes.next().withTimeFrom(outline.stamp().clusterTime());
      if (node.depth() > replacedDepth) {
        continue;
      }
      replacedDepth = Integer.MAX_VALUE;
      Node found = overlay.moveTo(node);
      FileNode file = found == null ? null : found.fileOrNull();
      if (found instanceof FileNode key && key.revisions().created() > saved) {
        replacedDepth = node.depth(); // A former directory would hide this later key from v2.
      } else if (node.directory()) {
        boolean endangers = node.expires() && hasKeyAfter(saved, found);
        overlay.directory(endangers ? node.withoutTtl() : node, found);
        droppedTtls += endangers ? 1 : 0;
      } else if (file != null && file.revisions().equals(node.revisions())) {
        overlay.file(node, node.fileLike(file), found);
      }
    }
    tree.replaceRoot(overlay.finish());
    stats = outline.stats();

    return droppedTtls;
  }

  /**
   * Restores the outline that was saved with the current keys, so that later changes can be applied
   * to it. This replaces {@link #restoreV2}, and drops the v2 events.
   */
  public V2Replay replayV2(KeySpace outline) {
    overlay(outline, revision);
    return new V2Replay(tree, outline.stamp());
  }

  /** Sets the cluster time of the result, which shortens all v2 TTLs by that time. */
  public void setClusterTime(long millis) {
    clusterTime = millis;
  }

  /** Whether a key at or below a node was written after the revision {@code saved}. */
  private static boolean hasKeyAfter(long saved, Node nodeOrNull) {
    if (nodeOrNull instanceof Directory directory) {
      for (FlatWalk walk = new FlatWalk(directory, KeyRange.ALL); walk.next(); ) {
        if (walk.file().revisions().modified() > saved) {
          return true;
        }
      }
    }
    FileNode own = nodeOrNull == null ? null : nodeOrNull.fileOrNull();
    return own != null && own.revisions().modified() > saved;
  }

  /**
   * Adds the keys of a separate v2 store, with their indexes. For v3 they are new keys, at
   * revisions above the counters of both stores, so that a v3 watch that resumes gets them.
   *
   * @return the conflicts, which were decided for the side that {@code v2Wins} names
   */
  public V2Merge.Conflicts mergeV2(KeySpace store, boolean v2Wins) {
    advanceTo(store.index());
    V2Merge merge = merge(store, v2Wins);
    V2Merge.Conflicts conflicts = merge.conflicts();
    if (v2Wins && !merge.obstacles().isEmpty()) {
      for (KeyRange obstacle : merge.obstacles()) {
        apply(new Command.Operate(new KeyOperation.DeleteRange(obstacle, false)));
      }
      merge = merge(store, true);
    }
    tree.replaceRoot(merge.root());
    for (V2Merge.Added added : merge.added()) {
      advanceTo(added.file().revisions().modified());
      record(new RevisionChanges.Changed(added.key(), added.file(), null));
    }
    if (store.root().hasChildren()) {
      events = store.history();
      stats = store.stats();
    }
    return conflicts;
  }

  private V2Merge merge(KeySpace store, boolean v2Wins) {
    long first = revision + 1;
    return new V2Merge(
        tree.frozenRoot(), store.root(), v2Wins, added -> first + added / V2_KEYS_PER_REVISION);
  }

  /**
   * Returns the key space, which has no members yet.
   *
   * @param wallTime the time from which TTLs count, in milliseconds since 1970
   */
  public KeySpace finish(long wallTime) {
    endRevision();
    changes = changes.sealed(values);
    if (events.size() == 0 || revision - events.newestIndex() >= LIMITS.eventsMax()) {
      events = EventHistory.startingAfter(revision, LIMITS);
    }
    while (events.newestIndex() < revision) {
      events = events.append(null);
    }
    // Compacted revisions are refused anyway, so their gaps need not raise the command version.
    List<RevisionGap> open = gaps.stream().filter(gap -> gap.after() > changes.first()).toList();
    return build(events, auth, quotas, open, wallTime);
  }

  private KeySpace build(
      EventHistory history,
      AuthState users,
      PrefixQuotas limits,
      List<RevisionGap> skipped,
      long wallTime) {
    endRevision();
    Directory root = tree.frozenRoot();
    StorageState storage =
        StorageState.NONE
            .withInheritedBytes(root.dataBytes() + leases.heapBytes())
            .withQuotas(limits);
    int version =
        users.marks().isUsed() ? CommandVersion.V3_MARKS.number : CommandVersion.ORIGIN.number;
    if (!limits.isEmpty()) {
      version = CommandVersion.PREFIX_QUOTA.number;
    }
    for (RevisionGap gap : skipped) {
      storage = storage.withGap(gap);
      version = CommandVersion.SKIP_INDEXES.number;
    }
    ClusterState cluster = ClusterState.NONE.withCommandVersion(version).withStorage(storage);
    return new KeySpace(
        revision,
        new Stamp(clusterTime, wallTime),
        root,
        leases,
        history,
        changes,
        stats,
        cluster,
        users);
  }
}
