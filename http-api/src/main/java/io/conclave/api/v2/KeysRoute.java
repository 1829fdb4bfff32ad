package io.conclave.api.v2;

import io.conclave.api.EtcdHeaders;
import io.conclave.api.KeyAccess;
import io.conclave.api.MeteredRequests;
import io.conclave.api.ReadCounters;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.AccessControl.Access;
import io.conclave.api.auth.AccessControl.Verdict;
import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyLimits;
import io.conclave.api.keys.KeyRequest;
import io.conclave.api.keys.KeyRequest.Method;
import io.conclave.api.keys.OpenWatch;
import io.conclave.api.keys.OpenWatches;
import io.conclave.api.keys.OpenWatches.Opened;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.command.V2Error.Code;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberAccess;
import io.conclave.member.MemberReply;
import io.conclave.member.Requester;
import io.conclave.metrics.Metrics;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.http.ClientGone;
import io.conclave.net.http.ReadMemory;
import io.conclave.net.http.RequestBodies;
import io.conclave.net.http.RequestBody;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.Responses;
import io.conclave.net.wire.Header;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Serves the v2 keys API, {@code /v2/keys} and all paths below it (spec v2-keys). It parses and
 * authorizes a request, then passes it to {@link KeyGateway} or {@link OpenWatches}.
 */
public final class KeysRoute implements RequestHandler {
  private static final String ALLOWED = "HEAD,GET,PUT,POST,DELETE";
  private static final String QUORUM_GET = "QGET";

  private final AccessControl access;
  private final KeyRequestParser parser;
  private final RequestBodies bodies;
  private final ResponseBudget budget;
  private final ReadCounters counters;
  private final KeyGateway keys;
  private final OpenWatches watches;
  private final Scheduler scheduler;
  private final KeysResponses responses;
  private final MeteredRequests metrics;

  /**
   * @param budget the memory budget for responses
   */
  public KeysRoute(
      ActorSystem<?> system,
      KeyLimits limits,
      KeyGateway keys,
      OpenWatches watches,
      AccessControl access,
      EtcdHeaders headers,
      RequestBodies bodies,
      LongResponses longResponses,
      ReadCounters counters) {
    this.access = access;
    this.parser = new KeyRequestParser(limits);
    this.bodies = bodies;
    this.budget = longResponses.budget();
    this.counters = counters;
    this.keys = keys;
    this.watches = watches;
    this.scheduler = system.scheduler();
    this.responses = new KeysResponses(headers, longResponses, keys::raft);
    this.metrics = new MeteredRequests(Metrics.of(system));
  }

  /** Returns the 405 response, whose Allow header lists the methods of this API. */
  public static HttpResponse methodNotAllowed() {
    return Responses.methodNotAllowed(ALLOWED);
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    Optional<Method> method = Method.of(request.method().value());
    if (method.isEmpty()) {
      return Responses.now(methodNotAllowed());
    }
    counters.lookUpAuth();
    return readsNoBody(method.get(), request)
        ? respond(
            method.get(),
            request,
            target,
            parser.parse(method.get(), target, "", RequestBody.EMPTY))
        : withBody(method.get(), request, target);
  }

  private static boolean readsNoBody(Method method, HttpRequest request) {
    return !method.readsForm() && request.entity() instanceof HttpEntity.Strict;
  }

  private CompletionStage<HttpResponse> withBody(
      Method method, HttpRequest request, RequestTarget target) {
    String type = RequestBodies.contentType(request);
    Function<Optional<RequestBody>, CompletionStage<HttpResponse>> use =
        read ->
            read.isEmpty()
                ? Responses.now(KeyAccess.refused(request, failed(MemberAccess.TOO_MANY_REQUESTS)))
                : respond(method, request, target, parser.parse(method, target, type, read.get()));
    return bodies.readForm(request, method.readsForm(), false, use);
  }

  /**
   * Authorizes and executes a request. As in etcd, a malformed request gets its error without
   * authorization.
   */
  private CompletionStage<HttpResponse> respond(
      Method method, HttpRequest httpRequest, RequestTarget target, KeyRequest request) {
    if (request instanceof KeyRequest.Invalid(V2Error error)) {
      return Responses.now(responses.error(error));
    }
    ClientRequest.of(httpRequest)
        .note(line -> line.describe(request instanceof KeyRequest.Watch, request.recursive()));
    return access
        .check(httpRequest, target.path(), request.recursive())
        .thenCompose(verdict ->
            switch (verdict) {
              case Verdict.Allowed(Access allowed) ->
                  respond(method, httpRequest, request, allowed);
              case Verdict.Denied() -> Responses.now(responses.error(AccessControl.REFUSED));
              case Verdict.Unknown(Failure why) -> Responses.now(failed(why.cause()));
            });
  }

