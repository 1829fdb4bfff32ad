package io.conclave.http.grpc;

import io.conclave.http.ClientAddress;
import java.util.function.BooleanSupplier;

/**
 * What a call brings to show whom it comes from.
 *
 * @param token that {@code Authenticate} gave; "" for none
 * @param client who sent it
 * @param hasGone true once the client has canceled the call, or its deadline has passed
 */
public record Credentials(String token, ClientAddress client, BooleanSupplier hasGone) {
  /** For a call that is carried out even if its client has gone. */
  public Credentials(String token, ClientAddress client) {
    this(token, client, () -> false);
  }

  private static final String SCHEME = "Bearer ";

  /** Generic HTTP tools put the scheme of RFC 6750 before the token. */
  public Credentials {
    if (token.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
      token = token.substring(SCHEME.length());
    }
  }

  /** Without the token, which must get into no log. */
  @Override
  public String toString() {
    return "Credentials[" + client + "]";
  }
}
