package io.conclave.api.routes;

import io.conclave.api.MemberGateways;
import io.conclave.api.Probes;
import io.conclave.api.RecoveryGate;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.InitialRoot;
import io.conclave.auth.AccessRule;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.Responses;
import io.conclave.settings.InvalidSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.LoggerFactory;

/**
 * Keeps clients out while authentication is off, on a member that has an {@link InitialRoot}. Each
 * request is checked, because a member without the flag can disable authentication again.
 */
final class AuthGate {
  private static final Duration CHECK = Duration.ofMillis(100);
  private static final Status REFUSED = EtcdError.UNAVAILABLE.status(Probes.AWAITS_AUTH);

  private final MemberGateways gateways;
  private final CompletableFuture<Void> opened;

  private AuthGate(MemberGateways gateways, CompletableFuture<Void> opened) {
    this.gateways = gateways;
    this.opened = opened;
  }

  /** Begins to enable authentication and returns the gate, if the settings ask for that. */
  static Optional<AuthGate> start(
      ActorSystem<?> system, HttpSettings settings, MemberGateways gateways, AccessControl access) {
    String file = settings.access().initialRootPasswordFile();
    if (file.isEmpty()) {
      return Optional.empty();
    }
    if (!access.applies()) {
      LoggerFactory.getLogger(AuthGate.class)
          .warn("conclave.http.auth=off suspends --initial-root-password-file: anyone is root");
      return Optional.empty();
    }
    try {
      var root = new InitialRoot(gateways, access, InitialRoot.readPassword(Path.of(file)).text());
      access.forbidDisabling();
      system
          .scheduler()
          .scheduleWithFixedDelay(CHECK, CHECK, root::check, system.executionContext());
      return Optional.of(new AuthGate(gateways, root.enabled()));
    } catch (IOException unusable) {
      throw new InvalidSettings(
          List.of("conclave.http.initial-root-password-file: " + unusable.getMessage()));
    }
  }

  /** Completes when clients are first admitted. Canceling it releases those that wait. */
  CompletableFuture<Void> opened() {
    return opened;
  }

  boolean isClosed() {
    return !gateways.published().tree().get().auth().isEnabled();
  }

  /** Guards a handler of clean paths, except for those that never need credentials. */
  RequestHandler guardHttp(RequestHandler handler, Executor executor) {
    RequestHandler checked =
        (request, target) ->
            isClosed()
                ? Responses.now(Responses.plainError(503, Probes.AWAITS_AUTH + "\n"))
                : handler.handle(request, target);
    var waiting = new RecoveryGate(checked, opened, gateways.requestTimeout(), executor);
    return (request, target) ->
        isClosed() && !AccessRule.isPublic(request.method().value(), target.path())
            ? waiting.handle(request, target)
            : handler.handle(request, target);
  }

  Calls guardCalls(Calls calls) {
    return new Calls() {
      @Override
      public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
        return isClosed()
            ? Reply.now(new Reply.Failed(REFUSED))
            : calls.handle(call, request, from);
      }

      @Override
      public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
        return isClosed() ? StreamedCall.failed(REFUSED) : calls.open(call, from, wakeUp);
      }
    };
  }
}
