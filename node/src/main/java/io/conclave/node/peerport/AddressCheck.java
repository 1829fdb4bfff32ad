package io.conclave.node.peerport;

import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Decides whether a peer may connect from its address with its certificate. DNS lookups run on
 * threads of their own, and their results are kept for a short time. Thread-safe.
 */
final class AddressCheck {
  private static final String SKIP_FLAG = "--peer-skip-client-san-verification";

  private static final Duration MATCH_KEPT = Duration.ofSeconds(30);

  /** This is short, because the DNS record of a new member often appears after its start. */
  private static final Duration MISMATCH_KEPT = Duration.ofSeconds(1);

  /** The longest time for which a thread of Artery waits for DNS. */
  private static final Duration BLOCKING_MAX = Duration.ofMillis(50);

  private static final int LOOKUPS_MAX = 1024;

  private final boolean isOn;
  private final CertifiedHosts.Dns dns;
  private final Map<Lookup, CompletableFuture<Boolean>> lookups = new ConcurrentHashMap<>();

  private record Lookup(CertifiedHosts hosts, InetAddress address) {}

  AddressCheck(boolean isOn, CertifiedHosts.Dns dns) {
    this.isOn = isOn;
    this.dns = dns;
  }

  boolean isOn() {
    return isOn;
  }

  /** Completes with the reason to refuse the peer, or with empty to admit it. Never fails. */
  CompletableFuture<Optional<String>> refusal(SSLSession session, InetAddress address) {
    return isOn ? problem(session, address) : CompletableFuture.completedFuture(Optional.empty());
  }

  /**
   * Checks a connection of Artery, which cannot be suspended. If DNS is slow, the connection is
   * refused, and one of the peer's next attempts finds the result.
   *
   * @param address empty if the connection has not come through the peer port
   */
  void require(SSLSession session, Optional<InetAddress> address) throws SSLException {
    if (address.isEmpty()) {
      if (isOn) {
        throw new SSLException("the peer has not connected to a peer URL");
      }
      return;
    }
    Optional<String> refusal =
        refusal(session, address.get())
            .completeOnTimeout(
                Optional.of("the names in the peer's certificate are still being looked up"),
                BLOCKING_MAX.toMillis(),
                TimeUnit.MILLISECONDS)
            .join();
    if (refusal.isPresent()) {
      throw new SSLException(refusal.get());
    }
  }

  private CompletableFuture<Optional<String>> problem(SSLSession session, InetAddress address) {
    CertifiedHosts hosts;
    try {
      hosts = CertifiedHosts.of((X509Certificate) session.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException | CertificateParsingException unreadable) {
      return CompletableFuture.completedFuture(
          Optional.of("the peer's certificate cannot be read: " + unreadable.getMessage()));
    }
    String mismatch =
        ("the peer connects from %s, but its certificate is for %s: add the address to its"
                + " subjectAltName, or set %s")
            .formatted(address.getHostAddress(), hosts, SKIP_FLAG);
    return matches(new Lookup(hosts, address))
        .thenApply(matches -> matches ? Optional.empty() : Optional.of(mismatch));
  }

  private CompletableFuture<Boolean> matches(Lookup lookup) {
    boolean matches = lookup.hosts().matchWithoutDns(lookup.address());
    var known = CompletableFuture.completedFuture(matches);
    if (matches || lookup.hosts().names().isEmpty()) {
      return known;
    }
    return lookups.size() < LOOKUPS_MAX
        ? lookups.computeIfAbsent(lookup, this::begin)
        : lookups.getOrDefault(lookup, known);
  }

  private CompletableFuture<Boolean> begin(Lookup lookup) {
    CompletableFuture<Boolean> result =
        CompletableFuture.supplyAsync(
                () -> lookup.hosts().matchInDns(lookup.address(), dns),
                task -> Thread.ofPlatform().name("peer-lookup").daemon().start(task))
            .exceptionally(failure -> false);
    var _ =
        result.thenAccept(matches -> {
          Duration kept = matches ? MATCH_KEPT : MISMATCH_KEPT;
          CompletableFuture.delayedExecutor(kept.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
              .execute(() -> lookups.remove(lookup));
        });
    return result;
  }
}
