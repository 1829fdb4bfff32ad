package io.conclave.http.auth;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.Scope;
import io.conclave.auth.User;
import io.conclave.http.MemberGateways;
import io.conclave.http.grpc.Calls;
import io.conclave.http.grpc.Credentials;
import io.conclave.http.grpc.EtcdApi;
import io.conclave.http.grpc.Message;
import io.conclave.http.grpc.Reply;
import io.conclave.http.grpc.ReplyHeader;
import io.conclave.http.grpc.Status;
import io.conclave.http.grpc.Status.Code;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.tree.Command;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.Outcome;
import io.conclave.raft.MemberReply;
import io.conclave.raft.core.Bytes;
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

  private static final String NO_USER = "etcdserver: user name not found";
  private static final String NO_ROLE = "etcdserver: role name not found";
  private static final String NOT_FOR_ROOT = "etcdserver: invalid auth management";

  private final MemberGateways gateways;
  private final AccessControl access;
  private final ReplyHeader header;

  public AuthCalls(MemberGateways gateways, AccessControl access, ReplyHeader header) {
    this.gateways = gateways;
    this.access = access;
    this.header = header;
  }

  @Override
  public CompletionStage<Reply> answer(EtcdApi.Call call, Message request, Credentials from) {
    return gateways
        .member()
        .read(gateways.deadlineNanos())
        .thenCompose(
            reply ->
                switch (reply) {
                  case MemberReply.Done(KeySpace tree, LogPosition applied) ->
                      call.name().equals("Authenticate")
                          ? authenticate(tree, request, from)
                          : answer(new Asked(call, request, from, tree, access.caller(from, tree)));
                  case MemberReply.Failed(Failure why) -> failed(Code.UNAVAILABLE, why.cause());
                });
  }

  private static CompletionStage<Reply> failed(Code code, String message) {
    return Reply.now(Reply.failed(code, message));
  }

  private CompletionStage<Reply> authenticate(KeySpace tree, Message request, Credentials from) {
    if (!tree.auth().isEnabled()) {
      return failed(Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled");
    }
    return access
        .passwords()
        .check(
            request.bytes("name"), request.bytes("password"), tree.auth(), from.client().address())
        .handle(
            (caller, failure) -> {
              if (failure != null) {
                return Reply.failed(Code.UNAVAILABLE, AccessControl.cause(failure));
              }
              return caller instanceof Caller.Known known
                  ? Reply.of(
                      Message.of("AuthenticateResponse")
                          .set("header", header.at(tree.revision()))
                          .set("token", access.token(known)))
                  : Reply.failed(
                      Code.INVALID_ARGUMENT,
                      "etcdserver: authentication failed, invalid user ID or password");
            });
  }

  /**
   * One call with its context.
   *
   * @param tree a tree at least as new as the arrival of the call
   */
  private record Asked(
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

  private CompletionStage<Reply> answer(Asked asked) {
    Optional<Status> refusal =
        asked.isAboutCaller() ? Optional.empty() : access.rootRefusal(asked.caller, asked.tree);
    if (refusal.isPresent()) {
      return Reply.now(new Reply.Failed(refusal.get()));
    }
    AuthState auth = asked.tree.auth();
    return switch (asked.call.name()) {
      case "AuthEnable" ->
          auth.isEnabled() ? Reply.now(done(asked)) : change(asked, new AuthChange.Enable());
      case "AuthDisable" ->
          auth.isEnabled() ? change(asked, new AuthChange.Switch(false)) : Reply.now(done(asked));
      case "AuthStatus" -> Reply.now(Reply.of(status(asked)));
      case "UserList" -> names(asked, "users", auth.users().stream().map(User::name));
      case "RoleList" ->
          names(
              asked,
              "roles",
              Stream.concat(Stream.of(Role.ROOT), auth.roles().stream().map(Role::name)).sorted());
      case "UserGet" ->
          auth.user(asked.get("name"))
              .map(user -> names(asked, "roles", user.roles().list().stream().sorted()))
              .orElseGet(() -> failed(Code.FAILED_PRECONDITION, NO_USER));
      case "RoleGet" ->
          auth.role(asked.get("role"))
              .map(role -> Reply.now(Reply.of(response(asked).setAll("perm", permissions(role)))))
              .orElseGet(() -> failed(Code.FAILED_PRECONDITION, NO_ROLE));
      case "UserAdd" ->
          asked.get("name").isEmpty()
              ? failed(Code.INVALID_ARGUMENT, "etcdserver: user name is empty")
              : setPassword(asked, true);
      case "UserChangePassword" -> setPassword(asked, false);
      case "UserDelete" -> change(asked, new AuthChange.DeleteUser(asked.get("name")));
      case "UserGrantRole" ->
          auth.user(asked.get("user")).isPresent() && auth.role(asked.get("role")).isEmpty()
              ? failed(Code.FAILED_PRECONDITION, NO_ROLE)
              : change(asked, roles(asked.get("user"), List.of(asked.get("role")), List.of()));
      case "UserRevokeRole" ->
          asked.get("name").equals(User.ROOT) && asked.get("role").equals(Role.ROOT)
              ? failed(Code.INVALID_ARGUMENT, NOT_FOR_ROOT)
              : change(asked, roles(asked.get("name"), List.of(), List.of(asked.get("role"))));
      case "RoleAdd" ->
          asked.get("name").isEmpty()
              ? failed(Code.INVALID_ARGUMENT, "etcdserver: role name is empty")
              : change(asked, newRole(asked.get("name")));
      case "RoleDelete" -> change(asked, new AuthChange.DropRole(asked.get("role")));
      case "RoleGrantPermission" -> permit(asked);
      default -> {
        Scope keys = new Scope(asked.get("key"), asked.get("range_end"));
        yield change(asked, new AuthChange.Permit(asked.get("role"), keys.pattern(), false, false));
      }
    };
  }

  private Message response(Asked asked) {
    long revision = gateways.published().tree().get().revision();
    return Message.of(asked.call.response().name()).set("header", header.at(revision));
  }

  /**
   * Users and roles have no revision of their own. Every change of them advances the store index,
   * so a client that compares two values of {@code authRevision} misses no change.
   */
  private Message status(Asked asked) {
    return response(asked)
        .set("enabled", asked.tree.auth().isEnabled())
        .set("authRevision", asked.tree.revision());
  }

  private Reply done(Asked asked) {
    return Reply.of(response(asked));
  }

  private CompletionStage<Reply> names(Asked asked, String field, Stream<Bytes> names) {
    return Reply.now(Reply.of(response(asked).setAllBytes(field, names.toList())));
  }

  private static List<Message> permissions(Role role) {
    if (role.name().equals(Role.ROOT)) {
      return List.of(); // root needs no permissions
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

  private CompletionStage<Reply> setPassword(Asked asked, boolean isNew) {
    boolean noPassword =
        isNew
            && asked.request.message("options").filter(set -> set.flag("no_password")).isPresent();
    if (!noPassword && asked.get("password").isEmpty() && !asked.get("hashedPassword").isEmpty()) {
      if (asked.tree.commandVersion() < HASHED_PASSWORD_VERSION) {
        return failed(Code.UNAVAILABLE, asked.tree.whyNotYet(HASHED_PASSWORD_VERSION));
      }
      return Passwords.adopt(asked.get("hashedPassword"))
          .map(hash -> change(asked, new AuthChange.SetPassword(asked.get("name"), hash, isNew)))
          .orElseGet(() -> failed(Code.INVALID_ARGUMENT, Passwords.UNUSABLE_HASH));
    }
    // A user without a password gets a random one, and logs in to v2 with a certificate.
    Bytes password =
        noPassword || asked.get("password").isEmpty()
            ? Bytes.utf8(UUID.randomUUID().toString())
            : asked.get("password");
    return access
        .passwords()
        .hash(password, asked.from.client().address())
        .handle(
            (hash, failure) ->
                failure == null
                    ? change(asked, new AuthChange.SetPassword(asked.get("name"), hash, isNew))
                    : failed(Code.UNAVAILABLE, AccessControl.cause(failure)))
        .thenCompose(answer -> answer);
  }

  private static AuthChange roles(Bytes user, List<Bytes> grant, List<Bytes> revoke) {
    return new AuthChange.PutUser(user, Bytes.EMPTY, Names.NULL, grant, revoke);
  }

  private static AuthChange newRole(Bytes name) {
    Names none = Names.of(List.of());
    return new AuthChange.PutRole(
        name, new Permissions(true, none, none), Permissions.ABSENT, Permissions.ABSENT);
  }

  private CompletionStage<Reply> permit(Asked asked) {
    Message wanted = asked.request.message("perm").orElseGet(() -> Message.of("Permission"));
    long type = wanted.number("permType");
    if (wanted.bytes("key").isEmpty() || type < READ || type > BOTH) {
      return failed(Code.INVALID_ARGUMENT, "etcdserver: permission not given");
    }
    Bytes pattern = new Scope(wanted.bytes("key"), wanted.bytes("range_end")).pattern();
    return change(
        asked, new AuthChange.Permit(asked.get("name"), pattern, type != WRITE, type != READ));
  }

  private CompletionStage<Reply> change(Asked asked, AuthChange change) {
    Optional<Result.Refused> refusal = AuthLimits.refusal(asked.tree.auth(), change);
    if (refusal.isPresent()) {
      return failed(Code.RESOURCE_EXHAUSTED, "etcdserver: " + refusal.get().message());
    }
    Command command = access.asked(asked.caller, new Command.ChangeAuth(change));
    return gateways
        .member()
        .propose(CommandCodec.encode(command), gateways.deadlineNanos())
        .thenApply(reply -> changed(asked, reply));
  }

  private Reply changed(Asked asked, MemberReply<Outcome> reply) {
    return switch (reply) {
      case MemberReply.Done(Outcome.AuthChanged(Result.Refused(int status, String why)), var at) ->
          refused(asked, status, why);
      case MemberReply.Done(Outcome.Forbidden(), LogPosition at) ->
          new Reply.Failed(AccessControl.refusal(asked.caller));
      case MemberReply.Done<Outcome> done -> done(asked);
      case MemberReply.Failed(Failure why) -> Reply.failed(Code.UNAVAILABLE, why.cause());
    };
  }

  /**
   * @param status the HTTP status that v2 returns for this refusal
   */
  private Reply refused(Asked asked, int status, String why) {
    String call = asked.call.name();
    return switch (status) {
      case 403 ->
          switch (call) {
            // root already has all permissions
            case "RoleAdd", "RoleGrantPermission" -> done(asked);
            default -> Reply.failed(Code.INVALID_ARGUMENT, NOT_FOR_ROOT);
          };
      case 404 ->
          Reply.failed(Code.FAILED_PRECONDITION, call.startsWith("User") ? NO_USER : NO_ROLE);
      case 409 ->
          switch (call) {
            case "AuthEnable" -> conflict("root user does not exist");
            case "UserAdd" -> conflict("user name already exists");
            case "UserRevokeRole" -> conflict("role is not granted to the user");
            case "RoleAdd" -> conflict("role name already exists");
            case "RoleRevokePermission" -> conflict("permission is not granted to the role");
            default -> done(asked); // the user has this role already
          };
      default -> Reply.failed(Code.INVALID_ARGUMENT, "etcdserver: " + why);
    };
  }

  private static Reply conflict(String why) {
    return Reply.failed(Code.FAILED_PRECONDITION, "etcdserver: " + why);
  }
}
