package io.conclave.node.flags;

import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.AllowedNames;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.TlsMaterial;
import io.conclave.net.tls.TlsPolicy;
import io.conclave.net.tls.UnusableFile;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DataFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/**
 * The TLS flags of the client side or the peer side. File names are empty if they were not given.
 *
 * @param own the certificate for incoming connections, and by default for outgoing ones
 * @param outgoing the separate certificate for outgoing connections; may be empty
 * @param autoTls present if {@code own} is self-signed
 */
public record TlsSettings(
    TlsSide side,
    KeyPairFiles own,
    KeyPairFiles outgoing,
    Optional<AutoTls> autoTls,
    String caFile,
    String trustedCaFile,
    String crlFile,
    boolean clientCertAuth,
    TlsRules rules,
    TlsPolicy policy) {
  /** The names of the files with a certificate and with its private key. */
  public record KeyPairFiles(String certificate, String key) {
    public boolean isEmpty() {
      return certificate.isEmpty() && key.isEmpty();
    }
  }

  /**
   * Reads the flags of one side.
   *
   * @param protocols the versions and cipher suites, which both sides share
   * @throws StartRefused if the flags contradict each other
   */
  static TlsSettings of(
      TlsSide side, FlagValues values, TlsPolicy protocols, Path dataDirectory, StartupLog log)
      throws StartRefused {
    var given = new KeyPairFiles(values.text(side.cert), values.text(side.key));
    var outgoing = new KeyPairFiles(values.text(side.outgoingCert), values.text(side.outgoingKey));
    if (outgoing.certificate().isEmpty() != outgoing.key().isEmpty()) {
      throw StartRefused.flags(
          "%s and %s must both be present or both absent"
              .formatted(name(side.outgoingCert), name(side.outgoingKey)));
    }
    Optional<AutoTls> auto = Optional.empty();
    if (values.isOn(side.autoTls) && given.isEmpty()) {
      Path directory = DataFile.FIXTURES.in(dataDirectory).resolve(side.text());
      auto = Optional.of(new AutoTls(directory, values.number(Flag.SELF_SIGNED_CERT_VALIDITY)));
    } else if (values.isOn(side.autoTls)) {
      log.warn("%s is ignored, because %s is given".formatted(name(side.autoTls), name(side.cert)));
    }
    boolean hasCa = !values.text(side.ca).isEmpty() || !values.text(side.trustedCa).isEmpty();
    boolean verifiesServers = auto.isEmpty() || hasCa;
    AllowedNames names = allowedNames(side, values);
    if (side == TlsSide.PEER && names.restricts() && !verifiesServers) {
      throw selfSignedPeersCannotBeVerified();
    }
    return new TlsSettings(
        side,
        auto.map(tls -> new KeyPairFiles(tls.certificate().toString(), tls.key().toString()))
            .orElse(given),
        outgoing,
        auto,
        values.text(side.ca),
        values.text(side.trustedCa),
        values.text(side.crl),
        values.isOn(side.certAuth),
        TlsRules.of(side, values),
        protocols.checking(names, verifiesServers));
  }

  public boolean demandsCertificate() {
    return rules.demandsCertificate();
  }

  /** Whether the certificate of a server is checked against a CA that the flags name. */
  public boolean verifiesWithCa() {
    return hasCa() && autoTls.isEmpty();
  }

  public boolean clientCertUsers() {
    return rules.clientCertUsers();
  }

  private static AllowedNames allowedNames(TlsSide side, FlagValues values) throws StartRefused {
    var names = new AllowedNames(values.list(side.allowedCn), values.list(side.allowedHostname));
    if (!names.commonNames().isEmpty() && !names.hosts().isEmpty()) {
      throw StartRefused.flags(
          "%s and %s are mutually exclusive"
              .formatted(name(side.allowedCn), name(side.allowedHostname)));
    }
    return names;
  }

  private static StartRefused selfSignedPeersCannotBeVerified() {
    return StartRefused.flags(
        "--peer-auto-tls creates self-signed certificates, which other members cannot verify",
        "Give --peer-cert-file and --peer-key-file, or remove the flags that ask for verification:"
            + " --peer-client-cert-auth, --peer-trusted-ca-file and the allowed names.");
  }

  private static String name(Flag flag) {
    return "--" + flag.flagName();
  }

  /** Whether this side has neither a certificate nor a key for incoming connections. */
  public boolean isEmpty() {
    return own.isEmpty();
  }

  private boolean hasCa() {
    return !caFile.isEmpty() || !trustedCaFile.isEmpty();
  }

  /** Returns the files for incoming connections. */
  public TlsFiles files() {
    return filesWith(own);
  }

  /** Returns the files for outgoing connections, which trust the same CAs. */
  public TlsFiles outgoingFiles() {
    return filesWith(outgoing.isEmpty() ? own : outgoing);
  }

  private TlsFiles filesWith(KeyPairFiles pair) {
    return new TlsFiles(
        pair.certificate(), pair.key(), List.of(caFile, trustedCaFile), List.of(crlFile));
  }

  /** Reads the files and returns the context for outgoing connections. */
  public SSLContext outgoingContext() throws StartRefused {
    return read(outgoingFiles()).context(policy);
  }

  /**
   * Returns the client side's settings for requests to the client URLs of other members. Without a
   * CA they trust this member's own certificate, which suits machines that share one. The allowed
   * names describe clients, so they do not apply.
   */
  public TlsSettings asClientOfMembers() {
    return connecting(
        outgoing,
        hasCa() ? caFile : own.certificate(),
        policy.checking(AllowedNames.ANY, policy.verifiesServers()));
  }

  /**
   * Returns the peer side's settings with which a proxy forwards requests to client URLs. As in
   * etcd, {@code --client-cert-file} applies there. If the proxy serves TLS, the peers' allowed
   * names do not apply, and {@code --auto-tls} without a peer CA turns verification off.
   *
   * @param servesTls whether the proxy listens on an https URL
   */
  public TlsSettings forwardingFor(TlsSettings clients, boolean servesTls) {
    AllowedNames names = servesTls ? AllowedNames.ANY : policy.allowedNames();
    boolean selfSigned = servesTls && clients.autoTls.isPresent();
    boolean verifies = hasCa() || policy.verifiesServers() && !selfSigned;
    return connecting(
        clients.outgoing.isEmpty() ? outgoing : clients.outgoing,
        caFile,
        policy.checking(names, verifies));
  }

  /** Warns of the checks of the peer side that a proxy with these listen URLs omits. */
  public void warnOfForwarding(TlsSettings clients, List<MemberUrl> urls, StartupLog log) {
    TlsPolicy forwarding = forwardingFor(clients, hasHttps(urls)).policy();
    if (!forwarding.verifiesServers()) {
      log.warn(
          "%s: the proxy forwards requests without verifying the members' certificates: to verify them, give %s"
              .formatted(
                  name(autoTls.isPresent() ? side.autoTls : clients.side.autoTls),
                  name(side.trustedCa)));
    }
    if (policy.allowedNames().restricts() && !forwarding.allowedNames().restricts()) {
      log.warn(
          "%s applies only to the members' peer URLs: a proxy that listens on https forwards requests to client URLs without checking these names"
              .formatted(name(allowedNamesFlag())));
    }
  }

  private TlsSettings connecting(KeyPairFiles presented, String ca, TlsPolicy checks) {
    return new TlsSettings(
        side, own, presented, autoTls, ca, trustedCaFile, crlFile, clientCertAuth, rules, checks);
  }

  /**
   * Whether a CA is named, although these listen URLs admit connections without a certificate.
   * Beside https URLs, an http URL that only this machine can reach does not count.
   *
   * @param urls the client or peer URLs, without the metrics URLs
   */
  public boolean leavesCaUnenforced(List<MemberUrl> urls) {
    return hasCa() && !(demandsCertificate() && hasHttps(urls) && exposed(urls).isEmpty());
  }

  private static boolean hasHttps(List<MemberUrl> urls) {
    return urls.stream().anyMatch(MemberUrl::isHttps);
  }

  /** Returns the URLs that other machines can reach without TLS. */
  private static List<MemberUrl> exposed(List<MemberUrl> urls) {
    return urls.stream().filter(url -> !url.isHttps() && !url.isLocal()).toList();
  }

  /** Prepares a side that has no metrics URLs. */
  public void prepare(List<MemberUrl> urls, StartupLog log) throws StartRefused {
    prepare(urls, List.of(), log);
  }

  /**
   * Checks that the listen URLs can be served with these settings, warns of insecure combinations,
   * and creates the self-signed certificate if one is needed.
   *
   * @param metricsUrls use the same certificate, but do not decide whether access is protected
   * @throws StartRefused if the flags are inconsistent, or a URL is https and the files are
   *     unusable; in etcd's words where it has any
   */
  public void prepare(List<MemberUrl> urls, List<MemberUrl> metricsUrls, StartupLog log)
      throws StartRefused {
    if (!isEmpty()) {
      log.info(toString());
    }
    List<MemberUrl> all = Stream.concat(urls.stream(), metricsUrls.stream()).toList();
    refuseIneffectiveChecks(hasHttps(urls));
    provideSelfSigned(all, log);
    if (!hasHttps(urls) && (!isEmpty() || clientCertAuth || hasCa())) {
      log.warn(
          "the %s URLs are http, so connections to them are not encrypted and need no certificate"
              .formatted(side.text()));
    }
    Optional<MemberUrl> https = all.stream().filter(MemberUrl::isHttps).findFirst();
    if (https.isEmpty()) {
      return;
    }
    if (isEmpty()) {
      String listener = side == TlsSide.PEER ? https.get().toString() : "given listener";
      throw StartRefused.invalid(
          "cannot listen on TLS for %s: KeyFile and CertFile are not presented"
              .formatted(listener));
    }
    if (side == TlsSide.PEER && !policy.versions().contains(TlsPolicy.TLS_1_3)) {
      log.warn(
          "--tls-max-version applies to HTTPS and gRPC: members exchange their own messages over"
              + " TLS 1.3");
    }
    read(files());
    if (!outgoing.isEmpty()) {
      read(outgoingFiles());
    }
    if (hasHttps(urls)) {
      logWhoIsAdmitted(urls, log);
    }
  }

  /** Creates the self-signed certificate for these URLs, if this side uses one and has none yet. */
  public void provideSelfSigned(List<MemberUrl> urls, StartupLog log) throws StartRefused {
    if (autoTls.isPresent()) {
      autoTls.get().provide(urls, log);
    }
  }

  /** Refuses settings that examine certificates if no certificate would ever be examined. */
  private void refuseIneffectiveChecks(boolean hasHttps) throws StartRefused {
    if (side == TlsSide.PEER && autoTls.isPresent() && hasHttps && (hasCa() || clientCertAuth)) {
      throw selfSignedPeersCannotBeVerified();
    }
    if (clientCertUsers()) {
      requireCertificates(Flag.CLIENT_CERT_USERS, side.certAuth);
    }
    if (!crlFile.isEmpty()) {
      requireCertificates(side.crl, side == TlsSide.PEER ? side.trustedCa : side.certAuth);
    }
    if (policy.allowedNames().restricts()) {
      requireCertificates(allowedNamesFlag(), side.trustedCa);
      if (!hasHttps) {
        throw StartRefused.flags(
            "%s needs an https URL to listen on: connections over http have no certificate"
                .formatted(name(allowedNamesFlag())));
      }
    }
  }

  private void requireCertificates(Flag flag, Flag remedy) throws StartRefused {
    if (!demandsCertificate()) {
      throw StartRefused.flags(
          "%s needs %s: without it, %ss are not asked for a certificate"
              .formatted(name(flag), name(remedy), side.text()));
    }
  }

  private Flag allowedNamesFlag() {
    return policy.allowedNames().hosts().isEmpty() ? side.allowedCn : side.allowedHostname;
  }

  private void logWhoIsAdmitted(List<MemberUrl> urls, StartupLog log) {
    if (demandsCertificate()) {
      log.info(
          "%ss need a certificate%s"
              .formatted(
                  side.text(),
                  clientCertAuth
                      ? ""
                      : ", because %s is set"
                          .formatted(name(caFile.isEmpty() ? side.trustedCa : side.ca))));
    }
    if (demandsCertificate() && !hasCa()) {
      log.warn(
          "a certificate of any CA that this machine trusts is accepted: name your CA with "
              + name(side.trustedCa));
    }
    if (demandsCertificate() && !exposed(urls).isEmpty()) {
      log.warn(
          "%ss without a certificate are accepted at %s: use https there, or a loopback address"
              .formatted(side.text(), MemberUrl.join(exposed(urls))));
    } else if (leavesCaUnenforced(urls)) {
      log.warn(
          "%s is set, but %ss without a certificate are accepted%s: add %s to require one"
              .formatted(
                  name(side.trustedCa),
                  side.text(),
                  side == TlsSide.PEER ? " and can act as members" : "",
                  name(side.certAuth)));
    } else if (side == TlsSide.PEER && !demandsCertificate()) {
      log.warn(
          "anyone who can reach the peer URLs can act as a member: to prevent that, use"
              + " certificates of your CA with --peer-trusted-ca-file and --peer-client-cert-auth");
    }
    if (side == TlsSide.PEER
        && demandsCertificate()
        && !outgoing.isEmpty()
        && !policy.allowedNames().restricts()) {
      log.warn(
          "with %s, any certificate of the peer CA can act as a member, also a client's: name the members with %s or %s, or use that CA only for members"
              .formatted(
                  name(side.outgoingCert), name(side.allowedCn), name(side.allowedHostname)));
    }
    if (policy.allowedNames().restricts() && !urls.stream().allMatch(MemberUrl::isHttps)) {
      log.warn(
          "%s does not protect the %s URLs without TLS"
              .formatted(name(allowedNamesFlag()), side.text()));
    }
  }

  private static TlsMaterial read(TlsFiles files) throws StartRefused {
    try {
      return files.read();
    } catch (UnusableFile unusable) {
      throw StartRefused.because("%s", unusable.getMessage());
    }
  }

  /** Returns the line that is logged at the start. */
  @Override
  public String toString() {
    return "%sTLS: cert = %s, key = %s, ca = %s, trusted-ca = %s, client-cert-auth = %s"
        .formatted(
            side.text(), own.certificate(), own.key(), caFile, trustedCaFile, clientCertAuth);
  }
}
