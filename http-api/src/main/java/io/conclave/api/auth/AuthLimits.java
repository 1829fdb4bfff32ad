package io.conclave.api.auth;

import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthChange.Reason;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import java.util.Optional;

/** The size limits of users and roles, for both v2 and v3. */
public final class AuthLimits {
  /**
   * Maximum number of patterns in a role. A pattern takes much more memory than its text, and each
   * change of a role scans all of them.
   */
  private static final int PATTERNS_MAX = 5_000;

  /** Maximum total size of users and roles, which every request consults. */
  private static final int STATE_BYTES_MAX = 8 << 20;

  private AuthLimits() {}

  /** Returns the refusal for a change that would exceed a limit, or empty if it may be proposed. */
  public static Optional<Result.Refused> refusal(AuthState auth, AuthChange change) {
    if (hasTooManyPatterns(auth, change)) {
      String many = "a role has at most %d patterns".formatted(PATTERNS_MAX);
      return Optional.of(new Result.Refused(Reason.TOO_MANY_PATTERNS, many));
    }
    if (adds(change)
        && auth.bytes() + CommandCodec.encode(new Command.ChangeAuth(change)).length()
            > STATE_BYTES_MAX) {
      String full = "users and roles take %d MiB, which is the limit; delete some";
      return Optional.of(new Result.Refused(Reason.FULL, full.formatted(STATE_BYTES_MAX >> 20)));
    }
    return Optional.empty();
  }

  private static boolean hasTooManyPatterns(AuthState auth, AuthChange change) {
    return switch (change) {
      case AuthChange.PutRole put -> {
        int added = put.permissions().patterns() + put.grant().patterns();
        yield added > 0 && patterns(auth, put.name()) + added > PATTERNS_MAX
            || put.revoke().patterns() > PATTERNS_MAX;
      }
      case AuthChange.Permit permit ->
          adds(permit) && patterns(auth, permit.role()) + 2 > PATTERNS_MAX;
      default -> false;
    };
  }

  private static int patterns(AuthState auth, Bytes role) {
    return auth.role(role).map(Role::patterns).orElse(0);
  }

  private static boolean adds(AuthChange change) {
    return switch (change) {
      case AuthChange.PutUser user -> true;
      case AuthChange.PutRole role -> true;
      case AuthChange.SetPassword user -> true;
      case AuthChange.Permit permit -> permit.read() || permit.write();
      default -> false;
    };
  }
}
