package io.conclave.api.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.Passwords;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.AuthState;
import io.conclave.auth.EtcdTokens;
import io.conclave.auth.GuestChanges;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.Scope;
import io.conclave.auth.TokenSecret;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberReply;
import io.conclave.net.grpc.AuthDisableRequest;
import io.conclave.net.grpc.AuthDisableResponse;
import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthEnableResponse;
import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthRoleAddResponse;
import io.conclave.net.grpc.AuthRoleDeleteRequest;
import io.conclave.net.grpc.AuthRoleDeleteResponse;
import io.conclave.net.grpc.AuthRoleGetRequest;
import io.conclave.net.grpc.AuthRoleGetResponse;
import io.conclave.net.grpc.AuthRoleGrantPermissionRequest;
import io.conclave.net.grpc.AuthRoleGrantPermissionResponse;
import io.conclave.net.grpc.AuthRoleListRequest;
import io.conclave.net.grpc.AuthRoleListResponse;
import io.conclave.net.grpc.AuthRoleRevokePermissionRequest;
import io.conclave.net.grpc.AuthRoleRevokePermissionResponse;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthStatusRequest;
import io.conclave.net.grpc.AuthStatusResponse;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserAddResponse;
import io.conclave.net.grpc.AuthUserChangePasswordRequest;
import io.conclave.net.grpc.AuthUserChangePasswordResponse;
import io.conclave.net.grpc.AuthUserDeleteRequest;
import io.conclave.net.grpc.AuthUserDeleteResponse;
import io.conclave.net.grpc.AuthUserGetRequest;
import io.conclave.net.grpc.AuthUserGetResponse;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.AuthUserGrantRoleResponse;
import io.conclave.net.grpc.AuthUserListRequest;
import io.conclave.net.grpc.AuthUserListResponse;
import io.conclave.net.grpc.AuthUserRevokeRoleRequest;
import io.conclave.net.grpc.AuthUserRevokeRoleResponse;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.AuthenticateResponse;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Permission;
import io.conclave.net.grpc.Permission.Type;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the v3 service {@code Auth} on the users and roles that it shares with v2. Error
 * messages are those of etcd.
 */
public final class AuthCalls implements Calls {
  private static final Logger LOG = LoggerFactory.getLogger(AuthCalls.class);

  /** The end of a range that has no upper bound. */
  private static final Bytes NO_END = Bytes.utf8("\0");

  private final MemberGateways gateways;
  private final V3Access access;
  private final ReplyHeader header;
  private final EtcdVersion version;

  public AuthCalls(
      MemberGateways gateways, V3Access access, ReplyHeader header, EtcdVersion version) {
    this.gateways = gateways;
    this.access = access;
    this.header = header;
    this.version = version;
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    return gateways
        .member()
        .read(gateways.deadlineNanos(), from.requester())
        .thenCompose(reply ->
            switch (reply) {
              case MemberReply.Done(KeySpace tree, LogPosition applied) ->
                  answer(
                      new CallContext(
                          (AuthService.Request) request,
                          from,
                          tree,
                          request instanceof AuthenticateRequest
                              ? new Caller.Guest()
                              : access.caller(from, tree)));
              case MemberReply.Failed(Failure why) ->
                  Reply.now(new Reply.Failed(EtcdError.of(why)));
            });
  }

