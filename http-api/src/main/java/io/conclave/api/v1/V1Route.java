package io.conclave.api.v1;

import static io.conclave.api.keys.Parameters.Parameter.INDEX;
import static io.conclave.api.keys.Parameters.Parameter.PREV_VALUE;
import static io.conclave.api.keys.Parameters.Parameter.TTL;
import static io.conclave.api.keys.Parameters.Parameter.VALUE;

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
import io.conclave.api.keys.Parameters;
import io.conclave.api.v1.V1Responses.Code;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Command.Condition;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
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
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.watch.WatchQuery;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;

/**
 * Serves the v1 keys API: {@code /v1/keys}, {@code /v1/get} and {@code /v1/watch}. It translates
 * requests into the commands, reads and watches of v2 (spec v1). Where the v1 tutorial specifies
 * nothing, it behaves like the server of July 2013.
 */
public final class V1Route implements RequestHandler {
  private static final String KEYS = "/v1/keys";

  /** The path that the tutorial uses to list a directory. */
  private static final String GET = "/v1/get";

  private static final String WATCH = "/v1/watch";
  private static final Bytes SET = Bytes.utf8("Set");

  private final AccessControl access;
  private final KeyLimits limits;
  private final KeyGateway keys;
  private final OpenWatches watches;
  private final RequestBodies bodies;
  private final ResponseBudget budget;
  private final ReadCounters counters;
  private final V1Responses responses;
  private final MeteredRequests metrics;
  private final ActorSystem<?> system;
  private final Executor executor;

  /**
   * @param budget the memory budget for responses
   */
  public V1Route(
      ActorSystem<?> system,
      KeyLimits limits,
      KeyGateway keys,
      OpenWatches watches,
      AccessControl access,
      RequestBodies bodies,
      LongResponses longResponses,
      ReadCounters counters) {
    this.access = access;
    this.limits = limits;
    this.keys = keys;
    this.watches = watches;
    this.bodies = bodies;
    this.budget = longResponses.budget();
    this.counters = counters;
    this.responses = new V1Responses(longResponses);
    this.metrics = new MeteredRequests(Metrics.of(system));
    this.system = system;
    this.executor = system.executionContext();
  }

  /** Returns the v1 prefix that the path begins with. No other path is routed here. */
  private static String prefix(RequestTarget target) {
    return target.isBelow(KEYS) ? KEYS : target.isBelow(GET) ? GET : WATCH;
  }

