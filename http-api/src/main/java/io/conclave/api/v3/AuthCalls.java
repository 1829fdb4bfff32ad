package io.conclave.api.v3;

import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.AuthLimits;
import io.conclave.api.auth.Passwords;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.AuthState;
import io.conclave.auth.EtcdTokens;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.Scope;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.MemberReply;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Status;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Implements the v3 service {@code Auth} on the users and roles that it shares with v2. Error
 * messages are those of etcd 3.4.
 */
public final class AuthCalls implements Calls {
  /** Values of etcd's permission type. */
  private static final long READ = 0;

  private static final long WRITE = 1;
  private static final long BOTH = 2;

  /** Members below this command version reject every password for a hash with a secret. */
  private static final int HASHED_PASSWORD_VERSION = 6;

  /** The end of a range that has no upper bound. */
  private static final Bytes NO_END = Bytes.utf8("\0");

  private final MemberGateways gateways;
  private final V3Access access;
  private final ReplyHeader header;

  public AuthCalls(MemberGateways gateways, V3Access access, ReplyHeader header) {
    this.gateways = gateways;
    this.access = access;
    this.header = header;
  }

  @Override
  public CompletionStage<Reply> handle(EtcdApi.Call call, Message request, Credentials from) {
    return gateways
        .member()
        .read(gateways.deadlineNanos())
        .thenCompose(
            reply ->
                switch (reply) {
                  case MemberReply.Done(KeySpace tree, LogPosition applied) ->
                      call.name().equals("Authenticate")
                          ? authenticate(tree, request, from)
                          : answer(
                              new CallContext(
                                  call, request, from, tree, access.caller(from, tree)));
                  case MemberReply.Failed(Failure why) ->
                      Reply.now(EtcdError.UNAVAILABLE_PLAIN.reply(why.cause()));
                });
  }

  private CompletionStage<Reply> authenticate(KeySpace tree, Message request, Credentials from) {
    if (!tree.auth().isEnabled()) {
      return Reply.now(EtcdError.AUTH_NOT_ENABLED.reply());
    }
    return access
        .shared()
        .passwords()
        .check(
            request.bytes("name"), request.bytes("password"), tree.auth(), from.client().address())
        .handle(
            (caller, failure) -> {
              if (failure != null) {
                return Reply.now(EtcdError.UNAVAILABLE_PLAIN.reply(AccessControl.cause(failure)));
              }
              return caller instanceof Caller.Known known
                  ? access.token(known, tree).thenApply(token -> loggedIn(token, tree))
                  : Reply.now(EtcdError.AUTH_FAILED.reply());
            })
        .thenCompose(reply -> reply);
  }

  private Reply loggedIn(Optional<String> token, KeySpace tree) {
    return token.isEmpty()
        ? EtcdError.CANNOT_SIGN_TOKENS.reply()
        : Reply.of(
            Message.of("AuthenticateResponse")
                .set("header", header.at(tree.revision()))
                .set("token", token.get()));
  }

  /**
   * One call with its context.
   *
   * @param tree a tree at least as new as the arrival of the call
   */
  private record CallContext(
      EtcdApi.Call call, Message request, Credentials from, KeySpace tree, Caller caller) {
    private Bytes get(String field) {
      return request.bytes(field);
    }

    /**
     * Whether the call reads the caller's own user or one of its roles, which every user may do.
     */
    private boolean isAboutCaller() {
      return caller instanceof Caller.Known known
          && switch (call.name()) {
            case "UserGet" -> get("name").equals(known.name());
            case "RoleGet" ->
                tree.auth()
                    .user(known.name())
                    .filter(user -> user.hasRole(get("role")))
                    .isPresent();
            default -> false;
          };
    }
  }

