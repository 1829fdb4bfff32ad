package io.conclave.etcd.v3;

import io.conclave.api.auth.Passwords;
import io.conclave.auth.Role;
import io.conclave.auth.Scope;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.etcd.v3.AuthRecords.Permission;
import io.conclave.etcd.v3.AuthRecords.RoleRecord;
import io.conclave.etcd.v3.AuthRecords.UserRecord;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.AuthDisableRequest;
import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthRoleDeleteRequest;
import io.conclave.net.grpc.AuthRoleGrantPermissionRequest;
import io.conclave.net.grpc.AuthRoleRevokePermissionRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserChangePasswordRequest;
import io.conclave.net.grpc.AuthUserDeleteRequest;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.AuthUserRevokeRoleRequest;
import io.conclave.net.grpc.LoggedHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/**
 * Applies logged changes of users and roles to etcd's records. It follows etcd's rules rather than
 * ours, because they differ for {@code root}, and because the exact count of successful changes
 * decides whether etcd accepted a later write.
 *
 * @see "etcd 3.4 auth/store.go, etcdserver/etcdserverpb/raft_internal.proto"
 */
final class AuthReplay {

  /** etcd's default. The log does not record {@code --bcrypt-cost}. */
  private static final int BCRYPT_COST = 10;

  private final AuthRecords records;
  private final boolean isBefore35;
  private final int minor;
  private final long storedRevision;
  private final boolean wasEnabled;

  /**
   * Before 3.3.21 and 3.4.8, only a write of keys moved the consistent index. The database may
   * therefore contain the changes up to the first such write already.
   */
  private boolean mayRepeat;

  AuthReplay(AuthRecords records, boolean isBefore35, int minor) {
    this.minor = minor;
    this.records = records;
    this.isBefore35 = isBefore35;
    this.storedRevision = records.revision;
    this.wasEnabled = records.isEnabled;
    this.mayRepeat = isBefore35;
  }

  /** Notes that an entry has changed keys, so that the database contains no later entry. */
  void keysChanged() {
    mayRepeat = false;
  }

  /** Returns whether the sender of a request may change users and roles. */
  boolean allows(LoggedHeader header) {
    return !records.isEnabled || hasRootRole(header.user());
  }

  /** Applies a request, and returns whether users, roles or the switch changed. */
  boolean apply(AuthService.Request request, LoggedHeader header) throws IOException {
    if (request instanceof AuthEnableRequest) {
      return enable();
    }
    boolean changed =
        switch (request) {
          case AuthDisableRequest disable -> disable();
          case AuthUserAddRequest add -> addUser(add, header);
          case AuthUserDeleteRequest delete ->
              !isProtected(delete.nameBytes()) && records.users.remove(delete.nameBytes()) != null;
          case AuthUserChangePasswordRequest change -> changePassword(change, header);
          case AuthUserGrantRoleRequest grant -> grantRole(grant.userBytes(), grant.roleBytes());
          case AuthUserRevokeRoleRequest revoke ->
              !(isProtected(revoke.nameBytes()) && isProtected(revoke.roleBytes()))
                  && revokeRole(revoke.nameBytes(), revoke.roleBytes());
          case AuthRoleAddRequest add -> addRole(add.nameBytes());
          case AuthRoleGrantPermissionRequest grant ->
              grant.perm().isPresent()
                  && grantPermission(grant.nameBytes(), Permission.of(grant.perm().get()));
          case AuthRoleRevokePermissionRequest revoke ->
              revokePermission(revoke.roleBytes(), new Scope(revoke.key(), revoke.rangeEnd()));
          case AuthRoleDeleteRequest delete -> deleteRole(delete.roleBytes());
          default -> false;
        };
    // Counting a change twice would make all later writes look stale, and so lose them.
    boolean isCounted =
        mayRepeat && header.authRevision() > 0 && header.authRevision() < storedRevision;
    records.revision += changed && !isCounted ? 1 : 0;
    return changed;
  }

  private boolean hasRootRole(Bytes name) {
    UserRecord user = records.users.get(name);
    return user != null && user.roles().contains(Role.ROOT);
  }

  private boolean isProtected(Bytes userOrRole) {
    return records.isEnabled && userOrRole.equals(User.ROOT);
  }

  private boolean enable() {
    if (records.isEnabled || !hasRootRole(User.ROOT)) {
      return false;
    }
    records.isEnabled = true;
    if (mayRepeat && wasEnabled) {
      records.revision = storedRevision; // etcd commits its database after this request.
    }
    return true;
  }