  private CompletionStage<Reply> authenticate(
      KeySpace tree, AuthenticateRequest request, Credentials from) {
    if (!tree.auth().isEnabled()) {
      return Reply.now(EtcdError.AUTH_NOT_ENABLED.reply());
    }
    return access
        .shared()
        .passwords()
        .check(request.nameBytes(), request.passwordBytes(), tree.auth(), from.client().address())
        .handle((caller, failure) -> {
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
    if (token.isEmpty() && tree.tokenSecret().equals(TokenSecret.NONE)) {
      return EtcdError.UNAVAILABLE_PLAIN.reply(
          "the leader has not yet stored the cluster's secret for tokens; log in again");
    }
    return token.isEmpty()
        ? EtcdError.CANNOT_SIGN_TOKENS.reply()
        : Reply.of(
            new AuthenticateResponse().header(header.at(tree.revision())).token(token.get()));
  }

  /**
   * One call with its context.
   *
   * @param tree a tree at least as new as the arrival of the call
   */
  private record CallContext(
      AuthService.Request request, Credentials from, KeySpace tree, Caller caller) {
    /**
     * Whether the call reads the caller's own user or one of its roles, which every user may do.
     */
    private boolean isAboutCaller() {
      return caller instanceof Caller.Known known
          && switch (request) {
            case AuthUserGetRequest get -> get.nameBytes().equals(known.name());
            case AuthRoleGetRequest get ->
                tree.auth()
                    .user(known.name())
                    .filter(user -> user.hasRole(get.roleBytes()))
                    .isPresent();
            default -> false;
          };
    }
  }

  private CompletionStage<Reply> answer(CallContext context) {
    Optional<Status> refusal =
        context.request instanceof AuthenticateRequest
                || (context.request instanceof AuthStatusRequest && version.isAtLeast37())
                || context.isAboutCaller()
            ? Optional.empty()
            : access.rootRefusal(context.caller, context.tree);
    if (refusal.isPresent()) {
      return Reply.now(new Reply.Failed(refusal.get()));
    }
    AuthState auth = context.tree.auth();
    return switch (context.request) {
      case AuthenticateRequest login -> authenticate(context.tree, login, context.from);
      case AuthEnableRequest enable ->
          auth.isEnabled()
              ? now(new AuthEnableResponse()::header)
              : change(context, new AuthChange.Enable(), new AuthEnableResponse()::header);
      case AuthDisableRequest disable ->
          auth.isEnabled()
              ? change(context, new AuthChange.Switch(false), new AuthDisableResponse()::header)
              : now(new AuthDisableResponse()::header);
      case AuthStatusRequest status -> now(status(context)::header);
      case AuthUserListRequest list ->
          now(
              new AuthUserListResponse().usersBytes(List.copyOf(auth.usersByName().keySet()))
                  ::header);
      case AuthRoleListRequest list ->
          now(new AuthRoleListResponse().rolesBytes(List.copyOf(auth.v3RoleNames()))::header);
      case AuthUserGetRequest get ->
          auth.userAsGranted(get.nameBytes())
              .map(user -> user.roles().list().stream().sorted().toList())
              .map(roles -> now(new AuthUserGetResponse().rolesBytes(roles)::header))
              .orElseGet(() -> Reply.now(EtcdError.USER_NOT_FOUND.reply()));
      case AuthRoleGetRequest get ->
          auth.role(get.roleBytes())
              .filter(role -> isListedOrGranted(auth, role.name()))
              .map(role -> now(new AuthRoleGetResponse().perm(permissions(role))::header))
              .orElseGet(() -> Reply.now(EtcdError.ROLE_NOT_FOUND.reply()));
      case AuthUserAddRequest add -> addUser(context, add);
      case AuthUserChangePasswordRequest set -> changePassword(context, set);
      case AuthUserDeleteRequest delete ->
          change(
              context,
              new AuthChange.DeleteUser(delete.nameBytes()),
              new AuthUserDeleteResponse()::header);
      case AuthUserGrantRoleRequest grant ->
          auth.user(grant.userBytes()).isPresent() && auth.role(grant.roleBytes()).isEmpty()
              ? Reply.now(EtcdError.ROLE_NOT_FOUND.reply())
              : change(
                  context,
                  roles(grant.userBytes(), List.of(grant.roleBytes()), List.of()),
                  new AuthUserGrantRoleResponse()::header);
      case AuthUserRevokeRoleRequest revoke ->
          auth.isEnabled()
                  && revoke.nameBytes().equals(User.ROOT)
                  && revoke.roleBytes().equals(Role.ROOT)
              ? Reply.now(EtcdError.INVALID_AUTH_MANAGEMENT.reply())
              : change(
                  context,
                  roles(revoke.nameBytes(), List.of(), List.of(revoke.roleBytes())),
                  new AuthUserRevokeRoleResponse()::header);
      case AuthRoleAddRequest add ->
          add.nameBytes().isEmpty()
              ? Reply.now(EtcdError.ROLE_EMPTY.reply())
              : change(context, newRole(add.nameBytes()), new AuthRoleAddResponse()::header);
      case AuthRoleDeleteRequest delete ->
          change(
              context,
              new AuthChange.DropRole(delete.roleBytes()),
              new AuthRoleDeleteResponse()::header);
      case AuthRoleGrantPermissionRequest grant -> permit(context, grant);
      case AuthRoleRevokePermissionRequest revoke -> {
        Scope keys = new Scope(revoke.key(), revoke.rangeEnd());
        yield change(
            context,
            new AuthChange.Permit(revoke.roleBytes(), keys.pattern(), false, false),
            new AuthRoleRevokePermissionResponse()::header);
      }
    };
  }

  /**
   * The role {@code root} can be granted without being added, and clients look up a user's roles.
   */
  private static boolean isListedOrGranted(AuthState auth, Bytes role) {
    return auth.rolesByName().containsKey(role)
        || (auth.isEnabled() && role.equals(Role.ROOT))
        || auth.users().stream().anyMatch(user -> user.hasRole(role));
  }

  /** The response to a successful call, which gets its header when the call is done. */
  private interface Response {
    Message with(ResponseHeader header);
  }

  /**
   * Users and roles have no revision of their own. Every change of them advances the store index,
   * so a client that compares two values of {@code authRevision} misses no change.
   */
  private AuthStatusResponse status(CallContext context) {
    return new AuthStatusResponse()
        .enabled(context.tree.auth().isEnabled())
        .authRevision(context.tree.revision() + EtcdTokens.revisionMin(context.tree.auth()));
  }

  private Reply done(Response response) {
    return Reply.of(response.with(header.current()));
  }

  private CompletionStage<Reply> now(Response response) {
    return Reply.now(done(response));
  }

  private static List<Permission> permissions(Role role) {
    if (role.name().equals(Role.ROOT)) {
      return List.of(new Permission().permType(Type.READWRITE).rangeEnd(NO_END));
    }
    Set<Scope> read = role.scopes(false).collect(Collectors.toSet());
    Set<Scope> write = role.scopes(true).collect(Collectors.toSet());
    return Stream.concat(read.stream(), write.stream())
        .distinct()
        .sorted(Comparator.comparing(Scope::key).thenComparing(Scope::end))
        .map(keys ->
            new Permission()
                .permType(
                    !write.contains(keys)
                        ? Type.READ
                        : read.contains(keys) ? Type.READWRITE : Type.WRITE)
                .key(keys.key())
                .rangeEnd(keys.end()))
        .toList();
  }

  private CompletionStage<Reply> addUser(CallContext context, AuthUserAddRequest add) {
    if (add.nameBytes().isEmpty()) {
      return Reply.now(EtcdError.USER_EMPTY.reply());
    }
    boolean hasNone = add.optionsOrEmpty().noPassword();
    return withHash(
        context,
        hasNone ? Bytes.EMPTY : add.passwordBytes(),
        hasNone ? Bytes.EMPTY : add.hashedPasswordBytes(),
        hash ->
            change(
                context,
                new AuthChange.SetPassword(
                    add.nameBytes(), hasNone ? User.markedAsNoPassword(hash) : hash, true),
                new AuthUserAddResponse()::header));
  }

  /**
   * As in etcd, the call succeeds without effect for a user with the option {@code no_password}.
   * Only the owner of the data directory can override the option, to recover a locked store.
   */
  private CompletionStage<Reply> changePassword(
      CallContext context, AuthUserChangePasswordRequest set) {
    Response response = new AuthUserChangePasswordResponse()::header;
    if (!(context.caller instanceof Caller.Owner)
        && context.tree.auth().user(set.nameBytes()).filter(User::hasNoPassword).isPresent()) {
      LOG.atWarn()
          .addKeyValue("user", set.name())
          .log("a user without a password cannot get one: delete the user and add it again");
      return now(response);
    }
    return withHash(
        context,
        set.passwordBytes(),
        set.hashedPasswordBytes(),
        hash ->
            change(context, new AuthChange.SetPassword(set.nameBytes(), hash, false), response));
  }

  private CompletionStage<Reply> withHash(
      CallContext context, Bytes plain, Bytes hashed, Function<Bytes, CompletionStage<Reply>> use) {
    if (plain.isEmpty() && !hashed.isEmpty()) {
      Passwords passwords = access.shared().passwords();
      return passwords
          .adopt(hashed)
          .map(use)
          .orElseGet(() -> Reply.now(EtcdError.INVALID.reply(passwords.unusableHashMessage())));
    }
    // A user without a password gets a random one, and logs in with a certificate.
    Bytes password = plain.isEmpty() ? Bytes.utf8(UUID.randomUUID().toString()) : plain;
    return access
        .shared()
        .passwords()
        .hash(password, context.from.client().address())
        .handle((hash, failure) ->
            failure == null
                ? use.apply(hash)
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

  private CompletionStage<Reply> permit(CallContext context, AuthRoleGrantPermissionRequest grant) {
    Permission wanted = grant.permOrEmpty();
    Type type = wanted.permType();
    if (grant.perm().isEmpty() || type == Type.UNRECOGNIZED) {
      return Reply.now(EtcdError.PERMISSION_NOT_GIVEN.reply());
    }
    Bytes end = wanted.rangeEnd();
    if (wanted.key().isEmpty()
        || (!end.isEmpty() && !end.equals(NO_END) && end.compareTo(wanted.key()) <= 0)) {
      return Reply.now(EtcdError.INVALID_AUTH_MANAGEMENT.reply());
    }
    Bytes pattern = new Scope(wanted.key(), end).pattern();
    return change(
        context,
        new AuthChange.Permit(grant.nameBytes(), pattern, type != Type.WRITE, type != Type.READ),
        new AuthRoleGrantPermissionResponse()::header);
  }

  private CompletionStage<Reply> change(CallContext context, AuthChange change, Response response) {
    Optional<Result.Refused> refusal = access.shared().refusalOf(context.tree.auth(), change);
    if (refusal.isPresent()) {
      return Reply.now(refused(context, refusal.get(), response));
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
        .propose(CommandCodec.encode(command), gateways.deadlineNanos(), context.from.requester())
        .thenApply(reply -> changed(context, change, reply, response));
  }

  /**
   * Marks a change as one of v3. The mark is left out while the cluster's command version lacks it.
   * A change that would then admit anonymous clients keeps it, and is refused until that version.
   */
  private static AuthChange marked(KeySpace tree, AuthChange change) {
    boolean needsMark =
        switch (change) {
          case AuthChange.PutRole put -> put.name().equals(Role.GUEST);
          case AuthChange.Enable() -> tree.auth().anonymousRole().isPresent();
          default -> false;
        };
    return needsMark
            || tree.supports(CommandVersion.V3_MARKS)
            || VersionPolicy.DEFAULT.isFounding(tree)
        ? new AuthChange.ThroughV3(change)
        : change;
  }

  private Reply changed(
      CallContext context, AuthChange change, MemberReply<Outcome> reply, Response response) {
    return switch (reply) {
      case MemberReply.Done(Outcome.AuthChanged(Result.Refused refusal), var at) ->
          GuestChanges.alreadyDone(access.shared().auth(), change, refusal.reason()).isPresent()
              ? done(response)
              : refused(context, refusal, response);
      case MemberReply.Done(Outcome.Forbidden(), LogPosition at) ->
          new Reply.Failed(V3Access.refusal(context.caller));
      case MemberReply.Done(Outcome.AuthChanged changed, var at) -> done(response);
      case MemberReply.Done(Outcome other, var at) -> EtcdError.INTERNAL.reply(other);
      case MemberReply.Failed(Failure why) -> new Reply.Failed(EtcdError.of(why));
    };
  }

  private Reply refused(CallContext context, Result.Refused refusal, Response response) {
    return switch (refusal.reason()) {
      case ROLE_ALREADY_GRANTED, PERMISSION_ALREADY_GRANTED, ALREADY_SWITCHED -> done(response);
      // During an upgrade, the role root is built in and has all permissions.
      case ROOT_ROLE_FIXED ->
          context.request instanceof AuthRoleAddRequest
                  || context.request instanceof AuthRoleGrantPermissionRequest
              ? done(response)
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
