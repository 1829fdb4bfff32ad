package io.conclave.api.auth;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Issues and verifies the tokens that v3 clients send instead of a password. Every member with the
 * same settings accepts a token, also after a restart. Implementations are thread-safe.
 */
public sealed interface Tokens permits SimpleTokens, JwtTokens {
  /**
   * Issues a token for a user whose password was just checked. Empty if this member cannot sign.
   *
   * @param revision the revision of the tree in which the password was checked
   */
  CompletionStage<Optional<String>> issue(
      Caller.Known user, AuthState auth, long revision, long clusterTime);

  /**
   * Returns the token's user, or invalid credentials if the token is invalid or has expired.
   *
   * @param from the client's address, to which the work for an invalid token is charged
   */
  Caller check(String token, InetAddress from, AuthState auth, long clusterTime);
}
