package io.conclave.auth;

import io.conclave.auth.AuthChange.Reason;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The users, the roles and whether authentication is enabled: an immutable value that is the same
 * on all members. {@link #apply} decides the effect or the rejection of every change, in the order
 * of etcd's checks (spec v2-auth §2 to §4).
 *
 * @param hasBegun false until the first change, even a failed one; until then there is nothing to
 *     store
 * @param switches the number of times that authentication was enabled or disabled, plus the jump of
 *     {@link EtcdTokens} after an import
 * @param rolesByName the stored roles, which include {@code root} only in a set-up that used v3
 * @see "etcd 2.3.8 etcdserver/auth/auth.go"
 */
public record AuthState(
    boolean hasBegun,
    long switches,
    boolean isEnabled,
    NameMap<User> usersByName,
    NameMap<Role> rolesByName,
    V3Marks marks) {
  /** The initial state, before any change. */
  public static final AuthState NONE =
      new AuthState(
          false, 0, false, NameMap.empty(User::bytes), NameMap.empty(Role::bytes), V3Marks.NONE);

  /** Estimated heap cost of a name in addition to its length, in bytes. */
  static final int OVERHEAD_BYTES = 64;

  /** The steps by which etcd creates its auth directories and the switch, on the first write. */
  private static final List<Step> FIRST_STEPS = Collections.nCopies(4, Step.CREATED);

  private static final Role ROOT_ROLE = Role.of(Role.ROOT, Permissions.EVERYTHING);

  public AuthState {
    if (usersByName.isEmpty() && rolesByName.isEmpty()) {
      marks = V3Marks.NONE;
    }
  }

  /**
   * Rebuilds the state that was saved in a snapshot.
   *
   * @param switches the saved value of {@link #switches}
   */
  public static AuthState of(
      boolean enabled, long switches, Collection<User> users, Collection<Role> roles) {
    NameMap<User> usersByName = NONE.usersByName;
    for (User user : users) {
      usersByName = usersByName.with(user.name(), user);
    }
    NameMap<Role> rolesByName = NONE.rolesByName;
    for (Role role : roles) {
      rolesByName = rolesByName.with(role.name(), role);
    }
    return new AuthState(true, switches, enabled, usersByName, rolesByName, V3Marks.NONE);
  }

  /** Returns this state with other marks. Marks of roles that do not exist are dropped. */
  public AuthState withMarks(V3Marks other) {
    return marked(other.limitedTo(rolesByName.keySet()));
  }

  /**
   * Marks users and roles that come from a release which did not record the API of a change.
   * Enabling authentication through v2 creates the role {@code guest}, so a store that was closed
   * without that role is taken for one of v3. In other stores, only a role with a range is.
   */
  public AuthState withInferredMarks() {
    boolean wasClosed = (isEnabled || switches > 0) && !rolesByName.containsKey(Role.GUEST);
    V3Marks inferred = wasClosed ? marks.used() : marks;
    for (Role role : roles()) {
      if (wasClosed || role.hasRange()) {
        inferred = inferred.withRole(role.name());
      }
    }
    return withMarks(inferred);
  }

  /**
   * An operation that etcd performs on its store for a change. Each successful one advances the
   * store index by one.
   */
  public enum Step {
    CREATED,
    UPDATED,
    DELETED,
    CREATE_FAILED,
    DELETE_FAILED
  }

  /**
   * The outcome of one change: the new state, the result for the client, and the store operations.
   */
  public record Applied(AuthState after, Result result, List<Step> steps) {}

  public Applied apply(AuthChange change) {
    return switch (change) {
      case AuthChange.PutUser put -> put(put);
      case AuthChange.DeleteUser(Bytes name) -> deleteUser(name);
      case AuthChange.PutRole put -> put(put, false);
      case AuthChange.DeleteRole(Bytes name) -> deleteRole(name, false);
      case AuthChange.Switch(boolean on) -> on ? enable(!marks.isUsed()) : disable();
      case AuthChange.SetPassword(Bytes name, Bytes hash, boolean isNew) -> {
        var put = new AuthChange.PutUser(name, hash, Names.NULL, List.of(), List.of());
        yield isNew ? create(put) : update(put);
      }
      case AuthChange.Permit permit -> permit(permit, false);
      case AuthChange.DropRole(Bytes name) -> dropRole(name, false);
      case AuthChange.Enable() -> enable(false);
      case AuthChange.ThroughV3(AuthChange inner) -> marked(marks.used()).applyV3(inner);
    };
  }

  /** Applies a change by the rules of etcd 3, where {@code root} is added like any other role. */
  private Applied applyV3(AuthChange change) {
    Applied applied =
        switch (change) {
          case AuthChange.PutRole put -> put(put, true);
          case AuthChange.Permit permit -> permit(permit, true);
          case AuthChange.DropRole(Bytes name) -> dropRole(name, !isEnabled);
          default -> apply(change);
        };
    V3Marks after = applied.after().marks.used();
    if (applied.result() instanceof Result.RolePut(Role role, boolean isNew)) {
      boolean grants =
          change instanceof AuthChange.Permit permit && (permit.read() || permit.write());
      if (isNew || grants) {
        after = after.withRole(role.name());
      }
      if (role.name().equals(Role.GUEST)
          && anonymousRole().filter(guest -> guest.patterns() > 0).isEmpty()) {
        // A change through v3 never opens a closed store.
        after = after.withPrivateGuest();
      }
    }
    return new Applied(applied.after().marked(after), applied.result(), applied.steps());
  }

  /** Returns the role of clients without credentials; empty if they have none. */
  public Optional<Role> anonymousRole() {
    return marks.isGuestPrivate() ? Optional.empty() : role(Role.GUEST);
  }

  /**
   * Returns whether anonymous clients have a permission that enabling authentication through v2
   * gives them unasked. v3 refuses such clients. No record says who has granted it, so that holds
   * in every case.
   *
   * <p>Only the member that serves a call asks this, because all releases must apply a command
   * alike.
   */
  public boolean hasDefaultGuest() {
    return isEnabled && anonymousRole().filter(Role::hasDefaultPattern).isPresent();
  }

  public Optional<User> user(Bytes name) {
    return Optional.ofNullable(usersByName.get(name)).map(User::withRootRole);
  }

  /**
   * Looks up a user in order to show or change its roles. In a set-up that used v3, the user {@code
   * root} can lose the role {@code root} while authentication is off.
   */
  public Optional<User> userAsGranted(Bytes name) {
    return marks.isUsed() && !isEnabled ? Optional.ofNullable(usersByName.get(name)) : user(name);
  }

  /** Returns the roles that v3 lists. They include {@code root} while authentication is on. */
  public SortedSet<Bytes> v3RoleNames() {
    SortedSet<Bytes> names = new TreeSet<>(rolesByName.keySet());
    if (isEnabled) {
      names.add(Role.ROOT);
    }
    return names;
  }

  /** Looks up a role. The role {@code root} always exists. */
  public Optional<Role> role(Bytes name) {
    return name.equals(Role.ROOT)
        ? Optional.of(ROOT_ROLE)
        : Optional.ofNullable(rolesByName.get(name));
  }

  /** Returns all users as they are stored, sorted by name. */
  public Collection<User> users() {
    return usersByName.values();
  }

  /** Returns all roles except {@code root}, sorted by name. */
  public Collection<Role> roles() {
    return rolesByName.values().stream().filter(role -> !role.name().equals(Role.ROOT)).toList();
  }

  /** Returns the estimated heap size of this state, in bytes. */
  public long bytes() {
    return usersByName.bytes() + rolesByName.bytes();
  }

  private Applied put(AuthChange.PutUser put) {
    boolean merges = !put.grant().isEmpty() || !put.revoke().isEmpty();
    if (merges && !put.roles().isEmpty()) {
      return refused(Reason.INVALID, "User JSON contains both roles and grant/revoke");
    }
    boolean mayExist = put.roles().isEmpty();
    return merges || mayExist && usersByName.containsKey(put.name()) ? update(put) : create(put);
  }

  private Applied create(AuthChange.PutUser put) {
    String name = put.name().utf8();
    if (put.passwordHash().isEmpty()) {
      return refused(
          Reason.INVALID, "auth: Cannot create user " + name + " with an empty password");
    }
    if (usersByName.containsKey(put.name())) {
      return failed(
          Step.CREATE_FAILED, Reason.USER_EXISTS, "auth: User " + name + " already exists.");
    }
    User user = new User(put.name(), put.passwordHash(), put.roles()).withRootRole();
    return changed(Step.CREATED, with(user), new Result.UserPut(user, put.roles().isEmpty()));
  }

  private Applied update(AuthChange.PutUser put) {
    String name = put.name().utf8();
    Optional<User> before = userAsGranted(put.name());
    if (before.isEmpty()) {
      return refused(Reason.USER_NOT_FOUND, "auth: User " + name + " does not exist.");
    }
    TreeSet<Bytes> merged = before.get().roles().sorted();
    for (Bytes role : put.grant()) {
      if (!merged.add(role)) {
        return refused(
            Reason.ROLE_ALREADY_GRANTED,
            "auth: Granting duplicate role " + role.utf8() + " for user " + name);
      }
    }
    for (Bytes role : put.revoke()) {
      if (!merged.remove(role)) {
        return refused(
            Reason.ROLE_NOT_GRANTED,
            "auth: Revoking ungranted role " + role.utf8() + " for user " + name);
      }
    }
    Bytes hash = put.passwordHash().isEmpty() ? before.get().passwordHash() : put.passwordHash();
    User after = new User(put.name(), hash, Names.of(List.copyOf(merged)));
    return after.equals(before.get())
        ? refused(
            Reason.INVALID, "auth: User not updated. Use grant/revoke/password to update the user.")
        : changed(Step.UPDATED, with(after), new Result.UserPut(after, false));
  }

  private Applied deleteUser(Bytes name) {
    if (isEnabled && name.equals(User.ROOT)) {
      return refused(
          Reason.ROOT_USER_NEEDED, "auth: Cannot delete root user while auth is enabled.");
    }
    return usersByName.containsKey(name)
        ? changed(Step.DELETED, withUsers(usersByName.without(name)), new Result.Done())
        : failed(
            Step.DELETE_FAILED,
            Reason.USER_NOT_FOUND,
            "auth: User " + name.utf8() + " does not exist");
  }

  private Applied put(AuthChange.PutRole put, boolean mayBeRoot) {
    boolean merges = !put.grant().isEmpty() || !put.revoke().isEmpty();
    if (merges && !put.permissions().isEmpty()) {
      return refused(Reason.INVALID, "Role JSON contains both permissions and grant/revoke");
    }
    if (!mayBeRoot && put.name().equals(Role.ROOT)) {
      return rejectRootRoleChange();
    }
    String name = put.name().utf8();
    Role before = rolesByName.get(put.name());
    if (!merges) {
      Role role = new Role(put.name(), put.permissions(), put.grant(), put.revoke());
      return before == null
          ? changed(Step.CREATED, with(role), new Result.RolePut(role, true))
          : failed(
              Step.CREATE_FAILED, Reason.ROLE_EXISTS, "auth: Role " + name + " already exists.");
    }
    return before == null
        ? refused(Reason.ROLE_NOT_FOUND, "auth: Role " + name + " does not exist.")
        : merge(before, put.grant(), put.revoke());
  }

  private Applied merge(Role before, Permissions grant, Permissions revoke) {
    TreeSet<Bytes> read = before.permissions().read().sorted();
    TreeSet<Bytes> write = before.permissions().write().sorted();
    Optional<String> twice =
        firstDuplicate(grant.read(), read, "read")
            .or(() -> firstDuplicate(grant.write(), write, "write"));
    if (twice.isPresent()) {
      return refused(Reason.PERMISSION_ALREADY_GRANTED, twice.get());
    }
    revoke.read().list().forEach(read::remove);
    revoke.write().list().forEach(write::remove);
    Role after = Role.of(before.name(), permissions(read, write));
    return after.equals(before)
        ? refused(Reason.INVALID, "auth: Role not updated. Use grant/revoke to update the role.")
        : changed(Step.UPDATED, with(after), new Result.RolePut(after, false));
  }

  private static Optional<String> firstDuplicate(Names granted, TreeSet<Bytes> into, String kind) {
    return granted.list().stream()
        .filter(pattern -> !into.add(pattern))
        .findFirst()
        .map(twice -> "auth: Granting duplicate " + kind + " permission " + twice.utf8());
  }

  private static Permissions permissions(TreeSet<Bytes> read, TreeSet<Bytes> write) {
    return new Permissions(true, Names.of(List.copyOf(read)), Names.of(List.copyOf(write)));
  }

  private Applied dropRole(Bytes name, boolean mayBeRoot) {
    Applied deleted = deleteRole(name, mayBeRoot);
    return deleted.result() instanceof Result.Done
        ? changed(Step.DELETED, deleted.after().withoutGrantsOf(name), deleted.result())
        : deleted;
  }

  private Applied deleteRole(Bytes name, boolean mayBeRoot) {
    if (!mayBeRoot && name.equals(Role.ROOT)) {
      return rejectRootRoleChange();
    }
    return rolesByName.containsKey(name)
        ? changed(Step.DELETED, withoutRole(name), new Result.Done())
        : failed(
            Step.DELETE_FAILED,
            Reason.ROLE_NOT_FOUND,
            "auth: Role " + name.utf8() + " doesn't exist.");
  }

  private Applied permit(AuthChange.Permit permit, boolean mayBeRoot) {
    if (!mayBeRoot && permit.role().equals(Role.ROOT)) {
      return rejectRootRoleChange();
    }
    String name = permit.role().utf8();
    Role before = rolesByName.get(permit.role());
    if (before == null) {
      return refused(Reason.ROLE_NOT_FOUND, "auth: Role " + name + " does not exist.");
    }
    TreeSet<Bytes> read = before.permissions().read().sorted();
    TreeSet<Bytes> write = before.permissions().write().sorted();
    boolean had = read.remove(permit.pattern()) | write.remove(permit.pattern());
    if (!had && !permit.read() && !permit.write()) {
      return refused(
          Reason.PERMISSION_NOT_GRANTED,
          "auth: Role " + name + " has no pattern " + permit.pattern().utf8());
    }
    if (permit.read()) {
      read.add(permit.pattern());
    }
    if (permit.write()) {
      write.add(permit.pattern());
    }
    Role after = Role.of(before.name(), permissions(read, write));
    return changed(Step.UPDATED, with(after), new Result.RolePut(after, false));
  }

  private Applied rejectRootRoleChange() {
    return refused(Reason.ROOT_ROLE_FIXED, "auth: Cannot modify role root: is root role.");
  }

  /**
   * @param forGuests whether to create a guest role with full access, if there is none yet
   */
  private Applied enable(boolean forGuests) {
    if (isEnabled) {
      return refused(Reason.ALREADY_SWITCHED, "auth: already enabled");
    }
    if (!usersByName.containsKey(User.ROOT)) {
      return refused(Reason.ROOT_USER_MISSING, "auth: No root user available, please create one");
    }
    if (!forGuests || rolesByName.containsKey(Role.GUEST)) {
      V3Marks closing = rolesByName.containsKey(Role.GUEST) ? marks.withPrivateGuest() : marks;
      AuthState closed = marks.isUsed() ? marked(closing).withRootGranted() : this;
      return changed(Step.UPDATED, closed.switched(true), new Result.Done());
    }
    AuthState withGuest = with(Role.of(Role.GUEST, Permissions.EVERYTHING));
    return new Applied(
        withGuest.switched(true), new Result.Done(), List.of(Step.CREATED, Step.UPDATED));
  }

  /** Adds and grants the role {@code root}, as etcdctl 3 does before it enables authentication. */
  private AuthState withRootGranted() {
    Role empty = Role.of(Role.ROOT, permissions(new TreeSet<>(), new TreeSet<>()));
    return with(rolesByName.getOrDefault(Role.ROOT, empty)).with(user(User.ROOT).orElseThrow());
  }

  private Applied disable() {
    return isEnabled
        ? changed(Step.UPDATED, switched(false), new Result.Done())
        : refused(Reason.ALREADY_SWITCHED, "auth: already disabled");
  }

  /** Rejects a change that etcd rejects before it accesses its store. */
  private Applied refused(Reason reason, String message) {
    return new Applied(this, new Result.Refused(reason, message), List.of());
  }

  /** Rejects a change that fails in etcd's store, which has been initialized for auth by then. */
  private Applied failed(Step step, Reason reason, String message) {
    AuthState after = new AuthState(true, switches, isEnabled, usersByName, rolesByName, marks);
    return new Applied(after, new Result.Refused(reason, message), steps(step));
  }

  private Applied changed(Step step, AuthState after, Result result) {
    return new Applied(after, result, steps(step));
  }

  private List<Step> steps(Step step) {
    if (hasBegun) {
      return List.of(step);
    }
    List<Step> steps = new ArrayList<>(FIRST_STEPS);
    steps.add(step);
    return steps;
  }

  private AuthState with(User user) {
    return withUsers(usersByName.with(user.name(), user));
  }

  private AuthState with(Role role) {
    NameMap<Role> changed = rolesByName.with(role.name(), role);
    return new AuthState(true, switches, isEnabled, usersByName, changed, marks);
  }

  private AuthState withoutRole(Bytes name) {
    return new AuthState(
        true, switches, isEnabled, usersByName, rolesByName.without(name), marks.withoutRole(name));
  }

  /** Visits all users, as etcd does, but copies only those that have the role. */
  private AuthState withoutGrantsOf(Bytes role) {
    NameMap<User> changed = usersByName;
    for (User user : users()) {
      if (user.hasRole(role)) {
        changed = changed.with(user.name(), user.without(role));
      }
    }
    return withUsers(changed);
  }

  private AuthState withUsers(NameMap<User> changed) {
    return new AuthState(true, switches, isEnabled, changed, rolesByName, marks);
  }

  /** Replaces the marks by others that name only existing roles. */
  private AuthState marked(V3Marks other) {
    return new AuthState(hasBegun, switches, isEnabled, usersByName, rolesByName, other);
  }

  private AuthState switched(boolean on) {
    return new AuthState(true, switches + 1, on, usersByName, rolesByName, marks);
  }

  @Override
  public String toString() {
    return "AuthState[enabled=%b, %d users, %d roles]"
        .formatted(isEnabled, usersByName.size(), rolesByName.size());
  }
}
