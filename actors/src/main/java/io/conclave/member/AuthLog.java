package io.conclave.member;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AnonymousAccess;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.Scope;
import io.conclave.auth.WiderRoles;
import io.conclave.base.Bytes;
import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs the changes of users, roles, quotas and the authentication switch, and warns of what
 * anonymous clients may do. It observes applied commands, so it covers all APIs, and also a change
 * whose request has timed out. Replayed commands are not logged again.
 */
final class AuthLog implements AppliedTree.Observer {
  private static final Logger LOG = LoggerFactory.getLogger(AuthState.class.getPackageName());
  private static final int TEXT_CHARS_MAX = 1000;
  private static final String WIDER_ROLES =
      "These roles follow the rules of etcd 2, so they give more in v1 and v2 than in v3. To limit"
          + " a role, grant it one of its permissions again with 'conclavectl role"
          + " grant-permission'";

  private final Publications published;
  private boolean isReplaying;

  /** The state that the next two fields describe. All three are guarded by {@code this}. */
  private AuthState examined = AuthState.NONE;

  private Optional<String> warning = Optional.empty();
  private final WiderRoles widerRoles = new WiderRoles();

  /** The state before the current batch, and the roles that its commands have changed. */
  private AuthState beforeBatch = AuthState.NONE;

  private final List<Bytes> changedRoles = new ArrayList<>();

  AuthLog(Publications published) {
    this.published = published;
    var _ = published.caughtUp().thenRun(() -> reportAccess(published.tree().get().auth(), false));
  }

  @Override
  public void batchBegins(KeySpace tree) {
    beforeBatch = tree.auth();
    changedRoles.clear();
    isReplaying =
        !published.caughtUp().isDone()
            || Long.compareUnsigned(tree.index(), published.tree().get().index()) < 0;
  }

  @Override
  public void commandApplied(Command command, Outcome outcome) {
    boolean succeeded =
        outcome instanceof Outcome.Done
            || (outcome instanceof Outcome.AuthChanged(Result result)
                && !(result instanceof Result.Refused));
    if (!isReplaying && succeeded) {
      log(command, new Caller.Guest(), Bytes.EMPTY);
    }
  }

  @Override
  public void batchEnds(KeySpace tree) {
    if (!isReplaying) {
      reportAccess(tree.auth(), true);
    }
  }

  @SuppressWarnings("ReferenceEquality") // an unchanged state is the same object
  private synchronized void reportAccess(AuthState auth, boolean endsBatch) {
    if (auth == examined) {
      return;
    }
    boolean hasOtherWiderRoles =
        (endsBatch && followsFromChangedRoles(auth))
            ? widerRoles.examine(auth, changedRoles)
            : widerRoles.examineAll(auth);
    examined = auth;
    Optional<String> current = AnonymousAccess.warning(auth);
    if (!current.equals(warning)) {
      warning = current;
      current.ifPresent(LOG::warn);
    }
    if (hasOtherWiderRoles && widerRoles.names().findAny().isPresent()) {
      List<Bytes> shown = widerRoles.names().limit(TEXT_CHARS_MAX).toList();
      new Line(LOG.atInfo().setMessage(WIDER_ROLES)).with("roles", names(shown)).event.log();
    }
  }

  /** False after a replay, a snapshot, a switch or inferred marks, which can affect all roles. */
  @SuppressWarnings("ReferenceEquality") // an unchanged state is the same object
  private boolean followsFromChangedRoles(AuthState auth) {
    return examined == beforeBatch
        && examined.isEnabled() == auth.isEnabled()
        && auth.marks().roles().size() <= examined.marks().roles().size() + changedRoles.size();
  }

  private void log(Command command, Caller caller, Bytes certificate) {
    if (command instanceof Command.WithCaller outer) {
      log(outer.command(), outer.caller(), outer.certificate());
    } else if (command instanceof Command.ChangeAuth(AuthChange change)) {
      describe(change).logBy(caller, certificate);
      roleOf(change).ifPresent(changedRoles::add);
    } else if (command instanceof Command.SetQuota(Bytes prefix, long limitBytes)) {
      Line line =
          limitBytes == 0
              ? Line.of("deleted a quota", "prefix", prefix)
              : Line.of("set a quota", "prefix", prefix).with("bytes", Long.toString(limitBytes));
      line.logBy(caller, certificate);
    }
  }

