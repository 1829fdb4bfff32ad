package io.conclave.api.v2;

import io.conclave.api.EtcdHeaders;
import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.AccessControl.Access;
import io.conclave.api.v2.AuthJsonReader.GivenRole;
import io.conclave.api.v2.AuthJsonReader.GivenUser;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthChange.Reason;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.AuthState;
import io.conclave.auth.GuestChanges;
import io.conclave.auth.Role;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.json.JsonBytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.member.MemberReply;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.RequestBodies;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;

/**
 * Serves {@code /v2/auth} and all paths below it (spec v2-auth §1 to §4). {@link AuthState} decides
 * the effect of a change when it is applied.
 */
public final class AuthRoute {
  /** Position of the name in a path. The prefix for roles has the same length. */
  private static final int NAME_OFFSET = "/v2/auth/users/".length();

  /** Maximum body size for a role: enough for thousands of patterns. */
  private static final int ROLE_BYTES_MAX = 512 << 10;

  /**
   * Maximum body size for a user. It is lower, because the request is held while its password is
   * hashed.
   */
  private static final int USER_BYTES_MAX = 64 << 10;

  private final MemberGateways gateways;
  private final AccessControl access;
  private final EtcdHeaders headers;
  private final RequestBodies bodies;
  private final ResponseBudget budget;

  public AuthRoute(
      MemberGateways gateways,
      AccessControl access,
      EtcdHeaders headers,
      RequestBodies bodies,
      ResponseBudget budget) {
    this.gateways = gateways;
    this.access = access;
    this.headers = headers;
    this.bodies = bodies;
    this.budget = budget;
  }

  /** Refuses requests until the members have agreed on a cluster version, as etcd does. */
  public RequestHandler onceCapable(RequestHandler handler) {
    return (request, target) ->
        gateways.published().tree().get().clusterVersion().isEmpty()
            ? refuse(500, "Not capable of accessing auth feature during rolling upgrades.")
            : handler.handle(request, target);
  }

  /** Responds to a path that continues after the name of a user or role. */
  public HttpResponse invalidPath() {
    return MessageErrors.of(400, "Invalid path", List.of());
  }

  public CompletionStage<HttpResponse> isEnabled(
      HttpRequest request, RequestTarget target, Access allowed) {
    return Responses.now(
        ok(new JsonBytes(32).raw("{\"enabled\":" + access.auth().isEnabled() + "}\n")));
  }

  public CompletionStage<HttpResponse> enable(
      HttpRequest request, RequestTarget target, Access allowed) {
    return change(new AuthChange.Switch(true), request, allowed);
  }

  public CompletionStage<HttpResponse> disable(
      HttpRequest request, RequestTarget target, Access allowed) {
    return change(new AuthChange.Switch(false), request, allowed);
  }

  public CompletionStage<HttpResponse> users(
      HttpRequest request, RequestTarget target, Access allowed) {
    return read(
        request,
        allowed,
        () -> written(access.auth().users(), () -> AuthJson.users(access.auth())));
  }

  public CompletionStage<HttpResponse> user(
      HttpRequest request, RequestTarget target, Access allowed) {
    return read(request, allowed, () -> userResponse(name(target)));
  }

  /** Creates a user, or changes its password or roles. */
  public CompletionStage<HttpResponse> putUser(
      HttpRequest request, RequestTarget target, Access allowed) {
    return withBody(
        request,
        USER_BYTES_MAX,
        body -> GivenUser.read(body).map(given -> put(name(target), given, request, allowed)));
  }

  public CompletionStage<HttpResponse> deleteUser(
      HttpRequest request, RequestTarget target, Access allowed) {
    return change(new AuthChange.DeleteUser(name(target)), request, allowed);
  }

  public CompletionStage<HttpResponse> roles(
      HttpRequest request, RequestTarget target, Access allowed) {
    return read(
        request,
        allowed,
        () ->
            written(AuthJson.bytesMax(access.auth().roles()), () -> AuthJson.roles(access.auth())));
  }

  public CompletionStage<HttpResponse> role(
      HttpRequest request, RequestTarget target, Access allowed) {
    return read(request, allowed, () -> roleResponse(name(target)));
  }

  /** Creates a role, or grants or revokes its permissions. */
  public CompletionStage<HttpResponse> putRole(
      HttpRequest request, RequestTarget target, Access allowed) {
    return withBody(
        request,
        ROLE_BYTES_MAX,
        body -> GivenRole.read(body).map(given -> put(name(target), given, request, allowed)));
  }

