package io.conclave.node.flags;

import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.TlsMaterial;
import io.conclave.net.tls.UnusableFile;
import io.conclave.node.log.StartupLog;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;

/**
 * The TLS flags of the client side or the peer side. File names are empty if they were not given.
 *
 * @param side {@code client} or {@code peer}, for messages
 */
public record TlsSettings(
    String side,
    String certFile,
    String keyFile,
    String caFile,
    String trustedCaFile,
    String crlFile,
    boolean clientCertAuth,
    boolean clientCertUsers) {
  private static final String PEER = "peer";

  static TlsSettings ofClients(FlagValues values) {
    return new TlsSettings(
        "client",
        values.text(Flag.CERT_FILE),
        values.text(Flag.KEY_FILE),
        values.text(Flag.CA_FILE),
        values.text(Flag.TRUSTED_CA_FILE),
        values.text(Flag.CLIENT_CRL_FILE),
        values.isOn(Flag.CLIENT_CERT_AUTH),
        values.isOn(Flag.CLIENT_CERT_USERS));
  }

  static TlsSettings ofPeers(FlagValues values) {
    return new TlsSettings(
        PEER,
        values.text(Flag.PEER_CERT_FILE),
        values.text(Flag.PEER_KEY_FILE),
        values.text(Flag.PEER_CA_FILE),
        values.text(Flag.PEER_TRUSTED_CA_FILE),
        values.text(Flag.PEER_CRL_FILE),
        values.isOn(Flag.PEER_CLIENT_CERT_AUTH),
        false);
  }

  /** Whether neither a certificate nor a key is given. */
  public boolean isEmpty() {
    return certFile.isEmpty() && keyFile.isEmpty();
  }

  /**
   * Returns these settings, but trusting this side's own certificate if no authority is named. That
   * suits machines that share one certificate.
   */
  public TlsSettings trustingItself() {
    return caFile.isEmpty() && trustedCaFile.isEmpty()
        ? new TlsSettings(
            side, certFile, keyFile, certFile, "", crlFile, clientCertAuth, clientCertUsers)
        : this;
  }

  public TlsFiles files() {
    return new TlsFiles(certFile, keyFile, List.of(caFile, trustedCaFile), List.of(crlFile));
  }

  /**
   * Whether incoming connections must present a certificate. This follows etcd
   * (pkg/transport/listener.go), but is also true for peers if an authority and a revocation list
   * are given.
   */
  public boolean demandsCertificate() {
    return clientCertAuth
        || !caFile.isEmpty()
        || side.equals(PEER) && !trustedCaFile.isEmpty() && !crlFile.isEmpty();
  }

  /**
   * Returns the context for outgoing connections, which presents this side's certificate and trusts
   * the same authorities.
   */
  public SSLContext outgoingContext() throws StartRefused {
    return read().context();
  }

  /**
   * Checks that the URLs can be served with these settings, and warns of insecure combinations.
   *
   * @throws StartRefused if the flags are inconsistent, or a URL is https and the files are
   *     unusable; in etcd's words where it has any
   */
  public void check(List<MemberUrl> urls, StartupLog log) throws StartRefused {
    if (!isEmpty()) {
      log.info(toString());
    }
    if (clientCertUsers && !demandsCertificate()) {
      throw StartRefused.flags(
          "--client-cert-users needs --client-cert-auth: nobody is asked for a certificate");
    }
    if (!crlFile.isEmpty() && !demandsCertificate()) {
      throw StartRefused.flags(
          side.equals(PEER)
              ? "--peer-crl-file needs --peer-trusted-ca-file: nobody is asked for a certificate"
              : "--client-crl-file needs --client-cert-auth: nobody is asked for a certificate");
    }
    Optional<MemberUrl> https = urls.stream().filter(MemberUrl::isHttps).findFirst();
    if (https.isEmpty()) {
      if (!isEmpty() || clientCertAuth) {
        log.warn("the %s URLs are http: nobody shows a certificate there".formatted(side));
      }
      return;
    }
    if (isEmpty()) {
      String listener = side.equals(PEER) ? https.get().toString() : "given listener";
      throw StartRefused.because(
          "cannot listen on TLS for %s: KeyFile and CertFile are not presented", listener);
    }
    if (demandsCertificate() && caFile.isEmpty() && trustedCaFile.isEmpty()) {
      log.warn(
          "whoever has a certificate of any authority that this machine trusts gets in: name yours with %s"
              .formatted(side.equals(PEER) ? "--peer-trusted-ca-file" : "--trusted-ca-file"));
    }
    if (side.equals(PEER) && !demandsCertificate()) {
      log.warn(
          "whoever reaches the peer URLs can speak as a member: --peer-client-cert-auth with"
              + " --peer-trusted-ca-file lets only those in who have a certificate");
    }
    read();
  }

  /**
   * Checks that certificates can be verified against the host names of these advertised URLs.
   *
   * @throws StartRefused if not, because no connection would ever succeed
   */
  public static void checkNames(List<MemberUrl> urls) throws StartRefused {
    for (MemberUrl url : urls) {
      try {
        if (url.isHttps() && !url.host().contains(":")) {
          var ignored = new SNIHostName(url.host().replaceFirst("\\.$", ""));
        }
      } catch (IllegalArgumentException unusual) {
        throw StartRefused.because(
            "%s: no certificate can be checked for a host of that name: take one of letters, digits"
                + " and hyphens",
            url);
      }
    }
  }

  private TlsMaterial read() throws StartRefused {
    try {
      return files().read();
    } catch (UnusableFile unusable) {
      throw StartRefused.because("%s", unusable.getMessage());
    }
  }

  /** Returns the line that is logged at the start. */
  @Override
  public String toString() {
    return "%sTLS: cert = %s, key = %s, ca = %s, trusted-ca = %s, client-cert-auth = %s"
        .formatted(side, certFile, keyFile, caFile, trustedCaFile, clientCertAuth);
  }
}
