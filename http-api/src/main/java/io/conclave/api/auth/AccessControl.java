package io.conclave.api.auth;

import io.conclave.api.MemberGateways;
import io.conclave.auth.AccessRule;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.auth.PathRights;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.state.ClientView;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.log.Causes;
import io.conclave.member.MemberReply;
import io.conclave.metrics.Metrics;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.watch.WatchQuery;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Authenticates the caller of a request and authorizes it, by the {@link AccessRule}. It also
 * tracks, for all APIs, whether this member's copy of the permissions is recent enough. While
 * authentication is off, a check costs only a read of the published state.
 */
public final class AccessControl {
  /** The message of the 401 response that the HTTP APIs send for a denied request. */
  public static final String DENIED_TEXT = "Insufficient credentials";

  /** The error that the v1 and v2 keys APIs send for a denied request. */
  public static final V2Error REFUSED = V2Error.of(V2Error.Code.UNAUTHORIZED, DENIED_TEXT, 0);

  /** The cause with which a member refuses requests when its permissions may be outdated. */
  public static final String CUT_OFF_TEXT =
      "this member has been cut off too long to check permissions: use another member";

  private static final Caller GUEST = new Caller.Guest();
  private static final Caller OWNER = new Caller.Owner();

  private static final Verdict DENIED = new Verdict.Denied();

  private static final Verdict.Unknown CUT_OFF =
      new Verdict.Unknown(new Failure.NotYet(CUT_OFF_TEXT));

  private final MemberGateways gateways;
  private final Tokens tokens;
  private final boolean applies;
  private final long validNanos;
  private final LongSupplier nanoTime;

  /** The last time at which this member is known to have had the cluster's current permissions. */
  private volatile long freshNanos;

  private final AtomicBoolean refreshing = new AtomicBoolean();

  private final boolean certificatesNameUsers;
  private final FairQueue queue = new FairQueue();
  private final Passwords passwords;
  private volatile boolean mayDisable = true;

  /**
   * @param applies false to allow every request
   * @param valid how long a member that is cut off from its cluster keeps trusting its permissions
   * @param certificatesNameUsers whether a verified client certificate authenticates a user without
   *     a password
   * @param bcryptCost the cost of new password hashes
   * @param nanoTime the monotonic clock that measures {@code valid}
   */
  public AccessControl(
      MemberGateways gateways,
      Tokens tokens,
      boolean applies,
      Duration valid,
      boolean certificatesNameUsers,
      int bcryptCost,
      LongSupplier nanoTime) {
    this.gateways = gateways;
    this.tokens = tokens;
    this.applies = applies;
    this.validNanos = valid.toNanos();
    this.nanoTime = nanoTime;
    this.freshNanos = nanoTime.getAsLong();
    this.certificatesNameUsers = certificatesNameUsers;
    this.passwords = new Passwords(queue, bcryptCost);
  }

  public void showIn(Metrics metrics) {
    metrics.passwordsWaiting.read(queue::waiting);
    metrics.passwordsRefused.read(queue::refused);
  }

  /**
   * A caller and the operation it requests, kept so that it can be checked again after permissions
   * change.
   *
   * @param auth the users and roles against which it was last checked
   */
  public record Access(
      AuthState auth, Caller caller, String method, Bytes path, boolean recursive) {
    private boolean isAllowed(AuthState by) {
      return AccessRule.allows(by, caller, method, path, recursive);
    }

    /** Returns what this request may reveal, if it is a v1 or v2 read or watch. */
    public PathRights readRights() {
      return auth.isEnabled()
          ? AccessRule.readRights(auth, caller, path, recursive)
          : PathRights.ALL;
    }

    private Access in(AuthState other) {
      return new Access(other, caller, method, path, recursive);
    }

    private Access by(Caller other) {
      return new Access(auth, other, method, path, recursive);
    }
  }

  /** The result of an access check. */
  public sealed interface Verdict {
    record Allowed(Access access) implements Verdict {}

    /** The request is not allowed, and gets status 401. */
    record Denied() implements Verdict {}

    /**
     * The credentials could not be checked. The request gets the same response as under overload.
     *
     * @param cause the message for the client
     */
    record Unknown(Failure why) implements Verdict {}
  }

