package io.conclave.http.grpc;

import io.conclave.http.ClientAddress;

/**
 * What a call brings to show whom it comes from.
 *
 * @param token that {@code Authenticate} gave; "" for none
 * @param client who sent it
 */
public record Credentials(String token, ClientAddress client) {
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