  private CompletionStage<HttpResponse> respond(
      Method method, HttpRequest httpRequest, KeyRequest request, Access allowed) {
    if (request instanceof KeyRequest.Write write
        && movesAfterAnError(httpRequest)
        && (keys.isOwnDiskFull() || keys.lacksOwnRoom(write.command()))) {
      return Responses.now(KeyAccess.refused(httpRequest, failed(new Failure.DiskFull().cause())));
    }
    return switch (request) {
      case KeyRequest.Invalid(V2Error error) -> Responses.now(responses.error(error));
      case KeyRequest.Watch(var requested) -> {
        var query = requested.limitedTo(allowed.readRights());
        yield watches
            .open(
                ClientRequest.of(httpRequest),
                query,
                V2Json.LINES,
                access.stillAllowed(httpRequest, allowed, query),
                scheduler)
            .thenApply(this::opened);
      }
      case KeyRequest.Get get when get.quorum() ->
          metrics.metered(
              QUORUM_GET,
              () ->
                  keys.linearizable(
                          movesAfterAnError(httpRequest)
                              ? Requester.MOVING_READER
                              : Requester.PATIENT)
                      .thenCompose(reply -> confirmed(httpRequest, reply, get, allowed)));
      case KeyRequest.Get get ->
          metrics.metered(
              method.name(),
              () -> readInTurn(httpRequest, keys.newest(), get, allowed, keys.raft()));
      case KeyRequest.Write(Command command, boolean recursive) ->
          metrics.metered(
              method.name(),
              () ->
                  access
                      .propose(
                          httpRequest,
                          allowed,
                          command,
                          proposal ->
                              keys.write(
                                  ClientRequest.of(httpRequest).sender().id(),
                                  proposal,
                                  Requester.of(ClientGone.of(httpRequest))))
                      .thenApply(reply -> written(httpRequest, reply)));
    };
  }

  /**
   * etcd's Go client of v2 tries its next endpoint after a 500, but may have no timeout for one.
   */
  private static boolean movesAfterAnError(HttpRequest request) {
    return request.getHeader(Header.GO_USER_AGENT.title()).isPresent();
  }

  private HttpResponse opened(Opened watch) {
    return switch (watch) {
      case Opened.Watching(long index, OpenWatch open) ->
          responses.watching(index, new WatchBody(open));
      case Opened.Refused(V2Error error) -> responses.error(error);
    };
  }

  private CompletionStage<HttpResponse> confirmed(
      HttpRequest httpRequest, MemberReply<KeySpace> reply, KeyRequest.Get get, Access allowed) {
    return switch (reply) {
      case MemberReply.Done(var tree, LogPosition applied) ->
          readInTurn(httpRequest, tree, get, allowed, applied);
      case MemberReply.Failed(Failure why) -> Responses.now(failed(why.cause()));
    };
  }

  /** Reads from {@code tree}, or from a newer one after waiting for memory. */
  private CompletionStage<HttpResponse> readInTurn(
      HttpRequest httpRequest,
      KeySpace tree,
      KeyRequest.Get get,
      Access allowed,
      LogPosition raft) {
    long index = tree.index();
    return budget.read(
        httpRequest,
        memory -> read(httpRequest, tree, get, allowed, raft, memory),
        memory -> {
          KeySpace now = keys.newest();
          if (get.quorum() && now.index() < index) {
            memory.release();
            return keys.linearizable()
                .thenCompose(reply -> confirmed(httpRequest, reply, get, allowed));
          }
          return read(httpRequest, now, get, allowed, keys.raft(), memory);
        },
        why -> KeyAccess.refused(httpRequest, failed(why)));
  }

  /**
   * Reads from {@code tree}. Checks access again, because permissions may have changed since the
   * first check.
   */
  private CompletionStage<HttpResponse> read(
      HttpRequest httpRequest,
      KeySpace tree,
      KeyRequest.Get get,
      Access allowed,
      LogPosition raft,
      ReadMemory memory) {
    if (!access.allowsGet(allowed, tree, get.key())) {
      return Responses.now(responses.error(AccessControl.REFUSED));
    }
    return keys.read(
        ClientRequest.of(httpRequest).sender().id(),
        tree,
        get,
        memory,
        found -> {
          KeyAccess.note(httpRequest, found);
          return switch (found) {
            case Lookup.Found(KeyEvent event) -> responses.read(event, raft, memory);
            case Lookup.Refused(V2Error error) -> responses.error(error);
          };
        });
  }

  private HttpResponse written(HttpRequest request, MemberReply<Outcome> reply) {
    KeyAccess.note(request, reply);
    return switch (reply) {
      case MemberReply.Done(Outcome.Changed(KeyEvent event), LogPosition position) ->
          responses.written(event, position);
      case MemberReply.Done(Outcome.Refused(V2Error error), LogPosition position) ->
          responses.error(error);
      case MemberReply.Done(Outcome.Forbidden(), LogPosition position) ->
          responses.error(AccessControl.REFUSED);
      case MemberReply.Done(Outcome other, LogPosition position) ->
          throw new IllegalStateException("a client's command ended as " + other);
      case MemberReply.Failed(Failure why) -> failed(why.cause());
    };
  }

  private HttpResponse failed(String cause) {
    return responses.error(V2Error.of(Code.RAFT_INTERNAL, cause, 0));
  }
}
