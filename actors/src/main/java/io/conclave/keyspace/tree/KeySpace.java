package io.conclave.keyspace.tree;

import static io.conclave.raft.core.Require.require;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * The v2 store as an immutable value: the tree of keys, the store index, the deadlines of TTLs, the
 * event history, the statistics of writes, users and roles, and what is known of the cluster. All
 * of it is replicated state: equal commands with equal stamps make equal key spaces on every
 * member.
 *
 * <p>Any thread may read any version. Changes go through {@link #apply} one by one, or through a
 * {@link #batch} at less cost.
 *
 * @see "spec v2-keys §5 to §14"
 */
public final class KeySpace {
  /** Most nodes that one {@link Command.Sync} expires. */
  public static final int EXPIRE_MAX = 1000;

  /** It stops before that once the keys that it expired have so many bytes together. */
  static final long EXPIRE_BYTES_MAX = 1 << 20;

  /** While there are TTLs, the log tells how late it is at least so often. */
  public static final long STAMP_INTERVAL_MILLIS = 5000;

  /** How many events etcd remembers. */
  public static final int HISTORY_MAX_DEFAULT = 1000;

  /** Three hours of 10,000 writes a second; twenty of them fit into a number of 32 bits. */
  public static final long RESTORED_INDEX_JUMP = 100_000_000;

  /** The result of a range is copied up to this size, and lazy above it. */
  private static final long COPIED_BYTES_MAX = 64 << 10;

  private final long index;
  private final Stamp stamp;
  private final Directory root;
  private final Leases leases;
  private final EventHistory history;
  private final ChangeHistory changes;
  private final StoreStats stats;
  private final ClusterState cluster;
  private final AuthState auth;

  KeySpace(
      long index,
      Stamp stamp,
      Directory root,
      Leases leases,
      EventHistory history,
      ChangeHistory changes,
      StoreStats stats,
      ClusterState cluster,
      AuthState auth) {
    this.index = index;
    this.stamp = stamp;
    this.root = root;
    this.leases = leases;
    this.history = history;
    this.changes = changes;
    this.stats = stats;
    this.cluster = cluster;
    this.auth = auth;
  }

  /**
   * What one command did.
   *
   * @param events what watchers are told, in order
   */
  public record Result(KeySpace after, Outcome outcome, List<LiveEvent> events) {}

  /**
   * The store of a cluster that has not begun: empty, at index 0.
   *
   * @param limits how much is remembered; the same on all members
   */
  public static KeySpace initial(HistoryLimits limits) {
    EventHistory history = EventHistory.startingAfter(0, limits);
    return new KeySpace(
        0,
        Stamp.ZERO,
        Directory.EMPTY_ROOT,
        Leases.NONE,
        history,
        ChangeHistory.notKept(history, Directory.EMPTY_ROOT),
        StoreStats.ZERO,
        ClusterState.NONE,
        AuthState.NONE);
  }

  /** The same with a history of so many events, however large they are. */
  public static KeySpace initial(int historyMax) {
    return initial(HistoryLimits.ofEvents(historyMax));
  }

  /**
   * The same key space that remembers so much from now on, for one that comes from a snapshot;
   * events forgotten before don't come back.
   */
  public KeySpace withHistory(HistoryLimits limits) {
    return limits.equals(history.limits())
        ? this
        : new KeySpace(
            index,
            stamp,
            root,
            leases,
            history.resized(limits),
            changes.resized(limits),
            stats,
            cluster,
            auth);
  }

  /**
   * What a new cluster begins with that is restored from this one. Its index jumps by {@value
   * #RESTORED_INDEX_JUMP}, above all that clients can have seen since this state was saved, and
   * nothing before counts as remembered: a watch from an index of the old cluster is told so.
   */
  public KeySpace restoredFor(Membership founders) {
    long jumped = index + RESTORED_INDEX_JUMP;
    return new KeySpace(
        jumped,
        stamp,
        root,
        leases,
        EventHistory.startingAfter(jumped, history.limits()),
        ChangeHistory.restored(jumped + 1, 0, history.limits()),
        stats,
        cluster.restoredFor(founders),
        auth);
  }

  /**
   * What a new cluster begins with that takes the place of one that has ended with this state:
   * nobody can have seen a later index, so all goes on, the history too.
   */
  public KeySpace continuedFor(Membership founders) {
    ClusterState own = cluster.restoredFor(founders);
    return new KeySpace(index, stamp, root, leases, history, changes, stats, own, auth);
  }

  /** For several commands in a row; this version stays as it is. */
  public KeySpaceBatch batch() {
    return new KeySpaceBatch(this);
  }

  /**
   * @param stampOfEntry the time by which the command expires nodes and gives them deadlines
   */
  public Result apply(Command command, Stamp stampOfEntry) {
    KeySpaceBatch batch = batch();
    KeySpaceBatch.Applied applied = batch.apply(command, stampOfEntry);
    return new Result(batch.seal(), applied.outcome(), applied.events());
  }

  /**
   * Reads one key; a directory lists in byte order of the names.
   *
   * @param recursive show the whole subtree of a directory, not only its children
   * @param hidden list what begins with an underscore, too; a direct read finds it always
   * @param clusterTime now, for what is left of TTLs; that of the tree counts if it is later.
   *     Deadlines are shown with the tree's wall offset, as by the write that set them.
   */
  public Lookup get(KeyPath key, boolean recursive, boolean hidden, long clusterTime) {
    Stamp now = new Stamp(Math.max(clusterTime, stamp.clusterTime()), stamp.wallOffset());
    Node node = root.descendantOrNull(key.names());
    if (node == null) {
      return new Lookup.Refused(TreeEdit.whyMissing(root, key, index));
    }
    NodeView view =
        node instanceof Directory directory
            ? Listing.of(directory, key, recursive, hidden, now, leases)
            : node.view(key, now, leases);
    return new Lookup.Found(new KeyEvent(KeyEvent.Action.GET, view, null, index, false, false));
  }

  /**
   * Carries out a v3 range, or a transaction without changes. The result has no deferred parts.
   *
   * @param operation one that {@link KeyOperation#isRead}
   */
  public Outcome read(KeyOperation operation) {
    require(operation.isRead(), "a read that writes");
    long revision = revision();
    if (operation instanceof KeyOperation.Range range) {
      KeyResult found = RangeReader.read(root, range, COPIED_BYTES_MAX);
      return new Outcome.Operated(found, revision, revision);
    }
    Outcome outcome = new Transaction(new KeyWrites(this), false).apply(operation);
    return outcome instanceof Outcome.Operated operated
        ? new Outcome.Operated(operated.result().resolved(), revision, revision)
        : outcome;
  }

  /** Of all keys with their values and revisions as v3 shows them; equal for equal ones. */
  public int keysHash() {
    CRC32C hash = new CRC32C();
    ByteBuffer numbers = ByteBuffer.allocate(4 * Long.BYTES);
    FlatWalk walk = new FlatWalk(root, KeyRange.ALL);
    while (walk.next()) {
      Revisions revisions = walk.file().revisions();
      numbers.clear().putLong(walk.key().length()).putLong(revisions.created());
      numbers.putLong(revisions.modified()).putLong(revisions.version());
      hash.update(numbers.flip());
      hash.update(walk.key().unsafeArray());
      hash.update(walk.file().value().unsafeArray());
    }
    return (int) hash.getValue();
  }

  /** The store index: one for each change that ever took effect, of keys or of the cluster. */
  public long index() {
    return index;
  }

  /**
   * The current revision of v3. It equals the {@link #index}, except after a write of several keys:
   * that write takes one index for each key, and its revision is the first of them.
   */
  public long revision() {
    return commandVersion() >= KeySpaceBatch.REVISION_VERSION ? changes.revisionAt(index) : index;
  }

  /** The highest cluster time that was applied, with the newest wall offset. */
  public Stamp stamp() {
    return stamp;
  }

  /** Counters of writes; those of reads are kept elsewhere. */
  public StoreStats stats() {
    return stats;
  }

  /**
   * What keys, values, TTLs and leases take of the heap, within a few percent; known without
   * counting. The history has its own limit and is not in here.
   */
  public long treeBytes() {
    return root.heapBytes() + leases.heapBytes();
  }

  /**
   * What {@code key} and all below it take of the heap, as in {@link #treeBytes}; 0 if there is
   * none. Known without counting: it tells whether a read could take long.
   */
  public long treeBytes(KeyPath key) {
    Node node = root.descendantOrNull(key.names());
    return node == null ? 0 : node.heapBytes();
  }

  /**
   * What a listing of {@code key} takes of the heap until it is written, estimated by looking at
   * each node; 0 if it is no directory. Long values and paths take little: it shares them.
   *
   * @param recursive as in {@link #get}
   * @param hidden as there
   */
  public long listedBytes(KeyPath key, boolean recursive, boolean hidden) {
    return root.descendantOrNull(key.names()) instanceof Directory directory
        ? Listing.bytes(directory, recursive, hidden)
        : 0;
  }

  /**
   * By how much {@code command} would make {@link #treeBytes} larger, at most and but for a few
   * bytes of indexes; never negative.
   */
  public long growth(Command command) {
    return new Growth(this).of(command);
  }

  /** The lease of this id. */
  public Optional<Lease> lease(long id) {
    return Optional.ofNullable(leases.findOrNull(id));
  }

  /** All of them, by id; keys know theirs. */
  public Iterable<Lease> allLeases() {
    return leases;
  }

  /** For watches that start in the past. */
  public EventHistory history() {
    return history;
  }

  /** For watches and reads of v3. */
  public ChangeHistory changes() {
    return changes;
  }

  /**
   * The keys of v3 as they were at older revisions, for {@link #read} alone: all else is as now. It
   * takes the longer, the more has changed since the oldest one; each shares with the next what is
   * the same in both. Empty if the history does not reach back so far.
   *
   * @param revisions none above {@link #index}
   */
  public Optional<Map<Long, KeySpace>> at(NavigableSet<Long> revisions) {
    require(revisions.last() <= index, "revision %d is not there yet", revisions.last());
    if (!knows(revisions.first())) {
      return Optional.empty();
    }
    Map<Long, KeySpace> trees = new HashMap<>();
    Directory keys = root;
    long later = index;
    for (long revision : revisions.descendingSet()) {
      TreeEdit tree = new TreeEdit(keys);
      changes.undo(later, revision, tree);
      keys = tree.root();
      later = revision;
      trees.put(revision, withKeys(keys));
    }
    return Optional.of(trees);
  }

  /** The same of one. */
  public Optional<KeySpace> at(long revision) {
    return at(new TreeSet<>(List.of(revision))).map(trees -> trees.get(revision));
  }

  /** Whether the keys of an older revision can be told. */
  public boolean knows(long revision) {
    return revision == revision() || changes.reaches(revision);
  }

  /** The same with the keys of a tree that was made {@linkplain #at of an older revision}. */
  public KeySpace withKeysOf(KeySpace old) {
    return withKeys(old.root);
  }

  private KeySpace withKeys(Directory keys) {
    return new KeySpace(index, stamp, keys, leases, history, changes, stats, cluster, auth);
  }

  /**
   * Whether the leader has to propose a {@link Command.Sync}: because a TTL has run out, or because
   * there are some and nothing has told for a while how late it is. Whoever leads next, or starts
   * again, knows only what the log tells, and lets keys live longer by the rest.
   */
  public boolean wantsSync(long clusterTime) {
    boolean endsLeases = commandVersion() < KeySpaceBatch.LEASE_CLOCK_VERSION;
    long next = endsLeases ? nextExpiry().orElse(Deadline.NEVER) : root.earliestDeadline();
    return next != Deadline.NEVER
        && clusterTime >= Math.min(next, stamp.clusterTime() + STAMP_INTERVAL_MILLIS);
  }

  /** The cluster time at which the first lease may expire; empty if there are no leases. */
  public OptionalLong nextLeaseCheck() {
    long earliest = leases.earliestCheck();
    return earliest == Deadline.NEVER ? OptionalLong.empty() : OptionalLong.of(earliest);
  }

  /** Gives the deadlines of leases. */
  public LeaseClock leaseClock() {
    return leases.clock();
  }

  /** The cluster time at which the first TTL or lease may expire, in milliseconds. */
  public OptionalLong nextExpiry() {
    long earliest = Math.min(root.earliestDeadline(), leases.earliestCheck());
    return earliest == Deadline.NEVER ? OptionalLong.empty() : OptionalLong.of(earliest);
  }

  /** The configuration as applied. */
  public Membership membership() {
    return cluster.membership();
  }

  /** What {@code /v2/members} shows, by id. */
  public List<ClusterMember> members() {
    return cluster.members();
  }

  /** The version that all members support, such as {@code 2.3.0}; "" until it is decided. */
  public String clusterVersion() {
    return cluster.version();
  }

  /** The latest version of commands that may be proposed: every member can read it. */
  public int commandVersion() {
    return cluster.commandVersion();
  }

  /**
   * Whether this is a new cluster that will reach command version {@code wanted} as soon as a
   * quorum of its founders has started. False if any member has started with an older program.
   */
  public boolean isFounding(int wanted) {
    return cluster.isFounding(wanted);
  }

  /** Whether the leader has to append a {@link Command.RaiseVersion} to {@code wanted}. */
  public boolean wantsVersion(int wanted) {
    return cluster.isFounding(wanted) && cluster.hasQuorumPublished();
  }

  /** Explains to a client which members keep {@link #commandVersion} below {@code wanted}. */
  public String whyNotYet(int wanted) {
    return "not possible yet: every member has to run a version of Conclave that knows this, but "
        + String.join(", ", cluster.membersBelow(wanted))
        + "; start, upgrade or remove these members";
  }

  /** Users, roles, and whether they count; no key shows them. */
  public AuthState auth() {
    return auth;
  }

  /** Whether {@code caller} may have a command of v3 carried out; reads are an operation, too. */
  public boolean allows(Caller caller, Command command) {
    return rights().allow(new Command.Asked(caller, false, false, command));
  }

  /** Whether {@code caller} may read all keys of a lease; true if there is no such lease. */
  public boolean allowsKeysOf(Caller caller, long lease) {
    return !auth.isEnabled() || rights().allowKeysOfLease(caller, lease, false);
  }

  /** Requests are checked by the latest rules, also while other members are not upgraded yet. */
  private Rights rights() {
    return new Rights(auth, leases, Rights.STRICT_VERSION);
  }

  /** All nodes but the root, depth first, children by name, for a snapshot. */
  public Iterator<StoredNode> storedNodes() {
    return new StoredNodes(root);
  }

  /** Everything but nodes, events, users and roles, for a snapshot. */
  public StoredHeader storedHeader() {
    return new StoredHeader(
        index, stamp, history.limits().eventsMax(), history.size(), stats, cluster);
  }

  /** True if both hold the same nodes, events, counters and all else, however they came about. */
  @Override
  public boolean equals(Object other) {
    if (this == other) {
      return true;
    }
    if (!(other instanceof KeySpace that)
        || !storedHeader().equals(that.storedHeader())
        || !leases.equals(that.leases)
        || !auth.equals(that.auth)) {
      return false;
    }
    Iterator<StoredNode> nodes = storedNodes();
    Iterator<StoredNode> thatNodes = that.storedNodes();
    while (nodes.hasNext() && thatNodes.hasNext()) {
      if (!nodes.next().equals(thatNodes.next())) {
        return false;
      }
    }
    return nodes.hasNext() == thatNodes.hasNext()
        && history.equals(that.history)
        && changes.equals(that.changes);
  }

  @Override
  public int hashCode() {
    return storedHeader().hashCode();
  }

  Directory root() {
    return root;
  }

  Leases leases() {
    return leases;
  }

  ClusterState cluster() {
    return cluster;
  }
}
