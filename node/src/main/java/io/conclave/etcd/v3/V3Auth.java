package io.conclave.etcd.v3;

import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.Scope;
import io.conclave.auth.User;
import io.conclave.auth.V3Marks;
import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.etcd.v3.AuthRecords.Permission;
import io.conclave.etcd.v3.AuthRecords.RoleRecord;
import io.conclave.etcd.v3.AuthRecords.UserRecord;
import io.conclave.keyspace.AuthCodec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts the users and roles of etcd's v3 store to ours and back, so that no client gains rights.
 *
 * <p>etcd's records can't express some of what we store: the secret after a hash, the order of v2
 * patterns, and the {@link V3Marks}. An exported record therefore carries our original in a field
 * that etcd ignores. The import uses the original only if it still converts to the rest of the
 * record, that is, if etcd has not changed the record. Any other record was set up through v3.
 */
public final class V3Auth {
  static final String RENAMED_GUEST = "guest-v3";

  private static final Pattern BCRYPT =
      Pattern.compile("\\$2[abxy]\\$(0[4-9]|[12]\\d|3[01])\\$[./A-Za-z0-9]{53}");

  /** The role {@code root} where only etcd needs it to be stored. Its original has no role. */
  private static final RoleRecord IMPLIED_ROOT =
      new RoleRecord(List.of(), encode(List.of(), List.of(), V3Marks.NONE));

  private V3Auth() {}

  /**
   * Returns the entries of the buckets {@code auth}, {@code authRoles} and {@code authUsers}, by
   * the bucket's name.
   */
  public static SortedMap<String, SortedMap<Bytes, Bytes>> write(AuthState auth) {
    return records(auth).buckets();
  }

  /** Returns a sentence for each right that clients lose when etcd serves these users by v3. */
  public static List<String> exportWarnings(AuthState auth) {
    return auth.isEnabled()
            && !auth.hasDefaultGuest()
            && auth.anonymousRole().filter(role -> role.patterns() > 0).isPresent()
        ? List.of(
            "etcd does not apply the role guest to v3 clients without credentials: these clients"
                + " need a user with that role")
        : List.of();
  }

  static AuthRecords records(AuthState auth) {
    var records = new AuthRecords();
    records.isEnabled = auth.isEnabled();
    for (User user : auth.users()) {
      UserRecord record = record(user, encode(List.of(user), List.of(), auth.marks()));
      records.users.put(user.name(), record);
      if (record.roles().contains(Role.ROOT)) {
        records.roles.put(Role.ROOT, IMPLIED_ROOT);
      }
    }
    for (Role role : auth.rolesByName().values()) {
      Bytes original = encode(List.of(), List.of(role), auth.marks());
      records.roles.put(role.name(), new RoleRecord(permissions(role), original));
    }
    records.revision = records.exportRevision();
    return records;
  }

  /**
   * Converts etcd's records; {@link AuthState#NONE} if there are none.
   *
   * @param warnings receives a sentence for each user or role that had to be changed
   */
  static AuthState state(AuthRecords records, Consumer<String> warnings) {
    if (!records.isEnabled && records.users.isEmpty() && records.roles.isEmpty()) {
      return AuthState.NONE;
    }
    List<User> users = new ArrayList<>();
    records.users.forEach((name, record) -> {
      users.add(original(name, record).orElseGet(() -> user(name, record)));
      warnAbout(name, record, warnings);
    });
    List<Role> roles = new ArrayList<>();
    records.roles.forEach((name, record) -> {
      if (!isImpliedRoot(records, name)) {
        roles.add(original(name, record).orElseGet(() -> role(name, record.permissions())));
        warnAbout(name, record, warnings);
      }
    });
    AuthState auth = AuthState.of(records.isEnabled, 0, users, roles).withMarks(marks(records));
    boolean predatesMarks =
        records.isAsSaved()
            && records.users.values().stream().anyMatch(user -> user.original().isEmpty());
    return predatesMarks ? auth.withInferredMarks() : auth;
  }