  private CompletionStage<Reply> answer(CallContext context) {
    Optional<Status> refusal =
        context.isAboutCaller()
            ? Optional.empty()
            : access.rootRefusal(context.caller, context.tree);
    if (refusal.isPresent()) {
      return Reply.now(new Reply.Failed(refusal.get()));
    }
    AuthState auth = context.tree.auth();
    return switch (context.call.name()) {
      case "AuthEnable" ->
          auth.isEnabled() ? Reply.now(done(context)) : change(context, new AuthChange.Enable());
      case "AuthDisable" ->
          auth.isEnabled()
              ? change(context, new AuthChange.Switch(false))
              : Reply.now(done(context));
      case "AuthStatus" -> Reply.now(Reply.of(status(context)));
      case "UserList" -> names(context, "users", auth.users().stream().map(User::name));
      case "RoleList" -> names(context, "roles", auth.v3RoleNames().stream());
      case "UserGet" ->
          auth.userAsGranted(context.get("name"))
              .map(user -> names(context, "roles", user.roles().list().stream().sorted()))
              .orElseGet(() -> Reply.now(EtcdError.USER_NOT_FOUND.reply()));
      case "RoleGet" ->
          auth.role(context.get("role"))
              .filter(role -> isListedOrGranted(auth, role.name()))
              .map(role -> Reply.now(Reply.of(response(context).setAll("perm", permissions(role)))))
              .orElseGet(() -> Reply.now(EtcdError.ROLE_NOT_FOUND.reply()));
      case "UserAdd" ->
          context.get("name").isEmpty()
              ? Reply.now(EtcdError.USER_EMPTY.reply())
              : setPassword(context, true);
      case "UserChangePassword" -> setPassword(context, false);
      case "UserDelete" -> change(context, new AuthChange.DeleteUser(context.get("name")));
      case "UserGrantRole" ->
          auth.user(context.get("user")).isPresent() && auth.role(context.get("role")).isEmpty()
              ? Reply.now(EtcdError.ROLE_NOT_FOUND.reply())
              : change(
                  context, roles(context.get("user"), List.of(context.get("role")), List.of()));
      case "UserRevokeRole" ->
          auth.isEnabled()
                  && context.get("name").equals(User.ROOT)
                  && context.get("role").equals(Role.ROOT)
              ? Reply.now(EtcdError.INVALID_AUTH_MANAGEMENT.reply())
              : change(
                  context, roles(context.get("name"), List.of(), List.of(context.get("role"))));
      case "RoleAdd" ->
          context.get("name").isEmpty()
              ? Reply.now(EtcdError.ROLE_EMPTY.reply())
              : change(context, newRole(context.get("name")));
      case "RoleDelete" -> change(context, new AuthChange.DropRole(context.get("role")));
      case "RoleGrantPermission" -> permit(context);
      default -> {
        Scope keys = new Scope(context.get("key"), context.get("range_end"));
        yield change(
            context, new AuthChange.Permit(context.get("role"), keys.pattern(), false, false));
      }
    };
  }

  /**
   * The role {@code root} can be granted without being added, and clients look up a user's roles.
   */
  private static boolean isListedOrGranted(AuthState auth, Bytes role) {
    return auth.v3RoleNames().contains(role)
        || auth.users().stream().anyMatch(user -> user.hasRole(role));
  }

  private Message response(CallContext context) {
    long revision = gateways.published().tree().get().revision();
    return Message.of(context.call.response().name()).set("header", header.at(revision));
  }

  /**
   * Users and roles have no revision of their own. Every change of them advances the store index,
   * so a client that compares two values of {@code authRevision} misses no change.
   */
  private Message status(CallContext context) {
    return response(context)
        .set("enabled", context.tree.auth().isEnabled())
        .set("authRevision", context.tree.revision() + EtcdTokens.revisionMin(context.tree.auth()));
  }

  private Reply done(CallContext context) {
    return Reply.of(response(context));
  }

  private CompletionStage<Reply> names(CallContext context, String field, Stream<Bytes> names) {
    return Reply.now(Reply.of(response(context).setAllBytes(field, names.toList())));
  }

  private static List<Message> permissions(Role role) {
    if (role.name().equals(Role.ROOT)) {
      return List.of(Message.of("Permission").set("permType", BOTH).set("range_end", NO_END));
    }
    Set<Scope> read = role.scopes(false).collect(Collectors.toSet());
    Set<Scope> write = role.scopes(true).collect(Collectors.toSet());
    return Stream.concat(read.stream(), write.stream())
        .distinct()
        .sorted(Comparator.comparing(Scope::key).thenComparing(Scope::end))
        .map(
            keys ->
                Message.of("Permission")
                    .set(
                        "permType",
                        !write.contains(keys) ? READ : read.contains(keys) ? BOTH : WRITE)
                    .set("key", keys.key())
                    .set("range_end", keys.end()))
        .toList();
  }

  private CompletionStage<Reply> setPassword(CallContext context, boolean isNew) {
    boolean noPassword =
        isNew
            && context
                .request
                .message("options")
                .filter(set -> set.flag("no_password"))
                .isPresent();
    if (!noPassword
        && context.get("password").isEmpty()
        && !context.get("hashedPassword").isEmpty()) {
      if (context.tree.commandVersion() < HASHED_PASSWORD_VERSION) {
        return Reply.now(
            EtcdError.UNAVAILABLE_PLAIN.reply(
                context.tree.unsupportedVersionMessage(HASHED_PASSWORD_VERSION)));
      }
      Passwords passwords = access.shared().passwords();
      return passwords
          .adopt(context.get("hashedPassword"))
          .map(
              hash -> change(context, new AuthChange.SetPassword(context.get("name"), hash, isNew)))
          .orElseGet(() -> Reply.now(EtcdError.INVALID.reply(passwords.unusableHashMessage())));
    }
    // A user without a password gets a random one, and logs in with a certificate.
    Bytes password =
        noPassword || context.get("password").isEmpty()
            ? Bytes.utf8(UUID.randomUUID().toString())
            : context.get("password");
    return access
        .shared()
        .passwords()
        .hash(password, context.from.client().address())
        .handle(
            (hash, failure) ->
                failure == null
                    ? change(context, new AuthChange.SetPassword(context.get("name"), hash, isNew))
                    : Reply.now(EtcdError.UNAVAILABLE_PLAIN.reply(AccessControl.cause(failure))))
        .thenCompose(reply -> reply);
  }