  /**
   * Authenticates and authorizes an HTTP request.
   *
   * @param path the path, in the form that {@link AccessRule} expects
   * @param recursive whether the request has the recursive flag
   * @return a stage that always completes with a verdict, and at once unless a password is checked
   *     for the first time
   */
  public CompletionStage<Verdict> check(HttpRequest request, Bytes path, boolean recursive) {
    AuthState auth = auth();
    String method = request.method().value();
    if (!applies || !AccessRule.requiresAuth(auth, method, path)) {
      Caller anybody = applies ? GUEST : OWNER;
      Access access = new Access(auth, anybody, method, path, recursive);
      return CompletableFuture.completedFuture(new Verdict.Allowed(access));
    }
    if (isCutOff()) {
      return CompletableFuture.completedFuture(CUT_OFF);
    }
    return caller(request, auth)
        .handle((caller, failure) ->
            failure == null
                ? verdict(caller, method, path, recursive)
                : new Verdict.Unknown(new Failure.NotYet(cause(failure))));
  }

  /** Checks a v3 token that is sent as {@code Authorization: Bearer}. */
  private Optional<CompletionStage<Caller>> callerOfToken(HttpRequest request, AuthState auth) {
    String header = request.getHeader("authorization").map(HttpHeader::value).orElse("");
    String token = Credentials.tokenOf(header);
    if (token.length() == header.length()) {
      return Optional.empty();
    }
    long now = gateways.published().now().get().at(System.nanoTime()).clusterTime();
    Caller caller = tokens.check(token, ClientAddress.from(request).address(), auth, now);
    if (caller instanceof Caller.Known user) {
      ClientRequest.of(request).setUser(user.name());
    }
    return Optional.of(CompletableFuture.completedFuture(caller));
  }

  /** Authenticates a request without authorizing it. */
  public CompletionStage<Caller> caller(HttpRequest request) {
    return applies ? caller(request, auth()) : CompletableFuture.completedFuture(OWNER);
  }

  /** Like {@link #caller}, but accepts no token, which must not be traded for a new one. */
  public CompletionStage<Caller> login(HttpRequest request) {
    return applies ? login(request, auth()) : CompletableFuture.completedFuture(OWNER);
  }

  private CompletionStage<Caller> caller(HttpRequest request, AuthState auth) {
    return callerOfToken(request, auth).orElseGet(() -> login(request, auth));
  }

  private CompletionStage<Caller> login(HttpRequest request, AuthState auth) {
    String credentials = request.getHeader("authorization").map(HttpHeader::value).orElse("");
    return credentials.isEmpty()
        ? CompletableFuture.completedFuture(withoutPassword(request, auth))
        : passwords
            .check(credentials, auth, ClientAddress.from(request).address())
            .thenApply(caller -> {
              if (caller instanceof Caller.Known user) {
                ClientRequest.of(request).setUser(user.name());
              } else {
                ClientRequest.of(request)
                    .note(line -> line.failedLogin(Passwords.nameIn(credentials)));
              }
              return caller;
            });
  }

  /**
   * Proposes a command on behalf of the caller of an HTTP request; see {@link #retryIfForbidden}.
   *
   * @param by encodes and proposes a command
   */
  public CompletionStage<MemberReply<Outcome>> propose(
      HttpRequest request,
      Access access,
      Command command,
      Function<Command, CompletionStage<MemberReply<Outcome>>> by) {
    CompletionStage<MemberReply<Outcome>> first = by.apply(withCaller(request, access, command));
    return retryIfForbidden(
        first,
        tree ->
            check(request, access.path(), access.recursive())
                .thenCompose(verdict ->
                    switch (verdict) {
                      case Verdict.Allowed(Access now) ->
                          by.apply(withCaller(request, now, command));
                      case Verdict.Denied() -> first;
                      case Verdict.Unknown(Failure why) -> notProposed(why);
                    }));
  }

  /**
   * Repeats a forbidden write once, for all APIs. A command is authorized before it is proposed and
   * again when it is applied. A denial may be due to stale users and roles on this member, so the
   * second attempt follows a linearizable read.
   *
   * @param first the first attempt
   * @param retry authenticates and authorizes the caller again, given the tree of that read, and
   *     proposes the command if it is allowed
   */
  public CompletionStage<MemberReply<Outcome>> retryIfForbidden(
      CompletionStage<MemberReply<Outcome>> first,
      Function<KeySpace, CompletionStage<MemberReply<Outcome>>> retry) {
    return first.thenCompose(reply ->
        reply instanceof MemberReply.Done(Outcome.Forbidden(), LogPosition position)
            ? afterRead(retry, AccessControl::notProposed)
            : CompletableFuture.completedFuture(reply));
  }