  private static boolean isImpliedRoot(AuthRecords records, Bytes name) {
    RoleRecord record = records.roles.get(name);
    return name.equals(Role.ROOT)
        && (record.equals(IMPLIED_ROOT) || record.original().isEmpty() && records.isAsSaved());
  }

  /** Combines the marks of all records. Version 1.0.0 saved most records without an original. */
  private static V3Marks marks(AuthRecords records) {
    List<V3Marks> parts = new ArrayList<>();
    records.users.forEach((name, record) -> {
      if (original(name, record).isPresent()) {
        parts.add(decode(record.original()).orElseThrow().marks());
      } else if (!records.isAsSaved()) {
        parts.add(new V3Marks(true, false, new TreeSet<>()));
      }
    });
    records.roles.forEach((name, record) -> {
      if (original(name, record).isPresent()) {
        parts.add(decode(record.original()).orElseThrow().marks());
      } else if (!records.isAsSaved() && !isImpliedRoot(records, name)) {
        parts.add(V3Marks.NONE.withRole(name));
      }
    });
    SortedSet<Bytes> roles = new TreeSet<>();
    parts.forEach(part -> roles.addAll(part.roles()));
    RoleRecord guest = records.roles.get(Role.GUEST);
    boolean hasGuestOfEtcd = guest != null && original(Role.GUEST, guest).isEmpty();
    return new V3Marks(
        hasGuestOfEtcd || parts.stream().anyMatch(V3Marks::isUsed),
        hasGuestOfEtcd || parts.stream().anyMatch(V3Marks::isGuestPrivate),
        roles);
  }

  /**
   * Renames a private role {@code guest}, which etcd's v2 store would give to anonymous clients.
   */
  public static AuthState withoutPrivateGuest(AuthState auth, Consumer<String> warnings) {
    return auth.marks().isGuestPrivate() ? withGuestRenamed(auth, warnings) : auth;
  }

  private static AuthState withGuestRenamed(AuthState auth, Consumer<String> warnings) {
    Bytes name = unusedRoleName(RENAMED_GUEST, auth);
    warnings.accept(
        "the v3 role guest is renamed to %s, because the role guest would apply to all clients"
                .formatted(name.utf8())
            + " without credentials");
    return withRoleRenamed(auth, Role.GUEST, name);
  }

  private static void warnAbout(Bytes name, UserRecord user, Consumer<String> warnings) {
    if (name.equals(User.ROOT) && !user.roles().contains(Role.ROOT)) {
      warnings.accept("the v3 user root gets the role root, which the user root always has here");
    }
    if (!user.noPassword() && !user.hash().isEmpty() && usableHash(user).isEmpty()) {
      warnings.accept(
          "the v3 user %s needs a new password, because the stored one is not a bcrypt hash"
                  .formatted(name.utf8())
              + ": delete the user and add it again");
    }
  }

  private static void warnAbout(Bytes name, RoleRecord role, Consumer<String> warnings) {
    if (role.permissions().stream().anyMatch(each -> !each.allows(false) && !each.allows(true))) {
      warnings.accept(
          "a permission of the v3 role %s is left out, because etcd grants nothing for an empty key"
                  .formatted(name.utf8())
              + " or an unknown type");
    }
  }

  /** Returns {@code wanted}, with a number if one of the states has or grants such a role. */
  static Bytes unusedRoleName(String wanted, AuthState... states) {
    Set<Bytes> used =
        Stream.of(states)
            .flatMap(auth ->
                Stream.concat(
                    auth.roles().stream().map(Role::name),
                    auth.users().stream().flatMap(user -> user.roles().list().stream())))
            .collect(Collectors.toSet());
    Bytes name = Bytes.utf8(wanted);
    for (int number = 2; used.contains(name); number++) {
      name = Bytes.utf8(wanted + "-" + number);
    }
    return name;
  }

