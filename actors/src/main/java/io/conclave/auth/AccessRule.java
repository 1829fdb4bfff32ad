package io.conclave.auth;

import io.conclave.raft.core.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Who may do what over HTTP, for every route of the client port (spec v2-auth §6, §7). A path that
 * nobody has thought of needs the role {@code root}.
 */
public final class AccessRule {
  private static final Bytes V1_WATCH = Bytes.utf8("/v1/watch");
  private static final Bytes V2_MEMBERS = Bytes.utf8("/v2/members");

  /** What stands before a key. */
  private static final List<Bytes> KEYS =
      List.of(Bytes.utf8("/v2/keys"), Bytes.utf8("/v1/keys"), Bytes.utf8("/v1/get"), V1_WATCH);

  /** In place of a caller who is no user. */
  private static final User ANYBODY = withRole(Role.GUEST);

  private static final User OWNER = withRole(Role.ROOT);

  private AccessRule() {}

  /** Whom a request comes from, once its credentials are checked. */
  public sealed interface Caller {
    /** It brought no credentials. */
    record Guest() implements Caller {}

    /**
     * It proved to be this user.
     *
     * @param passwordHash that its password was checked against, or the end of it; empty if a
     *     certificate proved it
     */
    record Known(Bytes name, Bytes passwordHash) implements Caller {
      @Override
      public String toString() {
        return "Known[" + name.utf8() + "]";
      }
    }

    /** Its credentials prove nothing: it may do less than a guest. */
    record Stranger() implements Caller {}

    /** Whoever reaches a member that was told to ask nobody: the one who has its data directory. */
    record Owner() implements Caller {}
  }

  /** What a request needs. */
  private enum Need {
    NOTHING,
    KEY,
    ROOT
  }

  /** False if anybody may do this, whatever credentials come along: they need not be checked. */
  public static boolean asks(AuthState auth, String method, Bytes path) {
    return auth.isEnabled() && need(method, path) != Need.NOTHING;
  }

  /**
   * Whether a request is allowed.
   *
   * @param path decoded and clean, as it was sent; a trailing slash makes a difference
   * @param recursive whether the request says so, even where that means nothing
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
   * Whether {@code caller} may read, or change, a key of v2.
   *
   * @param key as it was sent: a trailing slash makes a difference
   * @param recursive whether the request says so, which makes none to a guest, as in etcd
   */
  public static boolean allowsKey(
      AuthState auth, Caller caller, Bytes key, boolean write, boolean recursive) {
    boolean below = recursive && !(caller instanceof Caller.Guest);
    return allows(
        auth, caller, roles -> roles.stream().anyMatch(role -> role.allows(key, write, below)));
  }

  /** Whether {@code caller} may read, or change, one key of v3 or a range of them. */
  public static boolean allowsRange(AuthState auth, Caller caller, Scope keys, boolean write) {
    return keys.end().isEmpty()
        ? allowsKey(auth, caller, keys.key(), write, false)
        : allows(
            auth,
            caller,
            roles -> keys.isIn(roles.stream().flatMap(role -> role.scopes(write)).toList()));
  }

  /**
   * Whether {@code caller} may begin leases, renew them, and compact: any user, as in etcd 3.4, and
   * guests if there is a key that they may change.
   */
  public static boolean allowsLeases(AuthState auth, Caller caller) {
    return caller instanceof Caller.Guest
        ? auth.role(Role.GUEST).filter(role -> role.scopes(true).findAny().isPresent()).isPresent()
        : user(auth, caller).isPresent();
  }

  /** Whether {@code caller} may change what is no key: users, roles, the switch, members. */
  public static boolean isRoot(AuthState auth, Caller caller) {
    return allows(auth, caller, roles -> false);
  }

  /**
   * @param rule whether these roles suffice; {@code root} always does
   */
  private static boolean allows(AuthState auth, Caller caller, Predicate<List<Role>> rule) {
    return user(auth, caller)
        .filter(user -> user.hasRole(Role.ROOT) || rule.test(roles(auth, user)))
        .isPresent();
  }

  private static List<Role> roles(AuthState auth, User user) {
    return user.roles().list().stream().flatMap(name -> auth.role(name).stream()).toList();
  }

  /** Whose roles count for {@code caller}: a user as it is now, unless its password has changed. */
  private static Optional<User> user(AuthState auth, Caller caller) {
    return switch (caller) {
      case Caller.Guest() -> Optional.of(ANYBODY);
      case Caller.Known(Bytes name, Bytes hash) ->
          auth.user(name).filter(user -> endsWith(user.passwordHash(), hash));
      case Caller.Stranger() -> Optional.empty();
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
          "/config/local/log",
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

  /** Its length; 0 if the path is none of a key. */
  private static int keysPrefix(Bytes path) {
    for (Bytes prefix : KEYS) {
      if (isAtOrBelow(path, prefix)) {
        return prefix.length();
      }
    }
    return 0;
  }

  /** What follows the prefix of the API; "" for the prefix alone, which only {@code *} covers. */
  private static Bytes keyIn(Bytes path) {
    return path.slice(keysPrefix(path), path.length());
  }

  /** A watch of the first API reads, by whatever method it is asked for, and always recursively. */
  private static boolean writes(String method, Bytes path) {
    return !method.equals("GET") && !method.equals("HEAD") && !isAtOrBelow(path, V1_WATCH);
  }

  private static boolean isAtOrBelow(Bytes path, Bytes prefix) {
    int length = prefix.length();
    return path.startsWith(prefix) && (path.length() == length || path.at(length) == '/');
  }
}
