package io.conclave.etcd;

import io.conclave.api.v2.AuthJsonReader.GivenRole;
import io.conclave.api.v2.AuthJsonReader.GivenUser;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.etcd.EtcdStore.Event;
import io.conclave.etcd.EtcdStore.Node;
import io.conclave.etcd.EtcdStore.View;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.StoreDigest;
import io.conclave.etcd.v3.V3Import;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyEvent.Action;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.state.ClusterState;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceRestore;
import io.conclave.keyspace.state.StoreStats;
import io.conclave.keyspace.state.StoredHeader;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/**
 * The contents of an etcd member's data directory or snapshot file, converted to a Conclave key
 * space.
 *
 * @param tree the keys, index, events, users and roles; its stamp is the time at which the log ends
 * @param position the position of the last log entry
 * @param term the newest Raft term that the source records
 * @param version the cluster version
 * @param clusterId the cluster id, unsigned; 0 for etcd 0.4, which has none
 * @param memberId the member id, unsigned; 0 for etcd 0.4
 * @param members the cluster's members at the end of the log; empty for a snapshot file
 * @param hasV3Data whether {@code tree} includes a v3 store, and so must continue at its revision
 * @param servedV2 whether the v2 store has data, or etcd served it by default, as before 3.4
 * @param fingerprint with v3 data, a digest of {@code tree} that is equal for all members with the
 *     same content; otherwise the member and its log position
 * @param warnings sentences for the operator about what did not arrive unchanged
 * @param digest present if there are other members with whose v3 stores this one can be compared
 */
