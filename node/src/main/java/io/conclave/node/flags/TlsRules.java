package io.conclave.node.flags;

import io.conclave.persistence.backup.ClusterOrigin;

/**
 * What one side demands of certificates, where etcd 2 and etcd 3 read the same flags differently.
 * The rules are those of etcd 3, unless {@code --conventions} is {@code etcd2}.
 *
 * @param demandsCertificate whether incoming connections must present a certificate
 * @param clientCertUsers whether the common name of a client's certificate is its user
 * @param checksAddress whether a peer's certificate must name the address that it connects from
 */
public record TlsRules(boolean demandsCertificate, boolean clientCertUsers, boolean checksAddress) {
  static TlsRules of(TlsSide side, FlagValues values) {
    boolean isEtcd3 = values.conventions() != Conventions.EXPLICIT_ETCD_2;
    // The old flag --ca-file implies --client-cert-auth.
    boolean authenticates = values.isOn(side.certAuth) || !values.text(side.ca).isEmpty();
    boolean caSuffices = isEtcd3 || !values.list(side.allowedCn).isEmpty();
    boolean demands = authenticates || (caSuffices && !values.text(side.trustedCa).isEmpty());
    return new TlsRules(
        demands,
        side == TlsSide.CLIENT && namesUsers(values, isEtcd3 && authenticates),
        side == TlsSide.PEER
            && demands
            && isEtcd3
            && !values.isOn(Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION));
  }

  /** This rule grants access, so neither an upgrade nor an unrelated flag switches it on. */
  private static boolean namesUsers(FlagValues values, boolean authenticatesAsEtcd3) {
    ClusterOrigin origin = values.origin();
    boolean wasSoInEtcd = origin.fromEtcd3() && !origin.predatesAddressCheck();
    return values.isGiven(Flag.CLIENT_CERT_USERS)
        ? values.isOn(Flag.CLIENT_CERT_USERS)
        : authenticatesAsEtcd3 && (values.followsEtcd3() || wasSoInEtcd);
  }
}
