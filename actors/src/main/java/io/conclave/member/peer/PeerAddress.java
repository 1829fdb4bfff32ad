package io.conclave.member.peer;

import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts peer URLs to Artery addresses ({@code host:port}). Addresses are compared as text
 * everywhere, because Artery drops a handshake that spells its own address differently.
 *
 * <p>Pekko accepts only host names that {@link URI} accepts, which excludes Docker's names such as
 * {@code etcd_1}. Such a name is escaped as {@code etcdz5f1.escaped}, and {@link PeerHosts}
 * resolves it.
 */
public final class PeerAddress {
  /** Name of every member's actor system. */
  public static final String SYSTEM = "conclave";

  private static final Pattern HOST_AND_PORT =
      Pattern.compile("([A-Za-z0-9._-]{1,770}|\\[[0-9A-Fa-f:.]{2,45}]):([0-9]{1,5})");

  private static final Pattern TO_ESCAPE = Pattern.compile("[^0-9A-Ya-y]");
  private static final Pattern ESCAPE = Pattern.compile("z(2d|2e|5a|5f|7a)");
  private static final String ESCAPED = ".escaped";

  private static final int PORT_MAX = 0xFFFF;

  private PeerAddress() {}

  /** The address within a peer URL; empty if it has none. */
  public static Optional<String> ofUrl(String peerUrl) {
    try {
      return Optional.ofNullable(URI.create(peerUrl).getRawAuthority())
          .filter(PeerAddress::isAddress)
          .map(PeerAddress::escaped);
    } catch (IllegalArgumentException noUrl) {
      return Optional.empty();
    }
  }

  /** Whether one of the peer URLs has this address. */
  public static boolean isIn(List<String> peerUrls, String address) {
    return peerUrls.stream().map(PeerAddress::ofUrl).anyMatch(Optional.of(address)::equals);
  }

  private static String escaped(String address) {
    if (URI.create("pekko://" + address).getHost() != null) {
      return address;
    }
    int colon = address.lastIndexOf(':');
    return TO_ESCAPE
            .matcher(address.substring(0, colon))
            .replaceAll(other -> "z%02x".formatted((int) other.group().charAt(0)))
        + ESCAPED
        + address.substring(colon);
  }

  /** Returns the real name of a host whose name may have been escaped for Pekko. */
  public static String hostName(String host) {
    return host.endsWith(ESCAPED)
        ? ESCAPE
            .matcher(host.substring(0, host.length() - ESCAPED.length()))
            .replaceAll(hex -> Character.toString(Integer.parseInt(hex.group(1), 16)))
        : host;
  }

  /** Returns the address with its host name unescaped, for display. */
  public static String forDisplay(String address) {
    int colon = address.lastIndexOf(':');
    return hostName(address.substring(0, colon)) + address.substring(colon);
  }

  /**
   * Whether {@code text} is exactly a host and a port. An address sent by a peer may be malformed.
   */
  static boolean isAddress(String text) {
    Matcher matcher = HOST_AND_PORT.matcher(text);
    if (!matcher.matches()) {
      return false;
    }
    int port = Integer.parseInt(matcher.group(2));
    return port >= 1 && port <= PORT_MAX;
  }

  /** Returns the remote path of {@code actor} at {@code address}, for resolving or selecting. */
  static String path(String address, String actor) {
    return "pekko://" + SYSTEM + "@" + address + actor;
  }
}
