package io.conclave.auth;

import io.conclave.auth.AuthChange.Reason;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import java.util.List;
import java.util.Optional;

/**
 * Handles the refused changes of scripts that expect v2's default role {@code guest} in a store
 * that was closed through v3, and so never had it.
 *
 * <p>The member that serves the request decides this after the refusal. {@link AuthState#apply}
 * must not, because all releases have to apply a command alike.
 */
public final class GuestChanges {
  private static final Permissions NOTHING =
      new Permissions(true, Names.of(List.of()), Names.of(List.of()));

  /** Creates the role without permissions. */
  public static final AuthChange CREATION =
      new AuthChange.PutRole(Role.GUEST, NOTHING, Permissions.ABSENT, Permissions.ABSENT);

  private GuestChanges() {}

  /** Whether {@code change} is a grant of v2 that is to be repeated after {@link #CREATION}. */
  public static boolean needsCreation(AuthState auth, AuthChange change, Reason refusal) {
    return refusal == Reason.ROLE_NOT_FOUND
        && change instanceof AuthChange.PutRole put
        && applies(auth, put.name())
        && !put.grant().isEmpty();
  }

  /** Returns a success if {@code change} only takes away the default role or its permissions. */
  public static Optional<Result> alreadyDone(AuthState auth, AuthChange change, Reason refusal) {
    boolean isMissing = refusal == Reason.ROLE_NOT_FOUND;
    boolean isDone =
        switch (change) {
          case AuthChange.DeleteRole(Bytes name) -> applies(auth, name) && isMissing;
          case AuthChange.DropRole(Bytes name) -> applies(auth, name) && isMissing;
          case AuthChange.Permit permit ->
              applies(auth, permit.role())
                  && (isMissing || refusal == Reason.PERMISSION_NOT_GRANTED)
                  && !permit.read()
                  && !permit.write()
                  && areDefault(List.of(permit.pattern()));
          case AuthChange.PutRole put ->
              applies(auth, put.name())
                  && (isMissing || refusal == Reason.INVALID)
                  && put.permissions().isEmpty()
                  && put.grant().isEmpty()
                  && areDefault(put.revoke().read().list())
                  && areDefault(put.revoke().write().list());
          default -> false;
        };
    if (!isDone) {
      return Optional.empty();
    }
    return Optional.of(
        change instanceof AuthChange.PutRole
            ? new Result.RolePut(auth.role(Role.GUEST).orElse(Role.of(Role.GUEST, NOTHING)), false)
            : new Result.Done());
  }

  private static boolean applies(AuthState auth, Bytes role) {
    return role.equals(Role.GUEST)
        && auth.isEnabled()
        && auth.marks().isUsed()
        && !auth.marks().isGuestPrivate();
  }

  private static boolean areDefault(List<Bytes> patterns) {
    return Permissions.EVERYTHING.read().list().containsAll(patterns);
  }
}
