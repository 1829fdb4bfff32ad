package io.conclave.api.v3;

import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.Tokens;
import io.conclave.auth.AccessRule;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.ClientView;
import io.conclave.log.LogInterval;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Status;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates v3 calls by their tokens or certificates, and refuses them with the statuses that
 * etcd uses.
 */
public final class V3Access {
  private static final Logger LOG = LoggerFactory.getLogger(V3Access.class);
  private static final Caller GUEST = new Caller.Guest();
  private static final Command ANY_AUTH_CHANGE =
      new Command.ChangeAuth(new AuthChange.Switch(true));

  private final MemberGateways gateways;
  private final AccessControl control;
  private final Tokens tokens;
  private final boolean isStatusPublic;
  private final LogInterval ignoredCertificates = new LogInterval(Duration.ofMinutes(1));

  /**
   * Creates the access rules of a member.
   *
   * @param isStatusPublic whether anybody may read the members, status and alarms, as v2 allows
   */
  public V3Access(
      MemberGateways gateways, AccessControl control, Tokens tokens, boolean isStatusPublic) {
    this.isStatusPublic = isStatusPublic;
    this.gateways = gateways;
    this.control = control;
    this.tokens = tokens;
  }

  /** Returns the part that all APIs share, which checks passwords and prepares commands. */
  AccessControl shared() {
    return control;
  }

  /**
   * Authenticates a v3 call against the users in {@code tree}. A token wins over the certificate,
   * even if it is invalid. A certificate that names no user is a guest, as in v2; if guests have no
   * role, the call fails with etcd's "permission denied".
   */
  Caller caller(Credentials from, ClientView tree) {
    if (!control.applies()) {
      return new Caller.Owner();
    }
    AuthState auth = tree.auth();
    if (!auth.isEnabled()) {
      return GUEST;
    }
    if (!from.token().isEmpty()) {
      return ofToken(from.token(), from.client().address(), auth);
    }
    Optional<Caller.Known> certified = control.certified(from.client());
    if (certified.isEmpty()) {
      warnIfUser(from.client().commonName(), auth);
    }
    return certified
        .filter(known ->
            auth.user(known.name()).isPresent()
                || auth.anonymousRole().isEmpty()
                || auth.hasDefaultGuest())
        .map(Caller.class::cast)
        .orElse(GUEST);
  }

  /** Checks a token against the users in {@code auth}. */
  public Caller ofToken(String token, InetAddress from, AuthState auth) {
    return tokens.check(token, from, auth, clusterTime());
  }

  /** Logs the remedy for a client that expects its certificate to authenticate it, as in etcd 3. */
  private void warnIfUser(String commonName, AuthState auth) {
    if (!commonName.isEmpty()
        && auth.user(Bytes.utf8(commonName)).isPresent()
        && ignoredCertificates.isDue()) {
      LOG.atWarn()
          .addKeyValue("user", commonName)
          .log(
              "a client certificate names a user, but the client counts as a guest: to authenticate"
                  + " users by certificate, start with --client-cert-users or --enable-v2=false");
    }
  }

  /**
   * Issues the token that a v3 client sends from now on instead of its password. Empty if this
   * member has no key to sign it.
   */
  public CompletionStage<Optional<String>> token(Caller.Known user, ClientView tree) {
    return tokens.issue(user, tree.auth(), tree.revision(), clusterTime());
  }

  /**
   * Returns why a v3 call is refused, in etcd's words, or empty if it is allowed.
   *
   * @param command the call's read or write, in the form that {@link ClientView#allows} expects
   */
  Optional<Status> refusal(Caller caller, ClientView tree, Command command) {
    return refusal(caller, tree, tree.allows(caller, command));
  }

  /**
   * Returns why a v3 call is refused, given the verdict of the rules in {@code tree}. Empty if the
   * rules allow it, the token is valid, and this member knows the current rules.
   */
  Optional<Status> refusal(Caller caller, ClientView tree, boolean allowedByRules) {
    if (!(caller instanceof Caller.InvalidCredentials)
        && !isDefaultGuest(tree, caller)
        && allowedByRules) {
      return cutOffRefusal(tree);
    }
    return Optional.of(refusal(caller));
  }

  /**
   * Returns why a v3 call that needs root (for members, users or roles) is refused, or empty if it
   * is allowed.
   */
  Optional<Status> rootRefusal(Credentials from, ClientView tree) {
    return rootRefusal(caller(from, tree), tree);
  }

  Optional<Status> rootRefusal(Caller caller, ClientView tree) {
    return refusal(caller, tree, ANY_AUTH_CHANGE);
  }

  /**
   * Returns why a call for the status, the members or the alarms is refused, or empty if it is
   * allowed. A member that is cut off still responds, because these calls show what is wrong.
   */
  Optional<Status> userRefusal(Credentials from, ClientView tree) {
    Caller caller = caller(from, tree);
    return isStatusPublic || isUser(tree, caller) ? Optional.empty() : Optional.of(refusal(caller));
  }

  /** Whether {@code caller} may make the calls that need a user, but no permission. */
  static boolean isUser(ClientView tree, Caller caller) {
    return !tree.auth().isEnabled()
        || (AccessRule.hasRoles(tree.auth(), caller) && !isDefaultGuest(tree, caller));
  }

  /** Whether {@code caller} has only the default role of v2, which does not apply to v3 calls. */
  static boolean isDefaultGuest(ClientView tree, Caller caller) {
    return caller instanceof Caller.Guest && tree.auth().hasDefaultGuest();
  }

  /** Returns the error status for a denied call from {@code caller}. */
  static Status refusal(Caller caller) {
    return switch (caller) {
      case Caller.Guest() -> EtcdError.USER_EMPTY.status();
      case Caller.InvalidCredentials() -> EtcdError.INVALID_TOKEN.status();
      default -> EtcdError.PERMISSION_DENIED.status();
    };
  }

  /** Refuses a v3 call if this member has been cut off for too long to know the current rights. */
  Optional<Status> cutOffRefusal(ClientView tree) {
    return control.isCutOff(tree)
        ? Optional.of(EtcdError.UNAVAILABLE_PLAIN.status(AccessControl.CUT_OFF_TEXT))
        : Optional.empty();
  }

  private long clusterTime() {
    return gateways.published().now().get().at(System.nanoTime()).clusterTime();
  }
}
