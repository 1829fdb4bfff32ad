package io.conclave.api.v3;

import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.Tokens;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.Status.Code;
import java.time.Duration;
import java.util.Optional;

/** Authenticates v3 calls by their tokens, and refuses them with the statuses that etcd uses. */
public final class V3Access {
  private static final Caller GUEST = new Caller.Guest();
  private static final Command ANY_AUTH_CHANGE =
      new Command.ChangeAuth(new AuthChange.Switch(true));

  private final MemberGateways gateways;
  private final AccessControl control;
  private final Tokens tokens;

  /**
   * @param tokenTtl time after its last use at which a token expires
   */
  public V3Access(MemberGateways gateways, AccessControl control, Duration tokenTtl) {
    this.gateways = gateways;
    this.control = control;
    this.tokens = new Tokens(tokenTtl);
  }

  /** Returns the part that all APIs share, which checks passwords and prepares commands. */
  AccessControl shared() {
    return control;
  }

  /** Authenticates a v3 call against the users in {@code tree}. */
  Caller caller(Credentials from, KeySpace tree) {
    if (!control.applies()) {
      return new Caller.Owner();
    }
    return tree.auth().isEnabled() && !from.token().isEmpty()
        ? tokens.check(from.token(), tree.auth(), clusterTime())
        : GUEST;
  }

  /** Issues the token that a v3 client sends from now on instead of its password. */
  String token(Caller.Known user) {
    return tokens.issue(user, clusterTime());
  }

  /**
   * Returns why a v3 call is refused, in etcd's words, or empty if it is allowed.
   *
   * @param command the call's read or write, in the form that {@link KeySpace#allows} expects
   */
  Optional<Status> refusal(Caller caller, KeySpace tree, Command command) {
    return refusal(caller, tree, tree.allows(caller, command));
  }

  /**
   * Returns why a v3 call is refused, given the verdict of the rules in {@code tree}. Empty if the
   * rules allow it, the token is valid, and this member knows the current rules.
   */
  Optional<Status> refusal(Caller caller, KeySpace tree, boolean allowedByRules) {
    if (!(caller instanceof Caller.InvalidCredentials) && allowedByRules) {
      return cutOffRefusal(tree);
    }
    return Optional.of(refusal(caller));
  }

  /**
   * Returns why a v3 call that needs root (for members, users or roles) is refused, or empty if it
   * is allowed.
   */
  Optional<Status> rootRefusal(Credentials from, KeySpace tree) {
    return rootRefusal(caller(from, tree), tree);
  }

  Optional<Status> rootRefusal(Caller caller, KeySpace tree) {
    return refusal(caller, tree, ANY_AUTH_CHANGE);
  }

  /** Returns the error status for a denied call from {@code caller}. */
  static Status refusal(Caller caller) {
    return switch (caller) {
      case Caller.Guest() -> new Status(Code.INVALID_ARGUMENT, "etcdserver: user name is empty");
      case Caller.InvalidCredentials() ->
          new Status(Code.UNAUTHENTICATED, "etcdserver: invalid auth token");
      default -> new Status(Code.PERMISSION_DENIED, "etcdserver: permission denied");
    };
  }

  /** Refuses a v3 call if this member has been cut off for too long to know the current rights. */
  Optional<Status> cutOffRefusal(KeySpace tree) {
    return control.isCutOff(tree)
        ? Optional.of(new Status(Code.UNAVAILABLE, AccessControl.CUT_OFF_TEXT))
        : Optional.empty();
  }

  private long clusterTime() {
    return gateways.published().now().get().at(System.nanoTime()).clusterTime();
  }
}