  private boolean disable() {
    boolean changed = records.isEnabled;
    records.isEnabled = false;
    return changed;
  }

  private boolean addRole(Bytes name) {
    return !name.isEmpty()
        && records.roles.putIfAbsent(name, new RoleRecord(List.of(), Bytes.EMPTY)) == null;
  }

  private boolean addUser(AuthUserAddRequest request, LoggedHeader header) {
    Bytes name = request.nameBytes();
    if (name.isEmpty() || records.users.containsKey(name)) {
      return false;
    }
    var user =
        new UserRecord(Bytes.EMPTY, List.of(), request.optionsOrEmpty().noPassword(), Bytes.EMPTY);
    return putWithPassword(
        name, user, request.passwordBytes(), request.hashedPasswordBytes(), header);
  }

  private boolean changePassword(AuthUserChangePasswordRequest request, LoggedHeader header) {
    Bytes name = request.nameBytes();
    UserRecord user = records.users.get(name);
    return user != null
        && putWithPassword(
            name, user, request.passwordBytes(), request.hashedPasswordBytes(), header);
  }

  /** etcd 3.5 logs the hash in base64, and earlier versions log the password itself. */
  private boolean putWithPassword(
      Bytes name, UserRecord user, Bytes password, Bytes base64, LoggedHeader header) {
    Bytes hash;
    if (user.noPassword()) {
      hash = Bytes.EMPTY;
    } else if (base64.isEmpty() && (isBefore35 || !password.isEmpty())) {
      // The request's id is unique, and every reader of this log derives the same hash from it.
      byte[] salt = ByteBuffer.allocate(16).putLong(header.id()).putLong(records.revision).array();
      hash = Passwords.hash(password, BCRYPT_COST, salt);
    } else {
      try {
        hash = Bytes.adopt(Base64.getDecoder().decode(base64.unsafeArray()));
      } catch (IllegalArgumentException rejectedByEtcd) {
        return false;
      }
    }
    records.users.put(name, new UserRecord(hash, user.roles(), user.noPassword(), Bytes.EMPTY));
    return true;
  }

  private boolean grantRole(Bytes name, Bytes role) {
    UserRecord user = records.users.get(name);
    boolean exists = role.equals(Role.ROOT) || records.roles.containsKey(role);
    if (user == null || !exists || user.roles().contains(role)) {
      return false;
    }
    List<Bytes> roles = Stream.concat(user.roles().stream(), Stream.of(role)).sorted().toList();
    records.users.put(name, user.withRoles(roles));
    return true;
  }

  private boolean revokeRole(Bytes name, Bytes role) {
    UserRecord user = records.users.get(name);
    if (user == null || !user.roles().contains(role)) {
      return false;
    }
    List<Bytes> roles = user.roles().stream().filter(each -> !each.equals(role)).toList();
    records.users.put(name, user.withRoles(roles));
    return true;
  }

  /** Only the first permission that starts at the same key is replaced, as in etcd. */
  private boolean grantPermission(Bytes name, Permission granted) throws IOException {
    RoleRecord role = records.roles.get(name);
    Bytes key = granted.keys().key();
    boolean coversKeys = !key.isEmpty() && new KeyRange(key, granted.keys().end()).contains(key);
    if (role == null || (!coversKeys && AddedCheck.PERMISSION_RANGE.isCertainIn(minor))) {
      return false;
    }
    if (!coversKeys) {
      AddedCheck.PERMISSION_RANGE.requireAbsentIn(minor);
    }
    List<Permission> all = new ArrayList<>(role.permissions());
    int first = (int) all.stream().filter(each -> each.keys().key().compareTo(key) < 0).count();
    if (first < all.size() && all.get(first).keys().equals(granted.keys())) {
      all.set(first, granted);
    } else {
      all.add(granted);
      all.sort((one, other) -> one.keys().key().compareTo(other.keys().key()));
    }
    records.roles.put(name, new RoleRecord(all, role.original()));
    return true;
  }

  private boolean revokePermission(Bytes name, Scope keys) {
    RoleRecord role = records.roles.get(name);
    if (role == null) {
      return false;
    }
    List<Permission> kept =
        role.permissions().stream().filter(each -> !each.keys().equals(keys)).toList();
    records.roles.put(name, new RoleRecord(kept, role.original()));
    return kept.size() < role.permissions().size();
  }

  private boolean deleteRole(Bytes name) {
    if (isProtected(name) || records.roles.remove(name) == null) {
      return false;
    }
    List.copyOf(records.users.keySet()).forEach(user -> revokeRole(user, name));
    return true;
  }
}
