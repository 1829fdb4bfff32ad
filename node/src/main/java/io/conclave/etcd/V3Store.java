package io.conclave.etcd;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.Message;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * A model of etcd's v3 store that is just detailed enough to decide which keys, users and roles
 * exist. It loads etcd's database and then applies the log entries that the database lacks. It
 * keeps the revisions of keys and digests of their values, because transactions compare them.
 *
 * <p>The numbers of the protobuf fields are those of etcd's {@code raft_internal.proto}, {@code
 * rpc.proto} and {@code kv.proto}.
 */
final class V3Store {
  /** A key of bucket {@code key} is a revision of 17 bytes; a deletion has one byte more. */
  private static final int REVISION_BYTES = 17;

  private static final int DIGEST_BYTES = 32;

  /** Estimated heap for one key, without its name. */
  private static final int KEY_OVERHEAD_BYTES = 256;

  private static final int TXN_DEPTH_MAX = 128;
  private static final Bytes ROOT = Bytes.utf8("root");
  private static final Bytes ZERO_BYTE = Bytes.adopt(new byte[1]);

  // Fields of InternalRaftRequest.
  private static final int V2 = 2;
  private static final int PUT = 4;
  private static final int DELETE_RANGE = 5;
  private static final int TXN = 6;
  private static final int LEASE_GRANT = 8;
  private static final int LEASE_REVOKE = 9;
  private static final int HEADER = 100;
  private static final int AUTH_ENABLE = 1000;
  private static final int AUTH_DISABLE = 1011;
  private static final int USER_ADD = 1100;
  private static final int USER_DELETE = 1101;
  private static final int ROLE_ADD = 1200;
  private static final int ROLE_DELETE = 1203;

  private static final List<Integer> NEED_PERMISSION =
      List.of(PUT, DELETE_RANGE, TXN, LEASE_REVOKE, AUTH_DISABLE, USER_DELETE, ROLE_DELETE);

  // Fields of RequestOp.
  private static final int OP_RANGE = 1;
  private static final int OP_PUT = 2;
  private static final int OP_DELETE_RANGE = 3;
  private static final int OP_TXN = 4;

  private final long bytesMax;
  private final NavigableMap<Bytes, Key> keys = new TreeMap<>();
  private final Map<Long, Set<Bytes>> keysByLease = new HashMap<>();
  private final Set<Long> leases = new HashSet<>();
  private final Set<Bytes> users = new HashSet<>();
  private final Set<Bytes> roles = new HashSet<>();
  private boolean authEnabled;
  private long revision = 1;
  private long bytes;

  /** Whether the replay has ended at a request that etcd may have denied. */
  private boolean stopped;

  /**
   * The state of one key.
   *
   * @param digest see {@link V3Store#digest}
   */
  private record Key(long created, long modified, long version, Bytes digest, long lease) {
    static final Key ABSENT = new Key(0, 0, 0, Bytes.EMPTY, 0);
  }

