package io.conclave.node.flags;

import io.conclave.persistence.backup.ClusterOrigin;
import java.util.Optional;

/**
 * What one side demands of certificates, where etcd 2 and etcd 3 read the same flags differently.
 *
 * @param etcd3Cause why etcd 3's rules apply, as a clause for the log; empty under those of etcd 2
 * @param demandsCertificate whether incoming connections must present a certificate
 * @param clientCertUsers whether the common name of a client's certificate is its user
 */
public record TlsRules(
    Optional<String> etcd3Cause,
    boolean demandsCertificate,
    boolean clientCertUsers,
    WrongAddress wrongAddress) {

  /** What happens to a peer whose certificate does not name the address that it connects from. */
  public enum WrongAddress {
    ADMIT,
    WARN,
    REFUSE
  }

  static TlsRules of(TlsSide side, FlagValues values, ClusterOrigin origin) {
    Conventions conventions = values.forOrigin(origin).conventions();
    Optional<String> cause =
        Optional.of(conventions.tls())
            .filter(Conventions.Choice::isEtcd3)
            .map(Conventions.Choice::reason);
    // The old flag --ca-file implies --client-cert-auth.
    boolean authenticates = values.isOn(side.certAuth) || !values.text(side.ca).isEmpty();
    boolean caSuffices = cause.isPresent() || !values.list(side.allowedCn).isEmpty();
    boolean demands = authenticates || (caSuffices && !values.text(side.trustedCa).isEmpty());
    return new TlsRules(
        cause,
        demands,
        side == TlsSide.CLIENT && namesUsers(values, conventions, origin, authenticates),
        side == TlsSide.PEER && demands && cause.isPresent()
            ? wrongAddress(values, origin)
            : WrongAddress.ADMIT);
  }

  /** This rule grants access, so neither an upgrade nor an unrelated flag switches it on. */
  private static boolean namesUsers(
      FlagValues values, Conventions conventions, ClusterOrigin origin, boolean authenticates) {
    boolean wasSoInEtcd =
        conventions.tls().isEtcd3() && origin.fromEtcd3() && !origin.predatesAddressCheck();
    return values.isGiven(Flag.CLIENT_CERT_USERS)
        ? values.isOn(Flag.CLIENT_CERT_USERS)
        : authenticates && (conventions.defaults().isEtcd3() || wasSoInEtcd);
  }

  private static WrongAddress wrongAddress(FlagValues values, ClusterOrigin origin) {
    Flag skip = Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION;
    if (values.isOn(skip)) {
      return WrongAddress.ADMIT;
    }
    return origin.predatesAddressCheck() && !values.isGiven(skip)
        ? WrongAddress.WARN
        : WrongAddress.REFUSE;
  }
}