  private static AuthChange roles(Bytes user, List<Bytes> grant, List<Bytes> revoke) {
    return new AuthChange.PutUser(user, Bytes.EMPTY, Names.NULL, grant, revoke);
  }

  private static AuthChange newRole(Bytes name) {
    Names none = Names.of(List.of());
    return new AuthChange.PutRole(
        name, new Permissions(true, none, none), Permissions.ABSENT, Permissions.ABSENT);
  }

  private CompletionStage<Reply> permit(CallContext context) {
    Message wanted = context.request.message("perm").orElseGet(() -> Message.of("Permission"));
    long type = wanted.number("permType");
    if (wanted.bytes("key").isEmpty() || type < READ || type > BOTH) {
      return Reply.now(EtcdError.PERMISSION_NOT_GIVEN.reply());
    }
    Bytes end = wanted.bytes("range_end");
    if (!end.isEmpty() && !end.equals(NO_END) && end.compareTo(wanted.bytes("key")) <= 0) {
      return Reply.now(EtcdError.INVALID_AUTH_MANAGEMENT.reply());
    }
    Bytes pattern = new Scope(wanted.bytes("key"), end).pattern();
    return change(
        context, new AuthChange.Permit(context.get("name"), pattern, type != WRITE, type != READ));
  }

  private CompletionStage<Reply> change(CallContext context, AuthChange change) {
    Optional<Result.Refused> refusal = AuthLimits.refusal(context.tree.auth(), change);
    if (refusal.isPresent()) {
      return Reply.now(refused(context, refusal.get()));
    }
    Command command =
        access
            .shared()
            .withCaller(
                context.caller,
                context.from.client(),
                new Command.ChangeAuth(marked(context.tree, change)));
    return gateways
        .member()
        .propose(CommandCodec.encode(command), gateways.deadlineNanos())
        .thenApply(reply -> changed(context, reply));
  }

  /**
   * Marks a change as one of v3. Older members cannot read the mark, so it is left out during an
   * upgrade. A change that would then admit anonymous clients keeps it, and is refused until all
   * members are upgraded.
   */
  private static AuthChange marked(KeySpace tree, AuthChange change) {
    boolean needsMark =
        switch (change) {
          case AuthChange.PutRole put -> put.name().equals(Role.GUEST);
          case AuthChange.Enable() -> tree.auth().anonymousRole().isPresent();
          default -> false;
        };
    return needsMark
            || tree.commandVersion() >= KeySpaceBatch.V3_MARKS_VERSION
            || tree.isFounding(CommandCodec.VERSION)
        ? new AuthChange.ThroughV3(change)
        : change;
  }

  private Reply changed(CallContext context, MemberReply<Outcome> reply) {
    return switch (reply) {
      case MemberReply.Done(Outcome.AuthChanged(Result.Refused refusal), var at) ->
          refused(context, refusal);
      case MemberReply.Done(Outcome.Forbidden(), LogPosition at) ->
          new Reply.Failed(V3Access.refusal(context.caller));
      case MemberReply.Done(Outcome.AuthChanged changed, var at) -> done(context);
      case MemberReply.Done(Outcome other, var at) -> EtcdError.INTERNAL.reply(other);
      case MemberReply.Failed(Failure why) -> EtcdError.UNAVAILABLE_PLAIN.reply(why.cause());
    };
  }

  private Reply refused(CallContext context, Result.Refused refusal) {
    return switch (refusal.reason()) {
      case ROLE_ALREADY_GRANTED, PERMISSION_ALREADY_GRANTED, ALREADY_SWITCHED -> done(context);
      // During an upgrade, the role root is built in and has all permissions.
      case ROOT_ROLE_FIXED ->
          context.call.equals(AuthService.ROLE_ADD)
                  || context.call.equals(AuthService.ROLE_GRANT_PERMISSION)
              ? done(context)
              : EtcdError.INVALID_AUTH_MANAGEMENT.reply();
      case ROOT_USER_NEEDED -> EtcdError.INVALID_AUTH_MANAGEMENT.reply();
      case ROOT_USER_MISSING -> EtcdError.ROOT_USER_MISSING.reply();
      case USER_EXISTS -> EtcdError.USER_EXISTS.reply();
      case USER_NOT_FOUND -> EtcdError.USER_NOT_FOUND.reply();
      case ROLE_EXISTS -> EtcdError.ROLE_EXISTS.reply();
      case ROLE_NOT_FOUND -> EtcdError.ROLE_NOT_FOUND.reply();
      case ROLE_NOT_GRANTED -> EtcdError.ROLE_NOT_GRANTED.reply();
      case PERMISSION_NOT_GRANTED -> EtcdError.PERMISSION_NOT_GRANTED.reply();
      case INVALID -> EtcdError.INVALID.reply(refusal.message());
      case TOO_MANY_PATTERNS, FULL -> EtcdError.EXHAUSTED.reply(refusal.message());
    };
  }
}
