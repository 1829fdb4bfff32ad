package io.conclave.node.flags;

import java.util.Locale;

/** The two sides of a member that have TLS settings, each with its own set of flags. */
public enum TlsSide {
  CLIENT(
      Flag.CERT_FILE,
      Flag.KEY_FILE,
      Flag.CLIENT_CERT_FILE,
      Flag.CLIENT_KEY_FILE,
      Flag.AUTO_TLS,
      Flag.CA_FILE,
      Flag.TRUSTED_CA_FILE,
      Flag.CLIENT_CRL_FILE,
      Flag.CLIENT_CERT_AUTH,
      Flag.CLIENT_CERT_ALLOWED_CN,
      Flag.CLIENT_CERT_ALLOWED_HOSTNAME),
  PEER(
      Flag.PEER_CERT_FILE,
      Flag.PEER_KEY_FILE,
      Flag.PEER_CLIENT_CERT_FILE,
      Flag.PEER_CLIENT_KEY_FILE,
      Flag.PEER_AUTO_TLS,
      Flag.PEER_CA_FILE,
      Flag.PEER_TRUSTED_CA_FILE,
      Flag.PEER_CRL_FILE,
      Flag.PEER_CLIENT_CERT_AUTH,
      Flag.PEER_CERT_ALLOWED_CN,
      Flag.PEER_CERT_ALLOWED_HOSTNAME);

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

  TlsSide(
      Flag cert,
      Flag key,
      Flag outgoingCert,
      Flag outgoingKey,
      Flag autoTls,
      Flag ca,
      Flag trustedCa,
      Flag crl,
      Flag certAuth,
      Flag allowedCn,
      Flag allowedHostname) {
    this.cert = cert;
    this.key = key;
    this.outgoingCert = outgoingCert;
    this.outgoingKey = outgoingKey;
    this.autoTls = autoTls;
    this.ca = ca;
    this.trustedCa = trustedCa;
    this.crl = crl;
    this.certAuth = certAuth;
    this.allowedCn = allowedCn;
    this.allowedHostname = allowedHostname;
  }

  /** Returns the name in messages, metric labels and paths. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