  /** Renames a role, also where users have it. */
  static AuthState withRoleRenamed(AuthState auth, Bytes from, Bytes to) {
    List<User> users = new ArrayList<>();
    for (User user : auth.users()) {
      List<Bytes> roles =
          user.roles().list().stream().map(role -> role.equals(from) ? to : role).sorted().toList();
      users.add(
          user.hasRole(from) ? new User(user.name(), user.passwordHash(), Names.of(roles)) : user);
    }
    List<Role> roles = new ArrayList<>();
    for (Role role : auth.rolesByName().values()) {
      Bytes name = role.name().equals(from) ? to : role.name();
      roles.add(new Role(name, role.permissions(), role.grant(), role.revoke()));
    }
    V3Marks marks = auth.marks();
    return AuthState.of(auth.isEnabled(), auth.switches(), users, roles)
        .withMarks(marks.roles().contains(from) ? marks.withRole(to) : marks);
  }

  /** Converts a user. One without a password gets an empty hash, which no password matches. */
  private static User user(Bytes name, UserRecord record) {
    return new User(name, usableHash(record), Names.of(record.roles()));
  }

  private static Bytes usableHash(UserRecord user) {
    return !user.noPassword() && BCRYPT.matcher(user.hash().utf8()).matches()
        ? user.hash()
        : Bytes.EMPTY;
  }

  /** Converts a user. Roles that don't exist are kept, because etcd ignores them as we do. */
  static UserRecord record(User user, Bytes original) {
    Stream<Bytes> implied = user.name().equals(User.ROOT) ? Stream.of(Role.ROOT) : Stream.empty();
    List<Bytes> roles =
        Stream.concat(implied, user.roles().list().stream()).distinct().sorted().toList();
    Bytes hash = user.hasNoPassword() ? Bytes.EMPTY : user.bcryptHash();
    return new UserRecord(hash, roles, hash.isEmpty(), original);
  }

  static Role role(Bytes name, List<Permission> permissions) {
    var patterns = new Permissions(true, patterns(permissions, false), patterns(permissions, true));
    return new Role(name, patterns, Permissions.ABSENT, Permissions.ABSENT);
  }

  private static Names patterns(List<Permission> permissions, boolean write) {
    return Names.of(
        permissions.stream()
            .filter(permission -> permission.allows(write))
            .map(permission -> permission.keys().pattern())
            .distinct()
            .sorted()
            .toList());
  }

  static List<Permission> permissions(Role role) {
    Set<Scope> read = role.scopes(false).collect(Collectors.toSet());
    Set<Scope> write = role.scopes(true).collect(Collectors.toSet());
    return Stream.concat(read.stream(), write.stream())
        .distinct()
        .sorted(Comparator.comparing(Scope::key).thenComparing(Scope::end))
        .map(keys ->
            new Permission(
                !write.contains(keys)
                    ? Permission.READ
                    : read.contains(keys) ? Permission.BOTH : Permission.WRITE,
                keys))
        .toList();
  }

  private static Optional<User> original(Bytes name, UserRecord record) {
    return decode(record.original())
        .map(auth -> auth.usersByName().get(name))
        .filter(user -> record(user, record.original()).equals(record));
  }

  private static Optional<Role> original(Bytes name, RoleRecord record) {
    return decode(record.original())
        .map(auth -> auth.rolesByName().get(name))
        .filter(role -> hasValidPatterns(role) && permissions(role).equals(record.permissions()));
  }

  private static boolean hasValidPatterns(Role role) {
    return Stream.of(role.permissions().read(), role.permissions().write())
        .flatMap(patterns -> patterns.list().stream())
        .filter(Scope::isRange)
        .allMatch(range ->
            range.length() > Integer.BYTES
                && Integer.toUnsignedLong(range.asBuffer().getInt(1))
                    < range.length() - Integer.BYTES);
  }

  private static Bytes encode(List<User> users, List<Role> roles, V3Marks all) {
    List<Bytes> marked = roles.stream().map(Role::name).filter(all.roles()::contains).toList();
    var marks = new V3Marks(all.isUsed(), all.isGuestPrivate(), marked);
    var out = new BinaryWriter(256);
    AuthCodec.write(out, AuthState.of(false, 0, users, roles).withMarks(marks));
    return out.finish();
  }

  private static Optional<AuthState> decode(Bytes original) {
    return original.isEmpty()
        ? Optional.empty()
        : Optional.of(AuthCodec.readState(new BinaryReader(original)));
  }
}
