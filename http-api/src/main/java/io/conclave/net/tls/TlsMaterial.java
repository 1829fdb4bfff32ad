package io.conclave.net.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * The parsed and mutually consistent content of {@link TlsFiles}: the identity that this side
 * presents, and the CAs that it trusts.
 *
 * @param chain this side's certificate, followed by its issuers; empty if it presents none
 * @param authorities the trusted CAs; empty to trust those of the machine
 */
public record TlsMaterial(
    List<X509Certificate> chain,
    Optional<PrivateKey> key,
    List<X509Certificate> authorities,
    List<X509CRL> revoked) {
  /** How long before its end a certificate is due for renewal. */
  public static final Duration RENEW_BEFORE = Duration.ofDays(30);

  /**
   * The sessions that a context keeps for resumption. The JDK's default is 20,480 for a day, so
   * reconnections would enlarge the heap for hours. A server keeps none for a client with tickets.
   */
  static final int SERVER_SESSIONS_MAX = 256;

  static final int CLIENT_SESSIONS_MAX = 32;

  private static final char[] NO_PASSWORD = new char[0];

  public TlsMaterial {
    chain = List.copyOf(chain);
    authorities = List.copyOf(authorities);
    revoked = List.copyOf(revoked);
  }

  /**
   * Creates a JDK context for TLS 1.2 and 1.3, for a client or a server. A client must enable host
   * name verification itself: {@code setEndpointIdentificationAlgorithm("HTTPS")}.
   */
  public SSLContext context() {
    return context(TlsPolicy.DEFAULT);
  }

  /**
   * Creates a JDK context that checks certificates as {@code policy} says. Versions and cipher
   * suites are set for each connection; see {@link TlsPolicy#configureClient}.
   */
  public SSLContext context(TlsPolicy policy) {
    return contextWith(policy.verifiesServers() ? trust(policy.allowedNames()) : new AnyServer());
  }

  /** Creates a JDK context that accepts no certificate unless a trust manager is given. */
  SSLContext contextWith(TrustManager... trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keyManagers(), trust, null);
      context.getServerSessionContext().setSessionCacheSize(SERVER_SESSIONS_MAX);
      context.getClientSessionContext().setSessionCacheSize(CLIENT_SESSIONS_MAX);
      return context;
    } catch (GeneralSecurityException | IOException broken) {
      throw new IllegalStateException("the JVM does not support TLS", broken);
    }
  }

  /**
   * Returns when this material becomes unusable: when any certificate of the chain has expired, or
   * all CAs have. {@link Instant#MAX} if there is neither a chain nor a CA.
   */
  public Instant expiry() {
    Stream<Instant> trust = expiries(authorities).max(Instant::compareTo).stream();
    return Stream.concat(expiries(chain), trust).min(Instant::compareTo).orElse(Instant.MAX);
  }

  private static Stream<Instant> expiries(List<X509Certificate> certificates) {
    return certificates.stream().map(one -> one.getNotAfter().toInstant());
  }

  /** Returns the trust manager that verifies the other side's certificates. */
  Trust trust(AllowedNames names) {
    return new Trust(authorities.isEmpty() ? SystemAuthorities.all() : authorities, revoked, names);
  }

  private KeyManager[] keyManagers() throws GeneralSecurityException, IOException {
    KeyStore store = emptyStore();
    if (key.isPresent()) {
      store.setKeyEntry("own", key.get(), NO_PASSWORD, chain.toArray(X509Certificate[]::new));
    }
    KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
    factory.init(store, NO_PASSWORD);
    return factory.getKeyManagers();
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }
}