  private static CompletionStage<MemberReply<Outcome>> notProposed(Failure why) {
    return CompletableFuture.completedFuture(new MemberReply.Failed<>(why));
  }

  /** Makes this member refuse to disable authentication. */
  public void forbidDisabling() {
    mayDisable = false;
  }

  /** Returns why this member does not propose a change; empty if it does. */
  public Optional<AuthChange.Result.Refused> refusalOf(AuthState auth, AuthChange change) {
    if (!mayDisable && change.equals(new AuthChange.Switch(false))) {
      return Optional.of(
          new AuthChange.Result.Refused(
              AuthChange.Reason.INVALID,
              "--initial-root-password-file keeps authentication on: restart all members without"
                  + " that flag first"));
    }
    return AuthLimits.refusal(auth, change);
  }

  /** Returns false if this member was started to allow every request. */
  public boolean applies() {
    return applies;
  }

  /** Whether the permissions in {@code tree} count, but this member has been cut off too long. */
  public boolean isCutOff(ClientView tree) {
    return applies && tree.auth().isEnabled() && isCutOff();
  }

  private Command withCaller(HttpRequest request, Access access, Command command) {
    Bytes path = access.path();
    boolean slash = path.at(path.length() - 1) == '/';
    return withCaller(
        access.caller(), ClientAddress.from(request), slash, access.recursive(), command);
  }

  /** Prepares a v3 command for proposal by attaching its caller, if needed. */
  public Command withCaller(Caller caller, ClientAddress client, Command command) {
    return withCaller(caller, client, false, false, command);
  }

  /** Attaches the caller to a command if it can matter for permissions or for the history. */
  private Command withCaller(
      Caller caller, ClientAddress client, boolean slash, boolean recursive, Command command) {
    KeySpace tree = gateways.published().tree().get();
    if (!client.commonName().isEmpty()
        && !(caller instanceof Caller.Known)
        && tree.supports(CommandVersion.ORIGIN)) {
      Bytes certificate = Bytes.utf8(client.commonName());
      return new Command.WithCaller(caller, slash, recursive, certificate, command);
    }
    return tree.auth().hasBegun() && tree.supports(CommandVersion.WITH_CALLER)
        ? new Command.WithCaller(caller, slash, recursive, command)
        : command;
  }

  /** Repeats an access check after a linearizable read, so that it sees all committed changes. */
  public CompletionStage<Verdict> confirm(HttpRequest request, Access access) {
    return afterRead(
        tree -> check(request, access.path(), access.recursive()),
        cause -> CompletableFuture.completedFuture(new Verdict.Unknown(cause)));
  }

  /** Continues with the tree of a linearizable read, or with the cause of its failure. */
  private <T> CompletionStage<T> afterRead(
      Function<KeySpace, CompletionStage<T>> next, Function<Failure, CompletionStage<T>> failed) {
    return read()
        .thenCompose(reply ->
            switch (reply) {
              case MemberReply.Done(KeySpace tree, LogPosition position) -> next.apply(tree);
              case MemberReply.Failed(Failure why) -> failed.apply(why);
            });
  }

  /**
   * Repeats the check of {@link #guard}, which may have preceded the arrival of the request body,
   * and runs {@code allowed} if it still passes.
   */
  public CompletionStage<HttpResponse> recheck(
      HttpRequest request, Access access, Supplier<CompletionStage<HttpResponse>> allowed) {
    return guard(request, access.path(), again -> allowed.get());
  }

  private static HttpResponse refusal(int status, String message) {
    return MessageErrors.of(status, message, List.of());
  }

  private CompletionStage<MemberReply<KeySpace>> read() {
    return gateways.member().read(gateways.deadlineNanos());
  }

  /**
   * Runs {@code allowed} if the request is authorized, and otherwise responds with 401 or 503. Used
   * by the HTTP APIs other than those for keys.
   */
  public CompletionStage<HttpResponse> guard(
      HttpRequest request, Bytes path, Function<Access, CompletionStage<HttpResponse>> allowed) {
    return check(request, path, false)
        .thenCompose(verdict ->
            switch (verdict) {
              case Verdict.Allowed(Access access) -> allowed.apply(access);
              case Verdict.Denied() -> Responses.now(refusal(401, DENIED_TEXT));
              case Verdict.Unknown(Failure why) -> Responses.now(refusal(503, why.cause()));
            });
  }

