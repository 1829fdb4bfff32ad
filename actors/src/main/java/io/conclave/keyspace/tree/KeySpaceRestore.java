package io.conclave.keyspace.tree;

import static io.conclave.raft.core.Require.require;

import io.conclave.auth.AuthState;
import io.conclave.raft.core.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Builds a {@link KeySpace} from what {@link KeySpace#storedNodes} and its history told, in the
 * same order; what can't be right throws {@link IllegalStateException}. The limit on the bytes of
 * the history is not stored with it: whoever goes on with the key space sets it again.
 */
public final class KeySpaceRestore implements StoredChanges {
  private final StoredHeader header;
  private final TreeRestore nodes = new TreeRestore();
  private EventHistory history;
  private Optional<ChangeHistory> changes = Optional.empty();

  /** What v2 has removed at once, while its nodes come. */
  private Optional<TreeRestore> removed = Optional.empty();

  private final List<RevisionChanges.Part> parts = new ArrayList<>();
  private AuthState auth = AuthState.NONE;
  private Leases leases = Leases.NONE;

  public KeySpaceRestore(StoredHeader header) {
    this.header = header;
    this.history =
        EventHistory.startingAfter(
            header.index() - header.historySize(), HistoryLimits.ofEvents(header.historyMax()));
  }

  /** Users and roles; not called if there never were any. */
  public void auth(AuthState stored) {
    auth = stored;
  }

  /**
   * Before all nodes; not called if there are none.
   *
   * @param deadline milliseconds of cluster time
   */
  public void lease(long id, long seconds, long deadline) {
    leases = leases.with(Lease.of(id, seconds, deadline), this);
  }

  /** Follows the {@link #lease} of this id if that has been paused or extended. */
  public void leaseSchedule(long id, long pausedBefore, long checkAt) {
    Lease lease = leases.findOrNull(id);
    require(lease != null, "a schedule without its lease");
    leases = leases.with(lease.scheduled(pausedBefore, checkAt), this);
  }

  /** Not called for {@link LeaseClock#ZERO}. */
  public void leaseClock(LeaseClock clock) {
    leases = leases.with(clock);
  }

  /** The next node, depth first: of the tree, or of what was {@linkplain #removed removed}. */
  @Override
  public void node(StoredNode stored) {
    removed.orElse(nodes).node(stored);
  }

  /** The next event, oldest first; empty for one that concerns nobody. */
  public void event(Optional<KeyEvent> event) {
    history = history.append(event.orElse(null));
  }

  @Override
  public void changesFrom(long first, long compacted) {
    changes = Optional.of(ChangeHistory.restored(first, compacted, history.limits()));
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
    removed.ifPresent(tree -> parts.add(new RevisionChanges.Removed(tree.finish())));
    removed = removed.isPresent() ? Optional.empty() : Optional.of(new TreeRestore());
  }

  @Override
  public void revision(long revision) {
    require(changes.isPresent(), "changes without a beginning");
    changes = changes.map(known -> known.append(new RevisionChanges(revision, parts)));
    parts.clear();
  }

  /** Call once, after all nodes and events. */
  public KeySpace finish() {
    require(history.newestIndex() == header.index(), "events end at %d", history.newestIndex());
    Directory root = nodes.finish();
    return new KeySpace(
        header.index(),
        header.stamp(),
        root,
        leases.withKeys(root),
        history,
        changes.orElseGet(() -> ChangeHistory.notKept(history, root)),
        header.stats(),
        header.cluster(),
        auth);
  }
}