  private static Optional<Bytes> roleOf(AuthChange change) {
    return switch (change) {
      case AuthChange.ThroughV3(AuthChange inner) -> roleOf(inner);
      case AuthChange.PutRole put -> Optional.of(put.name());
      case AuthChange.Permit permit -> Optional.of(permit.role());
      case AuthChange.DeleteRole(Bytes name) -> Optional.of(name);
      case AuthChange.DropRole(Bytes name) -> Optional.of(name);
      default -> Optional.empty();
    };
  }

  private static String name(Caller caller) {
    return switch (caller) {
      case Caller.Known known -> known.name().utf8();
      case Caller.Owner() -> "(a client of a member with conclave.http.auth=off)";
      default -> "(anonymous)";
    };
  }

  private static Line describe(AuthChange change) {
    return switch (change) {
      case AuthChange.ThroughV3(AuthChange inner) -> describe(inner);
      case AuthChange.Enable() -> describe(new AuthChange.Switch(true));
      case AuthChange.Switch(boolean on) ->
          new Line(
              on
                  ? LOG.atInfo().setMessage("enabled authentication")
                  : LOG.atWarn().setMessage("disabled authentication"));
      case AuthChange.SetPassword set ->
          Line.of(set.isNew() ? "added a user" : "changed a password", "user", set.name());
      case AuthChange.PutUser put ->
          Line.of(
                  put.passwordHash().isEmpty() ? "changed a user" : "set a user and its password",
                  "user",
                  put.name())
              .with("roles", names(put.roles().list()))
              .with("granted", names(put.grant()))
              .with("revoked", names(put.revoke()));
      case AuthChange.DeleteUser(Bytes name) -> Line.of("deleted a user", "user", name);
      case AuthChange.PutRole put ->
          Line.of(
                  put.grant().isEmpty() && put.revoke().isEmpty()
                      ? "added a role"
                      : "changed a role",
                  "role",
                  put.name())
              .withPatterns("", put.permissions())
              .withPatterns("granted-", put.grant())
              .withPatterns("revoked-", put.revoke());
      case AuthChange.Permit(Bytes role, Bytes pattern, boolean read, boolean write) ->
          Line.of(read || write ? "granted a permission" : "revoked a permission", "role", role)
              .with("keys", keys(pattern))
              .with("permission", (read ? "read" : "") + (write ? "write" : ""));
      case AuthChange.DeleteRole(Bytes name) -> Line.of("deleted a role", "role", name);
      case AuthChange.DropRole(Bytes name) -> describe(new AuthChange.DeleteRole(name));
    };
  }

  private static String names(List<Bytes> names) {
    return names.stream().map(Bytes::utf8).collect(Collectors.joining(","));
  }

  private static String keys(Bytes pattern) {
    if (!Scope.isRange(pattern)) {
      return pattern.utf8();
    }
    Scope range = Scope.of(pattern);
    return range.end().isEmpty()
        ? range.key().utf8()
        : "[" + range.key().utf8() + ", " + range.end().utf8() + ")";
  }

  /** A log line that omits empty fields and shortens long ones. */
  private record Line(LoggingEventBuilder event) {
    static Line of(String message, String field, Bytes name) {
      return new Line(LOG.atInfo().setMessage(message)).with(field, name.utf8());
    }

    Line with(String field, String text) {
      String shown =
          text.length() > TEXT_CHARS_MAX ? text.substring(0, TEXT_CHARS_MAX) + "..." : text;
      return text.isEmpty() ? this : new Line(event.addKeyValue(field, shown));
    }

    void logBy(Caller caller, Bytes certificate) {
      with("by", name(caller)).with("certificate", certificate.utf8()).event.log();
    }

    Line withPatterns(String prefix, Permissions permissions) {
      return with(prefix + "read", names(permissions.read().list()))
          .with(prefix + "write", names(permissions.write().list()));
    }
  }
}
