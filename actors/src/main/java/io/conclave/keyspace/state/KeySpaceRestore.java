package io.conclave.keyspace.state;

import static io.conclave.base.Require.require;

import io.conclave.auth.AuthState;
import io.conclave.auth.TokenSecret;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.PackedKeys;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.history.RevisionChanges;
import io.conclave.keyspace.history.StoredPage;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.Leases;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.keyspace.tree.TreeRestore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Rebuilds a {@link KeySpace} from the parts of a snapshot, which must be passed in the order in
 * which {@link KeySpace#storedNodes} and the histories produced them. Inconsistent input throws
 * {@link IllegalStateException}. The byte limit of the history is not stored in a snapshot, so the
 * caller must set it again with {@link KeySpace#withHistory}.
 */
public final class KeySpaceRestore implements StoredKeySpace {
  private final StoredHeader header;
  private final TreeRestore nodes = new TreeRestore();
  private EventHistory history;
  private Optional<ChangeHistory> changes = Optional.empty();

  /** The subtree of a bulk removal in the change history, while its nodes are being read. */
  private Optional<TreeRestore> removed = Optional.empty();

  private final List<RevisionChanges.Part> parts = new ArrayList<>();
  private final List<PackedKeys> packed = new ArrayList<>();
  private final List<Value> pageValues = new ArrayList<>();
  private AuthState auth = AuthState.NONE;
  private TokenSecret tokenSecret = TokenSecret.NONE;
  private Leases leases = Leases.NONE;
  private StorageState storage = StorageState.NONE;
  private Origin origin = Origin.UNKNOWN;
  private long leasedKeyBytes;

  public KeySpaceRestore(StoredHeader header) {
    this.header = header;
    this.history =
        EventHistory.startingAfter(
            header.index() - header.historySize(), HistoryLimits.ofEvents(header.historyMax()));
  }

  @Override
  public void auth(AuthState stored) {
    auth = stored;
  }

  @Override
  public void tokenSecret(TokenSecret stored) {
    tokenSecret = stored;
  }

  @Override
  public void lease(long id, long seconds, long deadline) {
    leases = leases.with(Lease.of(id, seconds, deadline), this);
  }

  @Override
  public void leaseSchedule(long id, long pausedBefore, long checkAt) {
    Lease lease = leases.findOrNull(id);
    require(lease != null, "a lease schedule refers to an unknown lease");
    leases = leases.with(lease.scheduled(pausedBefore, checkAt), this);
  }

  @Override
  public void leaseKeptAlive(long id) {
    Lease lease = leases.findOrNull(id);
    require(lease != null, "a renewal refers to an unknown lease");
    leases = leases.with(lease.keptAlive(), this);
  }

  @Override
  public void storage(StorageState stored) {
    storage = stored;
  }

  @Override
  public void gap(RevisionGap stored) {
    storage = storage.withGap(stored);
  }

  @Override
  public void quota(PrefixQuota stored) {
    storage = storage.withQuotas(storage.quotas().with(stored));
  }

  @Override
  public void leaseClock(LeaseClock clock) {
    leases = leases.with(clock);
  }

  /** Adds the next node, depth first, to the tree or to an open {@linkplain #removed removal}. */
  @Override
  public void node(StoredNode stored) {
    removed.orElse(nodes).node(stored);
    leasedKeyBytes += stored.lease() == 0 ? 0 : HeapBytes.ofLeasedKey(stored.name().length());
  }

  /** Returns a lower bound of the heap for the indexes that are yet to be built of the nodes. */
  public long unbuiltBytes() {
    return nodes.openChildren() * HeapBytes.MAP_ENTRY_BYTES + leasedKeyBytes;
  }

  @Override
  public void event(Optional<KeyEvent> event) {
    history = history.append(event.orElse(null));
  }

  @Override
  public void omittedEvents(DeletedPaths paths) {
    history = history.appendOmitted(paths);
  }

  @Override
  public void changesFrom(long first, long compacted) {
    changes = Optional.of(ChangeHistory.restored(first, compacted, history.limits()));
  }

  @Override
  public void paged() {
    changes = Optional.of(begunChanges().paged(ValueKeeper.IN_HEAP));
  }

  @Override
  public void pageValue(Value large) {
    pageValues.add(large);
  }

  @Override
  public void page(StoredPage page) {
    List<RevisionChanges.Removed> removals = new ArrayList<>();
    for (RevisionChanges.Part part : parts) {
      require(part instanceof RevisionChanges.Removed, "a change precedes a page of the history");
      removals.add((RevisionChanges.Removed) part);
    }
    require(begunChanges() instanceof PagedHistory, "a page is in a history that has no pages");
    changes = Optional.of(((PagedHistory) begunChanges()).withPage(page, pageValues, removals));
    parts.clear();
    pageValues.clear();
  }

  private ChangeHistory begunChanges() {
    require(changes.isPresent(), "a record precedes the start of the change history");
    return changes.get();
  }

  @Override
  public void changed(Bytes key, Optional<StoredNode> after, Optional<StoredNode> before) {
    parts.add(
        new RevisionChanges.Changed(
            key,
            after.map(StoredNode::file).orElse(null),
            before.map(StoredNode::file).orElse(null)));
  }

  @Override
  public void removed() {
    removed.ifPresent(tree -> parts.add(new RevisionChanges.Removed(packed, tree.finish())));
    packed.clear();
    removed = removed.isPresent() ? Optional.empty() : Optional.of(new TreeRestore());
  }

  @Override
  public void packedKeys(Bytes table, long valueCount) {
    require(removed.isPresent() && valueCount <= pageValues.size(), "packed keys are misplaced");
    List<Value> values =
        pageValues.subList(pageValues.size() - (int) valueCount, pageValues.size());
    packed.add(PackedKeys.restored(table, values));
    values.clear();
  }

  @Override
  public void origin(Origin stored) {
    origin = stored;
  }

  @Override
  public void revision(long revision) {
    RevisionChanges next = new RevisionChanges(revision, parts, origin);
    origin = Origin.UNKNOWN;
    changes = Optional.of(begunChanges().append(next, ValueKeeper.IN_HEAP));
    parts.clear();
  }

  /** Returns the key space. Call it once, after all nodes and events. */
  public KeySpace finish() {
    require(
        history.newestIndex() == header.index(),
        "the event history ends at %d, not at the store index",
        history.newestIndex());
    Directory root = nodes.finish();
    return new KeySpace(
        header.index(),
        header.stamp(),
        root,
        leases.withKeys(root),
        history,
        changes.orElseGet(() -> ChangeHistory.notKept(history, root)),
        header.stats(),
        header.cluster().withStorage(storage).withTokenSecret(tokenSecret),
        auth);
  }
}