  /**
   * Creates an empty store.
   *
   * @param bytesMax limit on the heap for the keys that exist at one time
   */
  V3Store(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** The index of the last log entry that {@code database} includes. */
  static long appliedIndex(BoltFile database) throws IOException {
    return database.get("meta", "consistent_index").map(V3Store::number).orElse(0L);
  }

  /** Loads a database into this empty store. */
  void load(BoltFile database) throws IOException {
    revision = database.get("meta", "finishedCompactRev").map(V3Store::number).orElse(1L);
    database.forEach("key", this::loadRevision);
    database.forEach("lease", (id, lease) -> leases.add(number(id)));
    database.forEach("authUsers", (name, user) -> users.add(name));
    database.forEach("authRoles", (name, role) -> roles.add(name));
    authEnabled = !database.get("auth", "authEnabled").orElse(ZERO_BYTE).equals(ZERO_BYTE);
  }

  private void loadRevision(Bytes at, Bytes encoded) throws IOException {
    revision = Math.max(revision, number(at));
    Message stored = Message.of(encoded);
    if (at.length() > REVISION_BYTES) {
      remove(stored.bytes(1));
    } else {
      Bytes digest = digest(stored.bytes(5));
      store(
          stored.bytes(1),
          new Key(stored.number(2), stored.number(3), stored.number(4), digest, stored.number(6)));
    }
  }

  private static long number(Bytes bigEndian) {
    if (bigEndian.length() < Long.BYTES) {
      throw new MalformedData("a number has fewer than 8 bytes");
    }
    return bigEndian.asBuffer().getLong();
  }

  /**
   * Applies the data of one log entry. Permissions are not modelled: the replay stops at the first
   * change that etcd may have denied, which leaves authentication enabled in the result.
   *
   * @throws IOException if the effect of the entry can't be determined
   */
  void apply(Bytes entry) throws IOException {
    Message request = Message.of(entry);
    if (stopped || request.has(V2)) {
      return;
    }
    if (authEnabled
        && !request.message(HEADER).bytes(2).equals(ROOT)
        && NEED_PERMISSION.stream().anyMatch(request::has)) {
      stopped = true;
      return;
    }
    for (Message.Field field : request.fields()) {
      switch (field.number()) {
        case PUT -> write(List.of(new Message.Field(OP_PUT, 0, field.bytes())));
        case DELETE_RANGE -> write(List.of(new Message.Field(OP_DELETE_RANGE, 0, field.bytes())));
        case TXN -> write(chosenOperations(request.message(TXN), 0));
        case LEASE_GRANT -> leases.add(request.message(LEASE_GRANT).number(2));
        case LEASE_REVOKE -> revoke(request.message(LEASE_REVOKE).number(1));
        case AUTH_ENABLE -> authEnabled |= users.contains(ROOT);
        case AUTH_DISABLE -> authEnabled = false;
        case USER_ADD -> users.add(request.message(USER_ADD).bytes(1));
        case USER_DELETE -> users.remove(request.message(USER_DELETE).bytes(1));
        case ROLE_ADD -> roles.add(request.message(ROLE_ADD).bytes(1));
        case ROLE_DELETE -> roles.remove(request.message(ROLE_DELETE).bytes(1));
        default -> {} // Other requests create and remove nothing.
      }
    }
  }

  /** Evaluates all comparisons, nested ones too, in the state before the transaction. */
  private List<Message.Field> chosenOperations(Message txn, int depth) throws IOException {
    if (depth > TXN_DEPTH_MAX) {
      throw new IOException("a transaction in the log is nested too deeply");
    }
    boolean succeeded = true;
    for (Message compare : txn.messages(1)) {
      succeeded = succeeded && holds(compare);
    }
    List<Message.Field> chosen = new ArrayList<>();
    for (Message operation : txn.messages(succeeded ? 2 : 3)) {
      chosen.addAll(
          operation.has(OP_TXN)
              ? chosenOperations(operation.message(OP_TXN), depth + 1)
              : operation.fields());
    }
    return chosen;
  }

  private boolean holds(Message compare) throws IOException {
    var found = range(compare.bytes(3), compare.bytes(64)).values();
    long relation = compare.number(1); // equal, greater, less, not equal
    int target = (int) compare.number(2);
    for (Key key : found.isEmpty() ? List.of(Key.ABSENT) : found) {
      int order =
          switch (target) {
            case 0 -> Long.compare(key.version, compare.number(4));
            case 1 -> Long.compare(key.created, compare.number(5));
            case 2 -> Long.compare(key.modified, compare.number(6));
            case 3 -> compareValues(key.digest, compare.bytes(7), relation == 1 || relation == 2);
            case 4 -> Long.compare(key.lease, compare.number(8));
            default -> 0;
          };
      boolean holds =
          switch ((int) relation) {
            case 0 -> order == 0;
            case 1 -> order > 0;
            case 2 -> order < 0;
            case 3 -> order != 0;
            default -> true;
          };
      if (!holds || target == 3 && found.isEmpty()) { // A missing key has no value to compare.
        return false;
      }
    }
    return true;
  }

  private static int compareValues(Bytes digest, Bytes value, boolean needsOrder)
      throws IOException {
    if (needsOrder && digest.length() > DIGEST_BYTES) {
      throw new IOException("a transaction in the log depends on the order of long values");
    }
    return digest.compareTo(needsOrder ? value : digest(value));
  }

  /** Applies all operations at one revision, or none if etcd rejects one of them. */
  private void write(List<Message.Field> operations) throws IOException {
    for (Message.Field operation : operations) {
      if (isRejected(operation.number(), Message.of(operation.bytes()))) {
        return;
      }
    }
    boolean changed = false;
    for (Message.Field operation : operations) {
      Message request = Message.of(operation.bytes());
      if (operation.number() == OP_PUT) {
        put(request);
        changed = true;
      } else if (operation.number() == OP_DELETE_RANGE) {
        changed |= removeAll(range(request.bytes(1), request.bytes(2)).keySet());
      }
    }
    revision += changed ? 1 : 0;
  }

  private boolean isRejected(int operation, Message request) throws IOException {
    if (operation == OP_RANGE && request.number(4) > 0) {
      throw new IOException("a transaction in the log depends on an older revision");
    }
    boolean needsKey = request.isTrue(5) || request.isTrue(6);
    return operation == OP_PUT
        && (needsKey && !keys.containsKey(request.bytes(1))
            || request.number(3) != 0 && !leases.contains(request.number(3)));
  }

  private void put(Message put) throws IOException {
    Key old = keys.getOrDefault(put.bytes(1), Key.ABSENT);
    long created = old.version == 0 ? revision + 1 : old.created;
    Bytes digest = put.isTrue(5) ? old.digest : digest(put.bytes(2));
    long lease = put.isTrue(6) ? old.lease : put.number(3);
    store(put.bytes(1), new Key(created, revision + 1, old.version + 1, digest, lease));
  }

  private void revoke(long lease) {
    if (leases.remove(lease) && removeAll(keysByLease.getOrDefault(lease, Set.of()))) {
      revision++;
    }
  }

  private Map<Bytes, Key> range(Bytes key, Bytes end) {
    if (end.isEmpty()) {
      return keys.subMap(key, true, key, true);
    }
    if (end.equals(ZERO_BYTE)) {
      return keys.tailMap(key, true);
    }
    return key.compareTo(end) < 0 ? keys.subMap(key, end) : Collections.emptyMap();
  }

  private void store(Bytes name, Key key) throws IOException {
    remove(name);
    bytes += KEY_OVERHEAD_BYTES + name.length();
    if (bytes > bytesMax) {
      throw new IOException("it has or had more than " + keys.size() + " v3 keys");
    }
    keys.put(name, key);
    if (key.lease != 0) {
      keysByLease.computeIfAbsent(key.lease, first -> new HashSet<>()).add(name);
    }
  }

  private boolean removeAll(Set<Bytes> names) {
    List<Bytes> copy = List.copyOf(names);
    copy.forEach(this::remove);
    return !copy.isEmpty();
  }

  private void remove(Bytes name) {
    Key old = keys.remove(name);
    if (old != null) {
      bytes -= KEY_OVERHEAD_BYTES + name.length();
      keysByLease.computeIfPresent(
          old.lease, (lease, names) -> names.remove(name) && names.isEmpty() ? null : names);
    }
  }

  /**
   * Returns a short value unchanged, and for a longer one its SHA-256 plus a byte that marks it as
   * a hash.
   */
  private static Bytes digest(Bytes value) {
    if (value.length() <= DIGEST_BYTES) {
      return value;
    }
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(value.unsafeArray());
      return Bytes.adopt(hash).concat(ZERO_BYTE);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every JVM has SHA-256", impossible);
    }
  }

  /**
   * Describes what a takeover would lose, such as {@code 3 keys} and {@code 1 user}. Deleted keys
   * and leases without keys don't count.
   */
  List<String> contents() {
    List<String> contents = new ArrayList<>();
    count(contents, keys.size(), "key", "keys");
    count(contents, keysByLease.size(), "lease with keys", "leases with keys");
    count(contents, users.size(), "user", "users");
    count(contents, roles.size(), "role", "roles");
    if (authEnabled) {
      contents.add("authentication enabled");
    }
    return contents;
  }

  private static void count(List<String> contents, int count, String singular, String plural) {
    if (count > 0) {
      contents.add(count + " " + (count == 1 ? singular : plural));
    }
  }
}
