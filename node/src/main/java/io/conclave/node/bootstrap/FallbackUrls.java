package io.conclave.node.bootstrap;

import io.conclave.net.http.MemberUrl;
import io.conclave.net.transport.IpLiteral;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the URLs at which peers may reach a member whose registered URLs no longer lead to it. */
final class FallbackUrls {
  private FallbackUrls() {}

  /**
   * Returns the URLs that the flags suggest, the best first. They may have wildcard hosts.
   *
   * @param advertised empty if the flag is not given
   */
  static List<MemberUrl> of(
      List<MemberUrl> registered, List<MemberUrl> advertised, List<MemberUrl> listening) {
    // If the operator still advertises a registered URL, a name or a proxy may lead to the
    // listener.
    boolean confirmed = advertised.stream().anyMatch(registered::contains);
    return Stream.concat(
            advertised.stream(),
            listening.stream()
                .filter(url ->
                    !confirmed || registered.stream().anyMatch(old -> differsOnlyInIp(old, url))))
        .filter(url -> !registered.contains(url))
        .filter(url -> !url.isLocal() || registered.stream().anyMatch(MemberUrl::isLocal))
        .distinct()
        .toList();
  }

  private static boolean differsOnlyInIp(MemberUrl old, MemberUrl url) {
    return old.port().equals(url.port()) && IpLiteral.parse(old.host()).isPresent();
  }

  /**
   * Replaces a wildcard host with the address from which this machine reaches {@code peer}. It
   * sends nothing to the peer, but may block for DNS.
   */
  static Optional<MemberUrl> seenFrom(MemberUrl peer, MemberUrl own) {
    if (!own.host().isEmpty()
        && IpLiteral.parse(own.host()).filter(InetAddress::isAnyLocalAddress).isEmpty()) {
      return Optional.of(own);
    }
    try (var socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(peer.host(), peer.portNumber().orElse(1)));
      return Optional.of(
          new MemberUrl(own.scheme(), socket.getLocalAddress().getHostAddress(), own.port()));
    } catch (IOException noRoute) {
      return Optional.empty();
    }
  }
}
