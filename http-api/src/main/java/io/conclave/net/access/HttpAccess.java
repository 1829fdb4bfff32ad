package io.conclave.net.access;

import io.conclave.auth.AuthChange;
import io.conclave.auth.Role;
import io.conclave.auth.Scope;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.access.AccessLine.Result;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Collects the {@link AccessLine} of an HTTP request. The keys come from the path, so that a
 * request has them even if it is refused before its route. Neither the query nor the body is read,
 * because they hold values. Not thread-safe.
 */
public final class HttpAccess {
  private static final List<Bytes> KEY_ROUTES =
      Stream.of("/v2/keys", "/v1/keys", "/v1/get", "/v1/watch").map(Bytes::utf8).toList();
  private static final Bytes V1_WATCH = KEY_ROUTES.getLast();
  private static final Bytes BACKUP = Bytes.utf8("/v2/backup");
  private static final Bytes GATEWAY = Bytes.utf8("/v3");
  private static final Bytes AUTH = Bytes.utf8("/v2/auth");
  private static final Map<String, Bytes> NAMED_BY_PATH =
      Map.of("name", Bytes.utf8("/v2/auth/users/"), "role", Bytes.utf8("/v2/auth/roles/"));
  private static final Bytes SLASH = Bytes.utf8("/");
  private static final Set<String> READS = Set.of("GET", "HEAD", "OPTIONS");
  private static final Set<Integer> REFUSALS = Set.of(401, 403, 413, 421, 429, 503);

  private static final int NOT_MODIFIED = 304;

  private final AccessLine line;
  private final Bytes path;
  private Optional<KeyPath> key = Optional.empty();
  private String operation;
  private boolean coversSubtree;
  private Optional<V2Error.Code> error = Optional.empty();
  private boolean isOverloaded;

  public HttpAccess(String method, Bytes path) {
    this.path = path;
    Bytes route = path;
    for (Bytes known : KEY_ROUTES) {
      if (path.startsWith(known)
          && (path.length() == known.length() || path.at(known.length()) == '/')) {
        route = known;
        key = Optional.of(KeyPath.of(path.slice(known.length(), path.length())));
      }
    }
    boolean watches = route.equals(V1_WATCH);
    boolean isWrite = !READS.contains(method) && !watches;
    line = new AccessLine(Bytes.utf8(method + " ").concat(route), isWrite);
    operation = watches ? "watch" : !isWrite ? "get" : method.equals("DELETE") ? "delete" : "put";
    coversSubtree = watches;
    if (method.equals("OPTIONS")) {
      key = Optional.empty(); // A browser's preflight succeeds for anybody, and reads nothing.
    } else if (path.equals(BACKUP)) {
      line.addKeys(operation, KeyRange.ALL, "");
    } else if (isWrite && (path.startsWith(GATEWAY) || path.startsWith(AUTH))) {
      line.markUnknownKeys(); // A v3 call that is carried out has a line of its own instead.
    }
  }

  /** Adds what only the parsed request of v2 tells. */
  public void describe(boolean isWatch, boolean isRecursive) {
    operation = isWatch ? "watch" : operation;
    coversSubtree = isRecursive;
  }

  /** Adds the roles or permissions that a change of v2 grants and revokes. */
  public void describe(AuthChange change) {
    if (change instanceof AuthChange.PutUser put) {
      List<Bytes> granted =
          Stream.concat(put.roles().list().stream(), put.grant().stream()).toList();
      List<AccessLine.Roles> changed =
          Stream.of(
                  new AccessLine.Roles("granted_roles", granted),
                  new AccessLine.Roles("revoked_roles", put.revoke()))
              .filter(roles -> !roles.names().isEmpty())
              .toList();
      line.setRoles(changed);
      if (granted.size() + put.revoke().size() == 1) {
        line.addArgument("role", changed.getFirst().names().getFirst());
      }
    } else if (change instanceof AuthChange.PutRole put) {
      addPermissions("grant", put.permissions());
      addPermissions("grant", put.grant());
      addPermissions("revoke", put.revoke());
    }
  }

  private void addPermissions(String verb, Role.Permissions permissions) {
    permissions.read().list().forEach(keys -> line.addPermission(verb + " read", rangeOf(keys)));
    permissions.write().list().forEach(keys -> line.addPermission(verb + " write", rangeOf(keys)));
  }

  /** The pattern has not been checked yet. */
  private static KeyRange rangeOf(Bytes pattern) {
    if (pattern.isEmpty() || Scope.isRange(pattern)) {
      return KeyRange.of(pattern);
    }
    Scope scope = Scope.of(pattern);
    return new KeyRange(scope.key(), scope.end());
  }

  /** Records the result of a read or write. A directory stands for the keys below it. */
  public void succeeded(KeyEvent event) {
    line.setRevision(event.index());
    key = Optional.of(event.key());
    coversSubtree = event.node().dir();
  }

  /** Records an error without its cause, which may quote values. */
  public void failed(V2Error why) {
    line.setRevision(why.index());
    error = Optional.of(why.code());
  }

  /** Records a refusal at a limit, which has no status of its own. */
  public void markOverloaded() {
    isOverloaded = true;
  }

  public void failedLogin(Bytes name) {
    if (!line.isFailedLogin) { // A connection beyond the limit has its password checked twice.
      line.markFailedLogin();
      line.addArgument("name", name);
    }
  }

  /** Returns the complete line. */
  public AccessLine end(String user, InetAddress address, int status) {
    line.setClient(user, address);
    boolean isDone = status < 300 || status == NOT_MODIFIED;
    key.ifPresent(named -> addKeys(named, isDone));
    NAMED_BY_PATH.forEach(this::addName);
    boolean isRefused =
        isOverloaded
            || error.map(V2Error.Code.QUOTA_EXCEEDED::equals).orElse(REFUSALS.contains(status));
    line.end(
        isDone ? Result.OK : isRefused ? Result.REFUSED : Result.FAILED,
        Integer.toString(status),
        error.map(V2Error.Code::message).orElse(""));
    return line;
  }

  /** After a failed login, the field {@code name} has the name of the attempt. */
  private void addName(String field, Bytes route) {
    int end = path.length() - (path.isEmpty() || path.at(path.length() - 1) != '/' ? 0 : 1);
    if (path.startsWith(route)
        && end > route.length()
        && !(line.isFailedLogin && field.equals("name"))) {
      line.addArgument(field, path.slice(route.length(), end));
    }
  }

  private void addKeys(KeyPath named, boolean isDone) {
    if (!named.isRoot()) {
      line.addKeys(operation, KeyRange.of(named.bytes()), "");
    }
    if (coversSubtree || named.isRoot()) {
      line.addKeys(operation, below(named), "");
    } else if (!isDone) {
      line.addPossibleKeys(below(named)); // Only a result tells whether the key is a directory.
    }
  }

  private static KeyRange below(KeyPath directory) {
    return KeyRange.withPrefix(directory.isRoot() ? SLASH : directory.bytes().concat(SLASH));
  }
}
