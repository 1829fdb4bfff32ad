package io.conclave.keyspace.state;

import static io.conclave.base.Require.require;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.PathRights;
import io.conclave.auth.TokenSecret;
import io.conclave.collection.LazyList;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyBrowser;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.history.AttributeLog;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.ChangeSearch;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.history.UsageSearch;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.GrowthMargin;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.PrefixQuotas;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.Leases;
import io.conclave.keyspace.tree.Listing;
import io.conclave.keyspace.tree.Node;
import io.conclave.keyspace.tree.RangeReader;
import io.conclave.keyspace.tree.StoredNodes;
import io.conclave.keyspace.tree.TreeBrowser;
import io.conclave.keyspace.tree.TreeEdit;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * The whole store as an immutable value, often called the <em>tree</em>: the v2 and v3 keys, the
 * store index, TTL deadlines, leases, the histories for watches, write statistics, users and roles,
 * and the cluster's members and versions. All of it is replicated state: equal commands with equal
 * stamps produce equal key spaces on every member.
 *
 * <p>Any thread may read any version. {@link #apply} applies one command and returns the next
 * version; a {@link #batch} applies several at less cost. The v3 services get only a {@link
 * ReadView} or a {@link ClientView}.
 *
 * @see "spec v2-keys §5 to §14"
 */
public final class KeySpace implements ClientView {
  /** Maximum number of nodes that one {@link Command.Sync} expires. */
  public static final int EXPIRE_MAX = 1000;

  /** A {@link Command.Sync} also stops once the expired keys have this total length, in bytes. */
  static final long EXPIRE_BYTES_MAX = 1 << 20;

  /** While there are TTLs, the cluster time is written to the log at least this often. */
  public static final long STAMP_INTERVAL_MILLIS = 5000;

  /** The beginning of each {@link #unsupportedVersionMessage}. */
  public static final String NOT_UPGRADED = "not possible yet: ";

  /** The number of events in etcd's v2 history. */
  public static final int HISTORY_MAX_DEFAULT = 1000;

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
  private final AttributeLog attributes;
  private final boolean hasKeys;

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
    this(index, stamp, root, leases, history, changes, stats, cluster, auth, null);
  }

  /** Without a log of attributes, an empty one begins after the current revision. */
  KeySpace(
      long index,
      Stamp stamp,
      Directory root,
      Leases leases,
      EventHistory history,
      ChangeHistory changes,
      StoreStats stats,
      ClusterState cluster,
      AuthState auth,
      AttributeLog attributesOrNull) {
    this.index = index;
    this.stamp = stamp;
    this.root = root;
    this.leases = leases;
    this.history = history;
    this.changes = changes;
    this.stats = stats;
    this.cluster = cluster;
    this.auth = auth;
    this.hasKeys = true;
    this.attributes =
        attributesOrNull == null ? AttributeLog.startingAfter(revision()) : attributesOrNull;
  }

  private KeySpace(KeySpace whole) {
    this.index = whole.index;
    this.stamp = whole.stamp;
    this.root = Directory.EMPTY_ROOT;
    this.leases = Leases.NONE;
    this.history = whole.history;
    this.changes = whole.changes;
    this.stats = whole.stats;
    this.cluster = whole.cluster;
    this.auth = whole.auth;
    this.hasKeys = false;
    this.attributes = whole.attributes;
  }

  /**
   * The result of applying one command.
   *
   * @param events the events to send to watchers, in order
   */
  public record Result(KeySpace after, Outcome outcome, List<LiveEvent> events) {}

  /**
   * Returns the empty store of a new cluster, at index 0.
   *
   * @param limits the limits of the histories; they must be the same on all members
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

  /** Returns an empty store whose history is limited only by the number of events. */
  public static KeySpace initial(int historyMax) {
    return initial(HistoryLimits.ofEvents(historyMax));
  }

  /**
   * Returns this key space with other history limits, for one that was read from a snapshot. Events
   * that were already dropped do not come back.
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
   * Returns the initial state of a new cluster that continues from this one, with its history. The
   * result is the same on all founders, so a jump by the clock is left to the first leader.
   */
  public KeySpace restoredFor(Membership founders, Jump jump) {
    ClusterState own = cluster.restoredFor(founders);
    AuthState users = cluster.hasMemberWithoutV3Marks() ? auth.withInferredMarks() : auth;
    var restored = new KeySpace(index, stamp, root, leases, history, changes, stats, own, users);
    if (jump instanceof Jump.None) {
      return restored;
    }
    KeySpaceBatch batch = restored.batch();
    batch.applyRestore(jump);
    return batch.seal();
  }

  /**
   * Returns what a backup may contain: no value that a client's compaction has removed, no secret
   * of tokens, and nothing that release 1.7.0 cannot read. This may block on the disk.
   */
  public KeySpace exported() {
    ChangeHistory kept =
        changes instanceof PagedHistory paged
            ? paged.withoutCompacted(clientCompaction())
            : changes;
    ClusterState readable = cluster.limitedTo(CommandVersion.SKIP_INDEXES.number);
    return new KeySpace(
        index, stamp, root, leases, history.withoutCompacted(), kept, stats, readable, auth);
  }

  /** Returns the revision of the last compaction by a client; 0 if there was none. */
  public long clientCompaction() {
    return storage().clientCompactionOr(changes.compacted());
  }

  /**
   * Returns a placeholder without keys and leases, which a member publishes while it needs their
   * memory to load a snapshot. Members, users and watches go on working with it.
   */
  public KeySpace withoutKeys() {
    return new KeySpace(this);
  }

  /** Whether this is the result of {@link #withoutKeys}, from which no client may read keys. */
  public boolean isPlaceholder() {
    return !hasKeys;
  }

  /** Starts a batch for applying several commands. This version stays unchanged. */
  public KeySpaceBatch batch() {
    return batch(ValueKeeper.IN_HEAP);
  }

  /** Like {@link #batch()}, and hands the large values that are written to {@code values}. */
  public KeySpaceBatch batch(ValueKeeper values) {
    return new KeySpaceBatch(this, values);
  }

  /**
   * Applies one command. This version stays unchanged.
   *
   * @param stampOfEntry the log entry's time, from which deadlines are computed and nodes expire
   */
  public Result apply(Command command, Stamp stampOfEntry) {
    KeySpaceBatch batch = batch();
    KeySpaceBatch.Applied applied = batch.apply(command, stampOfEntry);
    return new Result(batch.seal(), applied.outcome(), LiveEvent.expanded(applied.events()));
  }

  /**
   * Reads one v2 key. A directory lists its children in byte order of their names.
   *
   * @param recursive whether to list the whole subtree of a directory, not only its children
   * @param hidden whether to also list names that begin with an underscore; a direct read always
   *     finds them
   * @param clusterTime the current time, for the remaining TTLs; the tree's time is used if it is
   *     later. Expirations are shown with the tree's wall offset, as by the write that set them.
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

  @Override
  public Outcome read(KeyOperation operation) {
    require(operation.isRead(), "the operation is not read-only");
    long revision = revision();
    if (operation instanceof KeyOperation.Range range) {
      KeyResult found = RangeReader.read(root, range, COPIED_BYTES_MAX);
      return new Outcome.Operated(found, revision, revision);
    }
    Outcome outcome =
        new Transaction(new KeyWrites(this, ValueKeeper.IN_HEAP), false).apply(operation);
    return outcome instanceof Outcome.Operated operated
        ? new Outcome.Operated(operated.result().resolved(), revision, revision)
        : outcome;
  }

  /** Returns a CRC32C of all v3 keys with their values and revisions. */
  public int keysHash() {
    return KeysChecksum.of(root, () -> true).orElseThrow();
  }

  /** Like {@link #keysHash()}, but gives up once the result is no longer wanted. */
  public OptionalInt keysHash(BooleanSupplier isWanted) {
    return KeysChecksum.of(root, isWanted);
  }

  @Override
  public long index() {
    return index;
  }

  @Override
  public long revision() {
    return supports(CommandVersion.REVISION) ? changes.revisionAt(index) : index;
  }

  /** The highest cluster time that was applied, with the newest wall offset. */
  public Stamp stamp() {
    return stamp;
  }

  /** Returns the counters of writes. Reads are counted outside the key space. */
  public StoreStats stats() {
    return stats;
  }

  /**
   * Returns the size of keys, values, TTLs and leases, accurate to a few percent, in constant time.
   * The histories have their own limit and are not included.
   */
  public long treeBytes() {
    return root.dataBytes() + leases.heapBytes();
  }

  /** Returns the part of {@link #treeBytes} that is in large values, which a member has on disk. */
  public long largeValueBytes() {
    return root.largeValueBytes();
  }

  /** Estimates the bytes that keys and history need in a member's value files, in constant time. */
  public long storedBytes() {
    return largeValueBytes() + changes.storedBytes();
  }

  /**
   * Returns the size of {@code key} and its subtree, as in {@link #treeBytes}; 0 if it does not
   * exist. The subtree is not visited, so this is a cheap test of whether a read could take long.
   */
  public long treeBytes(KeyPath key) {
    Node node = root.descendantOrNull(key.names());
    return node == null ? 0 : node.dataBytes();
  }

  /**
   * Estimates the heap that a listing of {@code key} takes until it is written, by visiting each
   * node; 0 if the key is not a directory. Long values and paths are shared and so count little.
   *
   * @param recursive as in {@link #get}
   * @param hidden as in {@link #get}
   */
  public long listedBytes(KeyPath key, boolean recursive, boolean hidden) {
    return root.descendantOrNull(key.names()) instanceof Directory directory
        ? Listing.bytes(directory, recursive, hidden)
        : 0;
  }

  /**
   * Returns by how much {@code command} would increase {@link #treeBytes}; never negative. It is an
   * upper bound, except for a few bytes of indexes.
   */
  public long growth(Command command) {
    return new Growth(this, Directory::dataBytes).of(command);
  }

  /** Returns the margin of a command of v3 that only replaces or deletes keys. Others have none. */
  public Optional<GrowthMargin> marginOf(Command command) {
    return Growth.marginOf(command, root);
  }

  /** Like {@link #growth}, for {@link #treeHeapBytes}. */
  public long heapGrowth(Command command) {
    return new Growth(this, keys -> keys.dataBytes() - keys.largeValueBytes()).of(command);
  }

  /** Returns the part of {@link #treeBytes} that is in the heap. */
  public long treeHeapBytes() {
    return treeBytes() - largeValueBytes();
  }

  @Override
  public StorageState storage() {
    return cluster.storage();
  }

  @Override
  public PrefixQuotas quotas() {
    return storage().quotas();
  }

  @Override
  public long usedBytes(PrefixQuota quota) {
    return QuotaCheck.usedBytes(root, quota);
  }

  /**
   * Returns the refusal by a quota that has no room for the {@link #growth} of a command. This is
   * an estimate, because only applying the command decides whether it fits.
   */
  public Optional<Outcome> expectedQuotaRefusal(Command command) {
    if (command instanceof Command.WithCaller withCaller) {
      return expectedQuotaRefusal(withCaller.command());
    }
    long growth = growth(command);
    for (PrefixQuota quota : quotas().list().reversed()) {
      long room = Math.max(0, quota.limitBytes() - usedBytes(quota));
      if (growth > room && Growth.ofPrefix(this, quota).of(command) > room) {
        return Optional.of(
            command instanceof Command.Operate
                ? new Outcome.OverQuota(quota)
                : new Outcome.Refused(V2Error.of(quota, index)));
      }
    }
    return Optional.empty();
  }

  /** Returns a revision that the store had reached at {@code clusterTime}; 0 if none is known. */
  public long revisionAtTime(long clusterTime) {
    return clusterTime >= stamp.clusterTime()
        ? revision()
        : storage().times().revisionAt(clusterTime);
  }

  @Override
  public Optional<Lease> lease(long id) {
    return Optional.ofNullable(leases.findOrNull(id));
  }

  /** Returns the number of v3 keys, in constant time. */
  public int keyCount() {
    return root.keys();
  }

  @Override
  public KeyBrowser browser() {
    return new TreeBrowser(root, leases);
  }

  @Override
  public long leaseBytes() {
    return leases.heapBytes();
  }

  @Override
  public int leaseCount() {
    return leases.size();
  }

  @Override
  public Iterable<Lease> leasesFrom(long id) {
    return leases.from(id);
  }

  /** Returns the v2 event history, for watches that start in the past. */
  public EventHistory history() {
    return history;
  }

  @Override
  public ChangeHistory changes() {
    return changes;
  }

  @Override
  public Optional<OldKeys> keysAt(long revision, List<KeyRange> ranges, long heapBytesMax) {
    require(revision <= index && canReadAt(revision), "revision %d can't be read", revision);
    return changes.keysAt(revision, ranges, root, heapBytesMax);
  }

  /**
   * Returns this key space with all v3 keys of an older revision, without a limit on the heap.
   * Returns empty if the history does not reach back that far.
   */
  public Optional<KeySpace> at(long revision) {
    return canReadAt(revision)
        ? keysAt(revision, List.of(KeyRange.ALL), Long.MAX_VALUE).map(this::withKeys)
        : Optional.empty();
  }

  @Override
  public ChangeSearch.Result searchChanges(ChangeSearch.Query query) {
    return ChangeSearch.run((PagedHistory) changes, root, query);
  }

  @Override
  public UsageSearch.Result searchUsage(UsageSearch.Query query) {
    return UsageSearch.run(changes, root, query);
  }

  @Override
  public boolean canReadAt(long revision) {
    return revision == revision()
        || (changes.reaches(revision) && storage().gapAt(revision).isEmpty());
  }

  /** Returns a key space that is only for reading {@code old}: all but its keys is current. */
  public KeySpace withKeys(OldKeys old) {
    return new KeySpace(index, stamp, old.root(), leases, history, changes, stats, cluster, auth);
  }

  /**
   * Whether the leader has to propose a {@link Command.Sync}: either a TTL has run out, or there
   * are TTLs and no entry has recorded the cluster time for a while. A new or restarted leader
   * knows only the time in the log, so any unrecorded time prolongs the life of keys.
   */
  public boolean wantsSync(long clusterTime) {
    if (storage().isJumpDue()) {
      return false; // An expiry would take a revision that clients may have seen.
    }
    boolean endsLeases = !supports(CommandVersion.LEASE_CLOCK);
    long next = endsLeases ? nextExpiry().orElse(Deadline.NEVER) : root.earliestDeadline();
    return next != Deadline.NEVER
        && clusterTime >= Math.min(next, stamp.clusterTime() + STAMP_INTERVAL_MILLIS);
  }

  /** The cluster time at which the first lease may expire; empty if there are no leases. */
  public OptionalLong nextLeaseCheck() {
    long earliest = leases.earliestCheck();
    return earliest == Deadline.NEVER ? OptionalLong.empty() : OptionalLong.of(earliest);
  }

  @Override
  public LeaseClock leaseClock() {
    return leases.clock();
  }

  /** The cluster time at which the first TTL or lease may expire, in milliseconds. */
  public OptionalLong nextExpiry() {
    long earliest = Math.min(root.earliestDeadline(), leases.earliestCheck());
    return earliest == Deadline.NEVER ? OptionalLong.empty() : OptionalLong.of(earliest);
  }

  /** Returns the applied Raft configuration. */
  public Membership membership() {
    return cluster.membership();
  }

  /** Returns the members as {@code /v2/members} shows them, ordered by id. */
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

  public boolean supports(CommandVersion wanted) {
    return commandVersion() >= wanted.number;
  }

  /**
   * Whether this is a new cluster that will reach command version {@code wanted} as soon as a
   * quorum of its founders has started. False if any member has started with an older program.
   */
  public boolean isFounding(int wanted) {
    return cluster.isFounding(wanted);
  }

  /** Whether the member has published a command version below that of the cluster. */
  public boolean hasPublishedOlderVersion(MemberId member) {
    ClusterState.Attributes attributes = cluster.published().get(member);
    return attributes != null && attributes.commandVersion() < commandVersion();
  }

  /** Whether the leader has to append a {@link Command.RaiseVersion} to {@code wanted}. */
  public boolean wantsVersion(int wanted) {
    return cluster.isFounding(wanted) && cluster.hasQuorumPublished();
  }

  @Override
  public String unsupportedVersionMessage(int wanted) {
    return NOT_UPGRADED
        + "every member has to run a version of Conclave that supports this"
        + " request, but "
        + String.join(", ", cluster.membersBelow(wanted))
        + "; start these members with a newer version and without --hold-version, or remove those"
        + " that are lost";
  }

  @Override
  public AttributeLog attributes() {
    return attributes;
  }

  @Override
  public AuthState auth() {
    return auth;
  }

  /** Returns the secret by which members sign and check simple tokens. No client may see it. */
  public TokenSecret tokenSecret() {
    return cluster.tokenSecretInForce();
  }

  /** Whether the leader has to append a {@link Command.SetTokenSecret}. Only users need one. */
  public boolean wantsTokenSecret() {
    return supports(CommandVersion.TOKEN_SECRET)
        && cluster.tokenSecret().key().isEmpty()
        && !auth.users().isEmpty();
  }

  @Override
  public boolean allows(Caller caller, Command command) {
    return rights().allow(new Command.WithCaller(caller, false, false, command));
  }

  /** Whether {@code rights} cover what a v1 or v2 read of {@code key} returns. */
  public boolean allowsGet(PathRights rights, KeyPath key) {
    if (rights.readsKey() && rights.readsBelow()) {
      return true;
    }
    Node node = root.descendantOrNull(key.names());
    return node == null || (node.isDirectory() ? rights.readsBelow() : rights.readsKey());
  }

  @Override
  public boolean allowsKeysOf(Caller caller, long lease) {
    return !auth.isEnabled() || rights().allowKeysOfLease(caller, lease, false);
  }

  /** Requests are checked by the latest rules, also while other members are not upgraded yet. */
  private Rights rights() {
    return new Rights(auth, leases, root, CommandVersion.STRICT_RIGHTS.number);
  }

  /** Returns all nodes but the root for a snapshot, depth first, with children ordered by name. */
  public StoredNodes storedNodes() {
    return new StoredNodes(root);
  }

  /** Returns the snapshot header: index, time, history size, statistics and cluster state. */
  public StoredHeader storedHeader() {
    return new StoredHeader(
        index, stamp, history.limits().eventsMax(), history.size(), stats, cluster);
  }

  /** True if both hold the same replicated state, regardless of how it was reached. */
  @Override
  public boolean equals(Object other) {
    if (this == other) {
      return true;
    }
    return other instanceof KeySpace that
        && storedHeader().equals(that.storedHeader())
        && leases.equals(that.leases)
        && auth.equals(that.auth)
        && LazyList.areEqual(storedNodes(), that.storedNodes())
        && history.equals(that.history)
        && changes.equals(that.changes);
  }

  @Override
  public int hashCode() {
    return storedHeader().hashCode();
  }

  /** Gives the estimates in this package the tree behind a view. */
  static KeySpace behind(ReadView view) {
    return (KeySpace) view;
  }

  Directory root() {
    return root;
  }

  /** Whether v2 has written in a directory among the first {@code namesMax} top-level names. */
  public boolean hasDirectoryOfV2(int namesMax) {
    return root.hasDirectoryOfV2(namesMax);
  }

  Leases leases() {
    return leases;
  }

  ClusterState cluster() {
    return cluster;
  }
}
