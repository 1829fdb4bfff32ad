package io.conclave.auth;

/**
 * Keeps the JSON Web Tokens of etcd invalid after a move. etcd revokes tokens by raising the
 * revision that they must have. An import does the same: it advances {@link AuthState#switches},
 * which every release stores and replicates, beyond the revisions that etcd reaches.
 *
 * <p>The jump is fixed, because members of one etcd cluster can disagree on their revision, and
 * because etcd may have issued tokens after the imported snapshot.
 */
public final class EtcdTokens {
  private static final long REVISION_JUMP = 100_000_000;

  private EtcdTokens() {}

  /** Returns the imported users and roles in a state that accepts no token of etcd. */
  public static AuthState revoke(AuthState auth) {
    return new AuthState(
        true,
        REVISION_JUMP,
        auth.isEnabled(),
        auth.usersByName(),
        auth.rolesByName(),
        auth.marks());
  }

  /** Returns the lowest revision that a token of another issuer may have; 0 without an import. */
  public static long revisionMin(AuthState auth) {
    return auth.switches() >= REVISION_JUMP ? REVISION_JUMP : 0;
  }
}
