package io.conclave.node.flags;

import java.util.Locale;

/** The two sides of a member that have TLS settings, each with its own set of flags. */
public enum TlsSide {
  CLIENT(false),
  PEER(true);

  final Flag cert;
  final Flag key;
  final Flag outgoingCert;
  final Flag outgoingKey;
  final Flag autoTls;
  final Flag ca;
  final Flag trustedCa;
  final Flag crl;
  final Flag certAuth;
  final Flag allowedCn;
  final Flag allowedHostname;

  TlsSide(boolean isPeer) {
    cert = isPeer ? Flag.PEER_CERT_FILE : Flag.CERT_FILE;
    key = isPeer ? Flag.PEER_KEY_FILE : Flag.KEY_FILE;
    outgoingCert = isPeer ? Flag.PEER_CLIENT_CERT_FILE : Flag.CLIENT_CERT_FILE;
    outgoingKey = isPeer ? Flag.PEER_CLIENT_KEY_FILE : Flag.CLIENT_KEY_FILE;
    autoTls = isPeer ? Flag.PEER_AUTO_TLS : Flag.AUTO_TLS;
    ca = isPeer ? Flag.PEER_CA_FILE : Flag.CA_FILE;
    trustedCa = isPeer ? Flag.PEER_TRUSTED_CA_FILE : Flag.TRUSTED_CA_FILE;
    crl = isPeer ? Flag.PEER_CRL_FILE : Flag.CLIENT_CRL_FILE;
    certAuth = isPeer ? Flag.PEER_CLIENT_CERT_AUTH : Flag.CLIENT_CERT_AUTH;
    allowedCn = isPeer ? Flag.PEER_CERT_ALLOWED_CN : Flag.CLIENT_CERT_ALLOWED_CN;
    allowedHostname = isPeer ? Flag.PEER_CERT_ALLOWED_HOSTNAME : Flag.CLIENT_CERT_ALLOWED_HOSTNAME;
  }

  /** Returns the name in messages, metric labels and paths. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