  public CompletionStage<HttpResponse> deleteRole(
      HttpRequest request, RequestTarget target, Access allowed) {
    return change(new AuthChange.DeleteRole(name(target)), request, allowed);
  }

  /** Returns the name of the user or role in the path, without a trailing slash. */
  private static Bytes name(RequestTarget target) {
    Bytes path = target.path();
    int end = path.at(path.length() - 1) == '/' ? path.length() - 1 : path.length();
    return path.slice(NAME_OFFSET, end);
  }

  private HttpResponse roleResponse(Bytes name) {
    return access
        .auth()
        .role(name)
        .map(role -> written(AuthJson.bytesMax(List.of(role)), () -> AuthJson.role(role)))
        .orElseGet(() -> noSuchRole(name));
  }

  private CompletionStage<HttpResponse> read(
      HttpRequest request, Access allowed, Supplier<HttpResponse> response) {
    return access.recheck(request, allowed, () -> Responses.now(response.get()));
  }

  /**
   * Builds the response for one user. As in etcd, it is an error if one of the user's roles does
   * not exist.
   */
  private HttpResponse userResponse(Bytes name) {
    AuthState auth = access.auth();
    Optional<User> user = auth.user(name);
    if (user.isEmpty()) {
      return error(404, "auth: User " + name.utf8() + " does not exist.");
    }
    List<Role> roles = new ArrayList<>();
    for (Bytes roleName : user.get().roles().list()) {
      Optional<Role> role = auth.role(roleName);
      if (role.isEmpty()) {
        return noSuchRole(roleName);
      }
      roles.add(role.get());
    }
    return written(List.of(user.get()), () -> AuthJson.user(user.get(), roles));
  }

  /**
   * Builds a response with users, within the budget. A role is repeated for each user that has it,
   * so the response can be many times the stored size.
   */
  private HttpResponse written(Collection<User> users, Supplier<JsonBytes> text) {
    return written(AuthJson.bytesMax(access.auth(), users), text);
  }

  private HttpResponse written(long bytesMax, Supplier<JsonBytes> text) {
    return budget.buildWithinBudget(bytesMax, () -> ok(text.get()), cause -> error(503, cause));
  }

  private HttpResponse noSuchRole(Bytes name) {
    return error(404, "auth: Role " + name.utf8() + " does not exist.");
  }

  private CompletionStage<HttpResponse> put(
      Bytes name, GivenUser given, HttpRequest request, Access allowed) {
    if (!given.name.equals(name)) {
      return Responses.now(error(400, "User JSON name does not match the name in the URL"));
    }
    if (given.password.isEmpty()) {
      return change(putUser(given, Bytes.EMPTY), request, allowed);
    }
    return access
        .passwords()
        .hash(given.password, ClientAddress.from(request).address())
        .handle((hash, failure) ->
            failure == null
                ? change(putUser(given, hash), request, allowed)
                : Responses.now(error(503, AccessControl.cause(failure))))
        .thenCompose(response -> response);
  }

  private static AuthChange putUser(GivenUser given, Bytes hash) {
    return new AuthChange.PutUser(
        given.name, hash, given.roles, given.grant.list(), given.revoke.list());
  }

  private CompletionStage<HttpResponse> put(
      Bytes name, GivenRole given, HttpRequest request, Access allowed) {
    return given.name.equals(name)
        ? change(
            new AuthChange.PutRole(name, given.permissions, given.grant, given.revoke),
            request,
            allowed)
        : Responses.now(error(400, "Role JSON name does not match the name in the URL"));
  }

  /** Handles a request body. Returns empty if the body can't be parsed. */
  @FunctionalInterface
  private interface BodyHandler {
    Optional<CompletionStage<HttpResponse>> of(Bytes body);
  }

  private CompletionStage<HttpResponse> withBody(
      HttpRequest request, int bytesMax, BodyHandler use) {
    return bodies
        .read(request, bytesMax)
        .thenCompose(read -> {
          if (read.isEmpty()) {
            return Responses.now(MessageErrors.tooManyRequests());
          }
          if (read.get().length() > bytesMax) {
            String tooLarge = "the request body is larger than %d bytes";
            return Responses.now(error(413, tooLarge.formatted(bytesMax)));
          }
          return use.of(read.get().bytes())
              .orElseGet(() -> Responses.now(error(400, "Invalid JSON in request body.")));
        });
  }

