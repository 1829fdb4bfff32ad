package io.conclave.node.bootstrap;

import io.conclave.member.peer.PeerAddress;
import io.conclave.net.http.MemberUrl;
import java.util.List;
import java.util.Optional;

/**
 * The address at which peers reach this process's Artery: the first of the member's sorted peer
 * URLs. It is fixed for the life of the process, and connecting peers must match it as text.
 *
 * @param host the host name or IP address; an IPv6 address is in brackets
 */
public record ArteryAddress(String host, int port) {
  /** Placeholder for a member whose peer URL is not an address that can be connected to. */
  private static final ArteryAddress NOWHERE = new ArteryAddress("localhost", 1);

  public static ArteryAddress of(List<MemberUrl> peerUrls) {
    return peerUrls.stream().sorted().findFirst().flatMap(ArteryAddress::of).orElse(NOWHERE);
  }

  private static Optional<ArteryAddress> of(MemberUrl url) {
    Optional<Integer> port = url.portNumber().filter(number -> number > 0);
    return port.flatMap(number -> PeerAddress.ofUrl(url.toString()))
        .map(text -> new ArteryAddress(text.substring(0, text.lastIndexOf(':')), port.get()));
  }

  /** Returns {@code host:port}, the form used in handshakes. */
  @Override
  public String toString() {
    return host + ":" + port;
  }
}
