package io.conclave.auth;

import io.conclave.base.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The authorization rules: which caller may make which request, for every route of the client port
 * (spec v2-auth §6, §7) and for the keys and leases of v3. A path that is not listed requires the
 * role {@code root}.
 */
public final class AccessRule {
  private static final Bytes V1_WATCH = Bytes.utf8("/v1/watch");
  private static final Bytes V2_MEMBERS = Bytes.utf8("/v2/members");

  /** The path prefixes that are followed by a key. */
  private static final List<Bytes> KEYS =
      List.of(Bytes.utf8("/v2/keys"), Bytes.utf8("/v1/keys"), Bytes.utf8("/v1/get"), V1_WATCH);

  /** The user whose roles apply to a request without credentials. */
  private static final User GUEST_USER = withRole(Role.GUEST);

  private static final User OWNER = withRole(Role.ROOT);

  private AccessRule() {}

  /** The identity of a request's sender, after its credentials have been checked. */
  public sealed interface Caller {
    /** A caller that sent no credentials. */
    record Guest() implements Caller {}

    /**
     * An authenticated user.
     *
     * @param passwordHash the hash that the password was checked against, or a suffix of it; empty
     *     if a certificate authenticated the user
     */
    record Known(Bytes name, Bytes passwordHash) implements Caller {
      @Override
      public String toString() {
        return "Known[" + name.utf8() + "]";
      }
    }

    /** A caller with invalid credentials. It does not even get a guest's permissions. */
    record InvalidCredentials() implements Caller {}

    /**
     * A caller of a member that was configured to skip authentication. It has the role {@code
     * root}, because it stands for the owner of the data directory.
     */
    record Owner() implements Caller {}
  }

  /** The permission that a request requires. */
  private enum Need {
    NOTHING,
    KEY,
    ROOT
  }

  /** Returns false if the request is open to all, so that its credentials need not be checked. */
  public static boolean requiresAuth(AuthState auth, String method, Bytes path) {
    return auth.isEnabled() && !isPublic(method, path);
  }

  /** Returns whether the request needs no credentials even if authentication is enabled. */
  public static boolean isPublic(String method, Bytes path) {
    return need(method, path) == Need.NOTHING;
  }

  /**
   * Returns whether an HTTP request is allowed.
   *
   * @param path the decoded, clean request path; a trailing slash is significant
   * @param recursive whether the request has the recursive flag, even where it has no effect
   */
  public static boolean allows(
      AuthState auth, Caller caller, String method, Bytes path, boolean recursive) {
    if (!auth.isEnabled()) {
      return true;
    }
    return switch (need(method, path)) {
      case NOTHING -> true;
      case KEY -> {
        boolean watches = isAtOrBelow(path, V1_WATCH);
        yield allowsKey(auth, caller, keyIn(path), writes(method, path), recursive || watches);
      }
      case ROOT -> isRoot(auth, caller);
    };
  }

  /**
   * Returns whether {@code caller} may read, or write, a v2 key.
   *
   * @param key the key as it was sent; a trailing slash is significant
   * @param recursive whether the request has the recursive flag; ignored for guests, as in etcd
   */
  public static boolean allowsKey(
      AuthState auth, Caller caller, Bytes key, boolean write, boolean recursive) {
    return allowsKey(auth, caller, key, write, recursive, Set.of());
  }

  /** Like {@link #allowsKey}, but ignores the roles that were set up through v3. */
  static boolean allowsKeyByV2Role(
      AuthState auth, Caller caller, Bytes key, boolean write, boolean recursive) {
    return allowsKey(auth, caller, key, write, recursive, auth.marks().roles());
  }

  private static boolean allowsKey(
      AuthState auth,
      Caller caller,
      Bytes key,
      boolean write,
      boolean recursive,
      Set<Bytes> ignored) {
    boolean below = recursive && !(caller instanceof Caller.Guest);
    Predicate<Role> grants =
        role -> !ignored.contains(role.name()) && role.allows(key, write, below);
    return allows(auth, caller, roles -> roles.stream().anyMatch(grants));
  }

  /** Returns what a v1 or v2 read or watch may reveal, if {@link #allows} has admitted it. */
  public static PathRights readRights(
      AuthState auth, Caller caller, Bytes path, boolean recursive) {
    return PathRights.of(
        auth, caller, keyIn(path), false, recursive || isAtOrBelow(path, V1_WATCH));
  }

  /** Returns whether {@code caller} may read, or write, a v3 key or key range. */
  public static boolean allowsRange(AuthState auth, Caller caller, Scope keys, boolean write) {
    return keys.end().isEmpty()
        ? allowsKey(auth, caller, keys.key(), write, false)
        : allows(auth, caller, roles -> keys.isCoveredBy(scopes(roles, write)));
  }