  private CompletionStage<HttpResponse> change(
      AuthChange change, HttpRequest request, Access allowed) {
    ClientRequest.of(request).note(line -> line.describe(change));
    Optional<Result.Refused> refusal = access.refusalOf(access.auth(), change);
    return refusal.isPresent()
        ? Responses.now(changed(refusal.get()))
        : propose(change, request, allowed)
            .thenCompose(reply -> complete(change, reply, request, allowed));
  }

  /** Responds with the outcome of a change, unless {@link GuestChanges} overrules its refusal. */
  private CompletionStage<HttpResponse> complete(
      AuthChange change, MemberReply<Outcome> reply, HttpRequest request, Access allowed) {
    if (!(reply instanceof MemberReply.Done(Outcome.AuthChanged(Result.Refused refusal), var at))) {
      return Responses.now(changed(reply));
    }
    if (GuestChanges.needsCreation(access.auth(), change, refusal.reason())) {
      // The creation is refused if a concurrent grant was faster, and this grant still applies.
      return propose(GuestChanges.CREATION, request, allowed)
          .thenCompose(created ->
              created instanceof MemberReply.Done
                  ? propose(change, request, allowed).thenApply(this::changed)
                  : Responses.now(changed(created)));
    }
    return Responses.now(
        changed(GuestChanges.alreadyDone(access.auth(), change, refusal.reason()).orElse(refusal)));
  }

  private CompletionStage<MemberReply<Outcome>> propose(
      AuthChange change, HttpRequest request, Access allowed) {
    return access.propose(request, allowed, new Command.ChangeAuth(change), this::propose);
  }

  private CompletionStage<MemberReply<Outcome>> propose(Command command) {
    return gateways.member().propose(CommandCodec.encode(command), gateways.deadlineNanos());
  }

  private HttpResponse changed(MemberReply<Outcome> reply) {
    return switch (reply) {
      case MemberReply.Done(Outcome.AuthChanged(Result result), LogPosition position) ->
          changed(result);
      case MemberReply.Done(Outcome.Forbidden(), LogPosition position) ->
          MessageErrors.of(401, AccessControl.DENIED_TEXT, List.of());
      case MemberReply.Done(Outcome other, LogPosition position) ->
          throw new IllegalStateException("a change of users or roles ended as " + other);
      case MemberReply.Failed(Failure why) -> error(500, why.cause());
    };
  }

  private HttpResponse changed(Result result) {
    return switch (result) {
      case Result.Done() ->
          Responses.of(200, Responses.JSON, ByteString.emptyByteString(), headers.cluster());
      case Result.UserPut(User user, boolean isNew) ->
          ok(isNew ? 201 : 200, AuthJson.changed(user));
      case Result.RolePut(Role role, boolean isNew) -> ok(isNew ? 201 : 200, AuthJson.role(role));
      case Result.Refused(Reason reason, String message) -> error(status(reason), message);
    };
  }

  private static int status(Reason reason) {
    return switch (reason) {
      case INVALID, TOO_MANY_PATTERNS -> 400;
      case ROOT_USER_NEEDED, ROOT_ROLE_FIXED -> 403;
      case USER_NOT_FOUND, ROLE_NOT_FOUND -> 404;
      case USER_EXISTS,
          ROLE_EXISTS,
          ROLE_ALREADY_GRANTED,
          ROLE_NOT_GRANTED,
          PERMISSION_ALREADY_GRANTED,
          PERMISSION_NOT_GRANTED,
          ROOT_USER_MISSING,
          ALREADY_SWITCHED ->
          409;
      case FULL -> 507;
    };
  }

  private HttpResponse ok(JsonBytes json) {
    return ok(200, json);
  }

  private HttpResponse ok(int status, JsonBytes json) {
    return Responses.of(status, Responses.JSON, json.toByteString(), headers.cluster());
  }

  private HttpResponse error(int status, String message) {
    return MessageErrors.of(status, message, headers.cluster());
  }

  /**
   * Returns an error without the cluster id header, for the checks that etcd makes before it sets
   * that header.
   */
  private static CompletionStage<HttpResponse> refuse(int status, String message) {
    return Responses.now(MessageErrors.of(status, message, List.of()));
  }
}