  @Override
  public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
    String prefix = prefix(target);
    Optional<Method> method = method(prefix, request.method().value());
    if (target.path().length() == prefix.length()) {
      String location = prefix + "/";
      return Responses.now(Responses.redirect(location, request.method().value()));
    }
    if (method.isEmpty()) {
      return Responses.now(Responses.empty(405));
    }
    counters.lookUpAuth();
    String type = RequestBodies.contentType(request);
    Function<Optional<RequestBody>, CompletionStage<HttpResponse>> use =
        body ->
            body.isEmpty()
                ? Responses.now(KeyAccess.refused(request, failed(MemberAccess.TOO_MANY_REQUESTS)))
                : respond(request, method.get(), prefix, target, type, body.get());
    return bodies.readForm(request, method.get().readsForm(), prefix.equals(WATCH), use);
  }

  private static Optional<Method> method(String prefix, String name) {
    return Method.of(name)
        .filter(method ->
            switch (method) {
              case HEAD -> false;
              case GET -> true;
              case POST -> !prefix.equals(GET);
              case PUT, DELETE -> prefix.equals(KEYS);
            });
  }

  private CompletionStage<HttpResponse> respond(
      HttpRequest request,
      Method method,
      String prefix,
      RequestTarget target,
      String contentType,
      RequestBody body) {
    String type = method.readsForm() ? contentType : "";
    Parameters given = Parameters.of(type, body, limits.formBytesMax(), target.rawQuery());
    KeyPath key = limits.key(target, prefix.length());
    String problem = limits.problem(target.path().length() - prefix.length(), key, given);
    if (!problem.isEmpty()) {
      return Responses.now(responses.error(V2Error.of(V2Error.Code.INVALID_FIELD, problem, 0)));
    }
    return access
        .check(request, target.path(), false)
        .thenCompose(verdict ->
            switch (verdict) {
              case Verdict.Allowed(Access allowed) when prefix.equals(WATCH) ->
                  watch(method, key, given, allowed, request);
              case Verdict.Allowed(Access allowed) ->
                  metrics.metered(
                      method.name(),
                      () -> respond(method, key, given, prefix.equals(GET), allowed, request));
              case Verdict.Denied() -> Responses.now(responses.error(AccessControl.REFUSED));
              case Verdict.Unknown(Failure why) -> Responses.now(failed(why.cause()));
            });
  }

  private CompletionStage<HttpResponse> respond(
      Method method,
      KeyPath key,
      Parameters given,
      boolean lists,
      Access allowed,
      HttpRequest request) {
    return switch (method) {
      case HEAD, GET -> {
        ReadMemory.Attempt<HttpResponse> read =
            memory -> read(key, lists, allowed, request, memory);
        yield budget.read(request, read, read, why -> KeyAccess.refused(request, failed(why)));
      }
      case POST, PUT -> set(key, given, allowed, request);
      case DELETE -> write(new Command.Delete(key, false, false), allowed, request);
    };
  }

  /**
   * @param lists whether the root may be listed too, which only {@code /v1/get} allows
   */
  private CompletionStage<HttpResponse> read(
      KeyPath key, boolean lists, Access allowed, HttpRequest request, ReadMemory memory) {
    KeySpace tree = keys.newest();
    if (!access.allowsGet(allowed, tree, key)) {
      return Responses.now(responses.error(AccessControl.REFUSED));
    }
    if (key.isRoot() && !lists) {
      return Responses.now(Responses.notFound());
    }
    return keys.read(
        ClientRequest.of(request).sender().id(),
        tree,
        new KeyRequest.Get(key, false, true, false),
        memory,
        found -> {
          KeyAccess.note(request, found);
          return switch (found) {
            case Lookup.Found(KeyEvent event) when event.node().dir() ->
                responses.listing(event, memory);
            case Lookup.Found(KeyEvent event) -> responses.file(event, memory);
            case Lookup.Refused(V2Error error) when error.code() == V2Error.Code.RAFT_INTERNAL ->
                responses.error(error);
            case Lookup.Refused none -> Responses.notFound();
          };
        });
  }

  /**
   * Sets a key: as a compare-and-swap if a non-empty previous value is given, otherwise
   * unconditionally. A TTL of zero or less deletes the key instead.
   */
  private CompletionStage<HttpResponse> set(
      KeyPath key, Parameters given, Access allowed, HttpRequest request) {
    if (!given.problem().isEmpty()) {
      V2Error error = V2Error.of(V2Error.Code.INVALID_FORM, given.problem(), 0);
      return Responses.now(responses.error(error));
    }
    Bytes value = given.get(VALUE).orElse(Bytes.EMPTY);
    if (value.isEmpty()) {
      return Responses.now(responses.error(Code.VALUE_REQUIRED, SET));
    }
    Bytes ttl = given.get(TTL).orElse(Bytes.EMPTY);
    Optional<Long> seconds = integer(ttl);
    if (!ttl.isEmpty() && seconds.isEmpty()) {
      V2Error error = new V2Error(V2Error.Code.TTL_NOT_A_NUMBER, SET, 0);
      return Responses.now(responses.error(error));
    }
    Bytes prevValue = given.get(PREV_VALUE).orElse(Bytes.EMPTY);
    boolean tests = !prevValue.isEmpty();
    if (seconds.isPresent() && seconds.get() <= 0) {
      return write(
          tests
              ? new Command.CompareAndDelete(key, Condition.value(prevValue))
              : new Command.Delete(key, false, false),
          allowed,
          request);
    }
    Ttl left = seconds.<Ttl>map(Ttl.Seconds::new).orElse(Ttl.PERMANENT);
    return write(
        tests
            ? new Command.CompareAndSwap(key, value, false, left, false, Condition.value(prevValue))
            : new Command.Set(key, value, false, left, false),
        allowed,
        request);
  }

  private CompletionStage<HttpResponse> write(
      Command command, Access allowed, HttpRequest request) {
    return access
        .propose(
            request,
            allowed,
            command,
            proposal ->
                keys.write(
                    ClientRequest.of(request).sender().id(),
                    proposal,
                    Requester.of(ClientGone.of(request))))
        .thenApply(reply -> written(request, command, reply));
  }

  private HttpResponse written(HttpRequest request, Command command, MemberReply<Outcome> reply) {
    KeyAccess.note(request, reply);
    return switch (reply) {
      case MemberReply.Done(Outcome.Changed(KeyEvent event), LogPosition position) ->
          responses.written(event);
      case MemberReply.Done(Outcome.Refused(V2Error error), LogPosition position) ->
          refused(command, error);
      case MemberReply.Done(Outcome.Forbidden(), LogPosition position) ->
          responses.error(AccessControl.REFUSED);
      case MemberReply.Done(Outcome other, LogPosition position) ->
          throw new IllegalStateException("a client's command ended as " + other);
      case MemberReply.Failed(Failure why) -> failed(why.cause());
    };
  }

  /**
   * Translates a v2 error. A command that needs an existing file gets 404, even if a directory is
   * there instead.
   */
  private HttpResponse refused(Command command, V2Error error) {
    if (error.code() == V2Error.Code.COMPARE_FAILED) {
      return responses.compareFailed(error);
    }
    if (error.code() == V2Error.Code.QUOTA_EXCEEDED) {

      return responses.error(error);
    }
    if (!(command instanceof Command.Set set)) {
      return Responses.notFound();
    }
    return error.code() == V2Error.Code.ROOT_READ_ONLY
        ? responses.error(error)
        : responses.error(Code.NOT_A_FILE, set.key().bytes());
  }

  private HttpResponse failed(String cause) {
    return responses.error(V2Error.of(V2Error.Code.RAFT_INTERNAL, cause, 0));
  }

  /** Starts a watch. Only a POST may give the index to start from. */
  private CompletionStage<HttpResponse> watch(
      Method method, KeyPath key, Parameters given, Access allowed, HttpRequest request) {
    long from = 0;
    if (method == Method.POST) {
      Optional<Long> index = integer(given.get(INDEX).orElse(Bytes.EMPTY)).filter(i -> i >= 0);
      if (index.isEmpty()) {
        Bytes cause = Bytes.utf8("Watch From Index");
        V2Error error = new V2Error(V2Error.Code.INDEX_NOT_A_NUMBER, cause, 0);
        return Responses.now(responses.error(error));
      }
      // A future index means the next event, whatever its index.
      from = Math.min(index.get(), keys.newest().index() + 1);
    }
    return watch(WatchQuery.ofV1(key, from), allowed, request);
  }

  private CompletionStage<HttpResponse> watch(
      WatchQuery requested, Access allowed, HttpRequest request) {
    WatchQuery query = requested.limitedTo(allowed.readRights());
    BooleanSupplier stillAllowed = access.stillAllowed(request, allowed, query);
    return watches
        .open(
            ClientRequest.of(request), query, V1Responses.EVENTS, stillAllowed, system.scheduler())
        .thenCompose(opened ->
            switch (opened) {
              case Opened.Watching(long index, OpenWatch watch) -> {
                ClientRequest.of(request).logAccess(200); // the response may never come
                yield new LongPoll(watch, stillAllowed).response(request);
              }
              case Opened.Refused(V2Error error)
                  when error.code() == V2Error.Code.EVENT_INDEX_CLEARED ->
                  watch(WatchQuery.ofV1(query.key(), 0), allowed, request);
              case Opened.Refused(V2Error error) -> Responses.now(responses.error(error));
            });
  }

  /** A long poll: nothing is sent, not even headers, until the watch's first event arrives. */
  private final class LongPoll {
    private final OpenWatch watch;
    private final BooleanSupplier stillAllowed;
    private final CompletableFuture<HttpResponse> response = new CompletableFuture<>();

    LongPoll(OpenWatch watch, BooleanSupplier stillAllowed) {
      this.watch = watch;
      this.stillAllowed = stillAllowed;
    }

    CompletionStage<HttpResponse> response(HttpRequest request) {
      // The hub wakes all watches, so its thread must not encode the event.
      watch.attach(() -> executor.execute(this::poll));
      request.getAttribute(ClientGone.KEY).ifPresent(client -> client.onDisconnect(this::end));
      executor.execute(this::poll);
      return response;
    }

    private synchronized void poll() {
      if (response.isDone()) {
        return;
      }
      Optional<ByteString> event = watch.poll();
      if (event.isPresent() && event.get().length() <= ResponseBudget.SMALL_BYTES) {
        watch.close();
        response.complete(V1Responses.text(event.get()));
      } else if (event.isPresent()) {
        var body = new EventBody(watch, event.get());
        if (!response.complete(Responses.streamed(HttpResponse.create(), Responses.TEXT, body))) {
          body.close(); // the client disconnected while the event was serialized
        }
      } else if (watch.isFinished()) {
        end();
      }
    }

    private void end() {
      watch.close();
      response.complete(
          watch.failure().isPresent()
              ? responses.error(watch.failure().get())
              : stillAllowed.getAsBoolean()
                  ? responses.error(Code.WATCH_ENDED, Bytes.EMPTY)
                  : responses.error(AccessControl.REFUSED));
    }
  }

  /** Parses a decimal integer with an optional sign. Returns empty for anything else. */
  private static Optional<Long> integer(Bytes given) {
    String text = given.utf8();
    try {
      return text.matches("[+-]?[0-9]+") ? Optional.of(Long.parseLong(text)) : Optional.empty();
    } catch (NumberFormatException tooLong) {
      return Optional.empty();
    }
  }
}