  /**
   * Whether {@code access} is also allowed in {@code tree}, from which its response will be read.
   */
  public boolean holds(Access access, KeySpace tree) {
    return access.auth() == tree.auth() || !applies || access.isAllowed(tree.auth());
  }

  /** Whether a v1 or v2 read may return what {@code tree} holds at {@code key}. */
  public boolean allowsGet(Access access, KeySpace tree, KeyPath key) {
    return holds(access, tree) && tree.allowsGet(access.in(tree.auth()).readRights(), key);
  }

  /**
   * Returns a check of whether a watch is still allowed, which is cheap unless users or roles have
   * changed. A watch that was opened with valid credentials while authentication was off belongs to
   * that user, and can continue when authentication is switched on.
   */
  public BooleanSupplier stillAllowed(HttpRequest request, Access access, WatchQuery query) {
    if (!query.isCoveredBy(access.readRights())) {
      return () -> false;
    }
    AtomicReference<Access> last = new AtomicReference<>(access);
    if (applies && !access.auth().isEnabled() && !access.auth().users().isEmpty()) {
      caller(request, access.auth())
          .whenComplete((caller, failure) -> {
            if (caller instanceof Caller.Known) {
              last.updateAndGet(opened -> opened.by(caller));
            }
          });
    }
    return () -> {
      KeySpace tree = gateways.published().tree().get();
      if (!holds(last.get(), tree) || tree.auth().isEnabled() && applies && isCutOff()) {
        return false;
      }
      if (last.get().auth() != tree.auth()) {
        if (!query.isCoveredBy(last.get().in(tree.auth()).readRights())) {
          return false;
        }
        last.updateAndGet(before -> before.in(tree.auth()));
      }
      return true;
    };
  }

  /**
   * Keeps this member's permissions fresh with an occasional linearizable read. Must be called
   * every second. Having a leader is not enough: a member whose disk is full receives heartbeats
   * but applies no changes.
   */
  public void refreshRights() {
    long now = nanoTime.getAsLong();
    if (!applies || !auth().isEnabled()) {
      freshNanos = now;
    } else if (now - freshNanos > validNanos / 4
        && gateways.published().view().get().hasLeader()
        && refreshing.compareAndSet(false, true)) {
      read()
          .thenAccept(reply -> {
            if (reply instanceof MemberReply.Done<KeySpace>) {
              freshNanos = now;
            }
            refreshing.set(false);
          });
    }
  }

  /**
   * Whether permissions have been unconfirmed for so long that this member may have missed a
   * revocation.
   */
  private boolean isCutOff() {
    return nanoTime.getAsLong() - freshNanos > validNanos;
  }

  /** Returns the users and roles in the published tree. */
  public AuthState auth() {
    return gateways.published().tree().get().auth();
  }

  public Passwords passwords() {
    return passwords;
  }

  /**
   * Identifies a caller by its client certificate. As in v2 of etcd 3.1, a name that matches no
   * user is a guest. A proxy's certificate is ignored, because it does not identify the proxy's
   * client.
   */
  private Caller withoutPassword(HttpRequest request, AuthState auth) {
    return certified(ClientAddress.from(request))
        .filter(known -> request.getHeader("X-Forwarded-For").isEmpty())
        .filter(known -> auth.user(known.name()).isPresent())
        .map(Caller.class::cast)
        .orElse(GUEST);
  }

  /**
   * Returns the user that a client's certificate names, if certificates count. It may not exist.
   */
  public Optional<Caller.Known> certified(ClientAddress client) {
    return certificatesNameUsers && !client.commonName().isEmpty()
        ? Optional.of(new Caller.Known(Bytes.utf8(client.commonName()), Bytes.EMPTY))
        : Optional.empty();
  }

  /** Decides by the newest users and roles, which may have changed during the password check. */
  private Verdict verdict(Caller caller, String method, Bytes path, boolean recursive) {
    AuthState now = auth();
    Caller counts = now.isEnabled() ? caller : GUEST; // authentication was switched off meanwhile
    Access access = new Access(now, counts, method, path, recursive);
    return access.isAllowed(now) ? new Verdict.Allowed(access) : DENIED;
  }

  public static String cause(Throwable failure) {
    return Causes.unwrapped(failure).getMessage();
  }
}
