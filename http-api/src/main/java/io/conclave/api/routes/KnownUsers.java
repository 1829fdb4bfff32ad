package io.conclave.api.routes;

import io.conclave.api.auth.AccessControl;
import io.conclave.api.v3.V3Access;
import io.conclave.api.v3.gateway.GatewayRoute;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.clients.ClientTracking;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** Names the users of tokens and passwords for the table of clients. */
record KnownUsers(AccessControl passwords, V3Access tokens) implements ClientTracking.Users {
  private static final String BASIC = "Basic ";

  @Override
  public AuthState state() {
    return passwords.auth();
  }

  @Override
  public Bytes ofToken(String token, InetAddress from) {
    AuthState auth = state();
    return auth.isEnabled() && tokens.ofToken(token, from, auth) instanceof Caller.Known user
        ? user.name()
        : Bytes.EMPTY;
  }

  @Override
  public CompletionStage<?> identify(HttpRequest request) {
    String credentials = GatewayRoute.token(request);
    if (state().isEnabled() && credentials.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      return passwords.caller(request);
    }
    ClientRequest.of(request).setToken(credentials);
    return CompletableFuture.completedFuture(request);
  }
}
