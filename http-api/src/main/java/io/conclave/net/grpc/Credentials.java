package io.conclave.net.grpc;

import io.conclave.net.http.ClientAddress;
import java.util.function.BooleanSupplier;

/**
 * The data that identifies the client of a call.
 *
 * @param token the token issued by {@code Authenticate}, or "" if there is none
 * @param client the connection on which the call arrived
 * @param hasGone true once the client has canceled the call, or its deadline has passed
 */
public record Credentials(String token, ClientAddress client, BooleanSupplier hasGone) {
  /** Creates credentials for a call that is carried out even if its client has gone. */
  public Credentials(String token, ClientAddress client) {
    this(token, client, () -> false);
  }

  private static final String SCHEME = "Bearer ";

  /** Strips the scheme of RFC 6750, which generic HTTP tools put before the token. */
  public Credentials {
    if (token.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
      token = token.substring(SCHEME.length());
    }
  }

  /** Omits the token, which must never appear in a log. */
  @Override
  public String toString() {
    return "Credentials[" + client + "]";
  }
}