public record EtcdData(
    KeySpace tree,
    LogPosition position,
    long term,
    String version,
    long clusterId,
    long memberId,
    List<Member> members,
    Counts counts,
    boolean hasV3Data,
    boolean servedV2,
    String fingerprint,
    List<String> warnings,
    Optional<StoreDigest> digest) {

  /** A member of the old cluster, with its unsigned id. */
  public record Member(long id, String name, List<String> peerUrls, boolean learner) {}

  /** The numbers of keys, nodes with a TTL, users and roles. */
  public record Counts(long keys, long withTtl, int users, int roles) {
    /** Returns a text such as {@code 12345 keys, 87 with a TTL, 4 users and 6 roles}. */
    @Override
    public String toString() {
      return "%d keys, %d with a TTL, %d users and %d roles".formatted(keys, withTtl, users, roles);
    }
  }

  /**
   * Reads a file of {@code etcdctl snapshot save}, or a copy of {@code member/snap/db}. Such a file
   * names neither a cluster nor a log position.
   *
   * @throws IOException if the file is damaged or not etcd's; the message is one sentence
   */
  public static EtcdData ofSnapshotFile(Path file, ImportOptions options) throws IOException {
    V3Import.Imported imported = V3Import.ofSnapshotFile(file, options);
    return of(imported, new LogPosition(1, 1), imported.term(), "3", 0, 0, List.of(), false);
  }

  /** Returns this data with the tree that results from joining it with a v3 store. */
  EtcdData with(V3Import.Imported both) {
    // A directory that etcdctl snapshot restore has written names no version yet.
    return of(
        both,
        position,
        Math.max(term, both.term()),
        version.startsWith("2.") ? "3" : version,
        clusterId,
        memberId,
        members,
        !isEmpty() || version.matches("3\\.[0-3](\\..*)?"));
  }

  private static EtcdData of(
      V3Import.Imported imported,
      LogPosition position,
      long term,
      String version,
      long clusterId,
      long memberId,
      List<Member> members,
      boolean servedV2) {
    KeySpace tree = imported.tree();
    long withTtl = tree.storedNodes().count(StoredNode::expires);
    AuthState auth = tree.auth();
    Counts counts = new Counts(tree.keyCount(), withTtl, auth.users().size(), auth.roles().size());
    return new EtcdData(
        tree,
        position,
        term,
        version,
        clusterId,
        memberId,
        members,
        counts,
        true,
        servedV2,
        imported.fingerprint(),
        imported.warnings(),
        Optional.empty());
  }

  EtcdData withWarning(String warning) {
    List<String> all = new ArrayList<>(warnings);
    all.add(warning);
    return with(all, digest);
  }

  EtcdData withDigest(Optional<StoreDigest> ofV3) {
    return with(warnings, ofV3);
  }

  private EtcdData with(List<String> allWarnings, Optional<StoreDigest> ofV3) {
    return new EtcdData(
        tree,
        position,
        term,
        version,
        clusterId,
        memberId,
        members,
        counts,
        hasV3Data,
        servedV2,
        fingerprint,
        allWarnings,
        ofV3);
  }

  /** Whether there are neither keys nor users. */
  boolean isEmpty() {
    return counts.keys() == 0 && !tree.auth().hasBegun();
  }

  /** Returns the time at which the log ends, in milliseconds since 1970. */
  public long endMillis() {
    return tree.stamp().wallTime();
  }

  private static final long NANOS_PER_MILLI = 1_000_000;

  /** The directory among the keys in which etcd 0.4 stored its members. */
  private static final Bytes ETCD04_MEMBERS = Bytes.utf8("_etcd");

  /**
   * Converts the subtree {@code keys} of a store. The nodes are removed from the store as they are
   * converted, so that two full trees are never in memory.
   */
  static EtcdData of(
      EtcdStore store,
      String keys,
      LogPosition position,
      String version,
      long clusterId,
      long memberId,
      long endMillis)
      throws IOException {
    AuthState auth = auth(store);
    List<Member> members = members(store);
    Stamp end = new Stamp(0, endMillis);
    int history = history(store);
    var cluster = new ClusterState(Membership.EMPTY, new TreeMap<>(), "", 1);
    var restore =
        new KeySpaceRestore(
            new StoredHeader(
                store.index,
                end,
                KeySpace.HISTORY_MAX_DEFAULT,
                history,
                StoreStats.of(store.counts),
                cluster));
    if (auth.hasBegun()) {
      restore.auth(auth);
    }
    Counts counts = nodes(store.find(keys), restore, end, auth);
    for (long at = store.index - history + 1; at <= store.index; at++) {
      restore.event(event(store, at, keys));
    }
    String fingerprint = "%x-%x-%x".formatted(memberId, position.term(), position.index());
    return new EtcdData(
        restore.finish(),
        position,
        position.term(),
        version,
        clusterId,
        memberId,
        members,
        counts,
        false,
        true,
        fingerprint,
        List.of(),
        Optional.empty());
  }

  /** Returns how many of the latest indexes the event history covers. */
  private static int history(EtcdStore store) {
    var events = store.events.subMap(store.index - EtcdStore.HISTORY, false, store.index, true);
    return events.isEmpty() ? 0 : (int) (store.index - events.firstKey() + 1);
  }

  private static Counts nodes(Node top, KeySpaceRestore restore, Stamp end, AuthState auth) {
    long keys = 0;
    long withTtl = 0;
    Deque<Node> open = new ArrayDeque<>();
    open.push(top);
    while (!open.isEmpty()) {
      var next = open.element().childrenOrNull.pollFirstEntry();
      if (next == null) {
        open.remove();
        continue;
      }
      Node node = next.getValue();
      if (top.name.isEmpty() && open.size() == 1 && node.name.equals(ETCD04_MEMBERS)) {
        continue;
      }
      boolean expires = node.expires != EtcdStore.NEVER;
      restore.node(
          new StoredNode(
              open.size(),
              node.name,
              node.isDirectory(),
              node.value,
              node.created,
              node.isDirectory() ? node.created : node.modified,
              expires,
              expires ? millis(node.expires) - end.wallOffset() : 0));
      keys += node.isDirectory() ? 0 : 1;
      withTtl += expires ? 1 : 0;
      if (node.isDirectory()) {
        open.push(node);
      }
    }
    return new Counts(keys, withTtl, auth.users().size(), auth.roles().size());
  }

  private static long millis(long nanos) {
    return Math.ceilDiv(nanos, NANOS_PER_MILLI);
  }

  private static Optional<KeyEvent> event(EtcdStore store, long index, String keys) {
    Event event = store.events.get(index);
    Bytes prefix = Bytes.utf8(keys.equals("/") ? "/" : keys + "/");
    if (event == null || event.refresh() || !event.node().key().startsWith(prefix)) {
      return Optional.empty();
    }
    Event known = store.now == 0 ? event : event.at(store.now);
    Bytes key = known.node().key();
    KeyPath path = KeyPath.of(key.slice(prefix.length() - 1, key.length()));
    boolean makes = event.action() == Action.CREATE || event.action() == Action.SET;
    View before = known.beforeOrNull();
    return Optional.of(
        new KeyEvent(
            event.action(),
            view(path, known.node()),
            before == null ? null : view(path, before),
            index,
            false,
            makes && before == null));
  }

  private static NodeView view(KeyPath key, View view) {
    boolean expires = view.expires() != EtcdStore.NEVER;
    return new NodeView(
        key,
        view.valueOrNull() != null,
        view.valueOrNull() == null ? Bytes.EMPTY : view.valueOrNull(),
        view.directory(),
        expires,
        expires ? millis(view.expires()) : 0,
        expires ? Math.max(0, view.ttl()) : 0,
        List.of(),
        view.modified(),
        view.created());
  }

  private static AuthState auth(EtcdStore store) throws IOException {
    if (store.find("/2") == null) {
      return AuthState.NONE;
    }
    List<User> users = new ArrayList<>();
    for (Bytes value : values(store.find("/2/users"))) {
      GivenUser user = GivenUser.read(value).orElseThrow(() -> new IOException("a damaged user"));
      users.add(new User(user.name, user.password, user.roles));
    }
    List<Role> roles = new ArrayList<>();
    for (Bytes value : values(store.find("/2/roles"))) {
      GivenRole role = GivenRole.read(value).orElseThrow(() -> new IOException("a damaged role"));
      roles.add(new Role(role.name, role.permissions, role.grant, role.revoke));
    }
    Node enabled = store.find("/2/enabled");
    return AuthState.of(
        enabled != null && enabled.value.equals(Bytes.utf8("true")), 0, users, roles);
  }

  private static List<Bytes> values(Node directoryOrNull) {
    return directoryOrNull == null || !directoryOrNull.isDirectory()
        ? List.of()
        : directoryOrNull.childrenOrNull.values().stream().map(node -> node.value).toList();
  }

  private static List<Member> members(EtcdStore store) throws IOException {
    List<Member> members = new ArrayList<>();
    Node known = store.find(EtcdEntries.MEMBERS);
    if (known != null && known.isDirectory()) {
      for (Node member : known.childrenOrNull.values()) {
        String name = member.name.utf8();
        long id = Long.parseUnsignedLong(name, 16);
        boolean learner = false;
        List<String> urls = new ArrayList<>();
        for (Bytes value : values(member)) {
          JsonNode attributes = EtcdEntries.json(value);
          name = attributes.path("name").asString(name);
          learner |= attributes.path("isLearner").asBoolean(false);
          attributes.path("peerURLs").forEach(url -> urls.add(url.asString("")));
        }
        members.add(new Member(id, name, urls, learner));
      }
    }
    return members;
  }
}
