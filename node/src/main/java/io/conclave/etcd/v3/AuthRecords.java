package io.conclave.etcd.v3;

import static io.conclave.etcd.format.StoredMessages.decode;
import static io.conclave.etcd.v3.EtcdExport.number;

import io.conclave.auth.Scope;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.format.BoltFile;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.StoredRole;
import io.conclave.net.grpc.StoredUser;
import io.conclave.net.grpc.UserAddOptions;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The content of etcd's buckets {@code auth}, {@code authUsers} and {@code authRoles}, in etcd's
 * terms.
 */
final class AuthRecords {
  private static final String AUTH = "auth";
  private static final String USERS = "authUsers";
  private static final String ROLES = "authRoles";
  private static final String ENABLED = "authEnabled";
  private static final String REVISION = "authRevision";
  private static final Bytes TRUE = Bytes.adopt(new byte[] {1});
  private static final Bytes FALSE = Bytes.adopt(new byte[] {0});

  final NavigableMap<Bytes, UserRecord> users = new TreeMap<>();
  final NavigableMap<Bytes, RoleRecord> roles = new TreeMap<>();
  boolean isEnabled;

  /** Counts the changes. etcd rejects a request that was authenticated at an older revision. */
  long revision = 1;

  /** Whether the database began as a snapshot file of Conclave. */
  boolean isFromConclave;

  /**
   * A user.
   *
   * @param roles sorted, because etcd searches them by bisection
   */
  record UserRecord(Bytes hash, List<Bytes> roles, boolean noPassword, Bytes original) {
    UserRecord withRoles(List<Bytes> others) {
      return new UserRecord(hash, others, noPassword, original);
    }

    @Override
    public String toString() {
      return "UserRecord" + roles; // The hash must never be logged.
    }
  }

  /**
   * A role.
   *
   * @param permissions sorted by their first key
   */
  record RoleRecord(List<Permission> permissions, Bytes original) {}

  /** The permission to read or write a key or a range of keys. */
  record Permission(long type, Scope keys) {
    static final long READ = 0;
    static final long WRITE = 1;
    static final long BOTH = 2;

    static Permission of(io.conclave.net.grpc.Permission message) {
      return new Permission(message.permTypeNumber(), new Scope(message.key(), message.rangeEnd()));
    }

    io.conclave.net.grpc.Permission message() {
      return new io.conclave.net.grpc.Permission()
          .permTypeNumber(type)
          .key(keys.key())
          .rangeEnd(keys.end());
    }

    /** etcd sorts an empty key after all others, so a permission that starts there is void. */
    boolean allows(boolean write) {
      return !keys.key().isEmpty() && (type == BOTH || type == (write ? WRITE : READ));
    }
  }

  /** Returns the revision that an export of these records has. */
  long exportRevision() {
    return 1L + users.size() + roles.size();
  }

  /** Whether Conclave saved these records, and etcd has granted or revoked nothing since. */
  boolean isAsSaved() {
    return isFromConclave && revision == exportRevision();
  }

  static AuthRecords read(BoltFile database) throws IOException {
    var records = new AuthRecords();
    records.isFromConclave = database.hasBucket(ConclaveBucket.NAME);
    records.isEnabled = database.get(AUTH, ENABLED).filter(TRUE::equals).isPresent();
    Bytes revision = database.get(AUTH, REVISION).orElse(number(1));
    if (revision.length() != Long.BYTES) {
      throw new MalformedData("the revision of the users and roles does not have 8 bytes");
    }
    records.revision = Math.max(1, revision.asBuffer().getLong());
    database.forEach(USERS, (name, user) -> records.users.put(name, user(user)));
    database.forEach(ROLES, (name, role) -> records.roles.put(name, role(role)));
    return records;
  }

  private static UserRecord user(Bytes encoded) {
    StoredUser user = decode(StoredUser::parse, encoded);
    return new UserRecord(
        user.passwordHash(),
        user.rolesBytes(),
        user.optionsOrEmpty().noPassword(),
        user.original());
  }

  private static RoleRecord role(Bytes encoded) {
    StoredRole role = decode(StoredRole::parse, encoded);
    return new RoleRecord(
        role.permissions().stream().map(Permission::of).toList(), role.original());
  }

  /** Returns the entries of the three buckets, by the bucket's name. */
  SortedMap<String, SortedMap<Bytes, Bytes>> buckets() {
    SortedMap<String, SortedMap<Bytes, Bytes>> buckets = new TreeMap<>();
    List.of(AUTH, USERS, ROLES).forEach(name -> buckets.put(name, new TreeMap<>()));
    buckets.get(AUTH).put(Bytes.utf8(ENABLED), isEnabled ? TRUE : FALSE);
    buckets.get(AUTH).put(Bytes.utf8(REVISION), number(revision));
    users.forEach((name, user) -> buckets.get(USERS).put(name, encode(name, user)));
    roles.forEach((name, role) -> buckets.get(ROLES).put(name, encode(name, role)));
    return buckets;
  }

  private static Bytes encode(Bytes name, UserRecord user) {
    // Some releases of etcd fail on a user without options, so even empty ones are written.
    return Protobuf.encode(
        new StoredUser()
            .name(name)
            .passwordHash(user.hash)
            .rolesBytes(user.roles)
            .options(new UserAddOptions().noPassword(user.noPassword))
            .original(user.original));
  }

  private static Bytes encode(Bytes name, RoleRecord role) {
    var permissions =
        role.permissions.stream()
            .map(Permission::message)
            .filter(each -> each.encodedBytes() > 0)
            .toList();
    return Protobuf.encode(
        new StoredRole().name(name).permissions(permissions).original(role.original));
  }
}