  /**
   * Returns whether {@code caller} may read, or write, each key of a set, as of a lease. Every
   * caller may if the set is empty.
   *
   * @param firstFrom returns the lowest key of the set that is not below a given key
   */
  public static boolean allowsAll(
      AuthState auth, Caller caller, Function<Bytes, Optional<Bytes>> firstFrom, boolean write) {
    Optional<Bytes> first = firstFrom.apply(Bytes.EMPTY);
    return first.isEmpty()
        || allows(auth, caller, roles -> Scope.cover(scopes(roles, write), first.get(), firstFrom));
  }

  /** Returns the keys that the caller's roles allow it to read, unless it is root. */
  public static List<Scope> readScopes(AuthState auth, Caller caller) {
    return user(auth, caller).map(user -> scopes(roles(auth, user), false)).orElse(List.of());
  }

  private static List<Scope> scopes(List<Role> roles, boolean write) {
    return roles.stream().flatMap(role -> role.scopes(write)).toList();
  }

  /**
   * Returns whether {@code caller} may grant and renew leases, and compact. Every user may, as in
   * etcd 3.4, and so may guests if they have write permission for some key.
   */
  public static boolean allowsLeases(AuthState auth, Caller caller) {
    return caller instanceof Caller.Guest
        ? auth.anonymousRole().filter(role -> role.scopes(true).findAny().isPresent()).isPresent()
        : user(auth, caller).isPresent();
  }

  /** Returns whether {@code caller} is a valid user, or a guest while guests have a role. */
  public static boolean hasRoles(AuthState auth, Caller caller) {
    return caller instanceof Caller.Guest
        ? auth.anonymousRole().isPresent()
        : user(auth, caller).isPresent();
  }

  /** Returns whether {@code caller} may change users, roles, members and the auth switch. */
  public static boolean isRoot(AuthState auth, Caller caller) {
    return allows(auth, caller, roles -> false);
  }

  /** Returns whether the caller's roles satisfy {@code rule}, or include {@code root}. */
  private static boolean allows(AuthState auth, Caller caller, Predicate<List<Role>> rule) {
    return user(auth, caller)
        .filter(user -> user.hasRole(Role.ROOT) || rule.test(roles(auth, user)))
        .isPresent();
  }

  private static List<Role> roles(AuthState auth, User user) {
    return user.roles().list().stream().flatMap(name -> auth.role(name).stream()).toList();
  }

  /**
   * Returns the user whose current roles apply; empty if unknown, or if its password has changed.
   */
  private static Optional<User> user(AuthState auth, Caller caller) {
    return switch (caller) {
      case Caller.Guest() -> auth.anonymousRole().map(role -> GUEST_USER);
      case Caller.Known(Bytes name, Bytes hash) ->
          auth.user(name).filter(user -> endsWith(user.passwordHash(), hash));
      case Caller.InvalidCredentials() -> Optional.empty();
      case Caller.Owner() -> Optional.of(OWNER);
    };
  }

  private static User withRole(Bytes role) {
    return new User(Bytes.EMPTY, Bytes.EMPTY, Role.Names.of(List.of(role)));
  }

  private static boolean endsWith(Bytes whole, Bytes end) {
    int before = whole.length() - end.length();
    return before >= 0 && whole.slice(before, whole.length()).equals(end);
  }

  private static Need need(String method, Bytes path) {
    if (keysPrefix(path) > 0) {
      return Need.KEY;
    }
    boolean reads = method.equals("GET") || method.equals("HEAD");
    return switch (path.utf8()) {
      case "/version",
          "/health",
          "/livez",
          "/readyz",
          "/metrics",
          "/ui",
          "/ui/user",
          "/debug/vars",
          "/v2/machines",
          "/v1/machines",
          "/machines",
          "/v1/peers",
          "/v1/leader",
          "/leader" ->
          Need.NOTHING;
      case String check when check.startsWith("/livez/") || check.startsWith("/readyz/") ->
          Need.NOTHING;
      case String stats when stats.startsWith("/v2/stats/") || stats.startsWith("/v1/stats/") ->
          Need.NOTHING;
      case "/v2/auth/enable" -> reads ? Need.NOTHING : Need.ROOT;
      case String other when isAtOrBelow(path, V2_MEMBERS) -> reads ? Need.NOTHING : Need.ROOT;
      default -> Need.ROOT;
    };
  }

  /** Returns the length of the prefix before the key, or 0 if the path does not address a key. */
  private static int keysPrefix(Bytes path) {
    for (Bytes prefix : KEYS) {
      if (isAtOrBelow(path, prefix)) {
        return prefix.length();
      }
    }
    return 0;
  }

  /**
   * Returns the path after the API's prefix; "" for the bare prefix, which only {@code *} covers.
   */
  private static Bytes keyIn(Bytes path) {
    return path.slice(keysPrefix(path), path.length());
  }

  /** Returns whether the request writes. A v1 watch is a recursive read, whatever its method. */
  private static boolean writes(String method, Bytes path) {
    return !method.equals("GET") && !method.equals("HEAD") && !isAtOrBelow(path, V1_WATCH);
  }

  private static boolean isAtOrBelow(Bytes path, Bytes prefix) {
    int length = prefix.length();
    return path.startsWith(prefix) && (path.length() == length || path.at(length) == '/');
  }
}
