package io.conclave.node;

import com.typesafe.config.Config;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * The port on loopback at which Artery listens, and to which the peer port forwards.
 *
 * @param obstacle why this process cannot connect to the port, with the remedy
 */
record PrivatePort(InetSocketAddress address, Optional<String> obstacle) {
  private static final List<String> HOSTS = List.of("127.0.0.1", "::1");

  /** The kernel answers on loopback at once, unless a firewall drops the packet. */
  private static final int CONNECT_MILLIS = 900;

  static PrivatePort choose(Config config, NodeSettings settings) throws StartRefused {
    return choose(config, port -> ListenCheck.isListenedOn(settings, port));
  }

  /**
   * Chooses the first loopback address at which a port is free and reachable, or else just free.
   *
   * @param config may name the port; otherwise the system chooses one
   * @param isOwn whether the member is about to listen on a port for one of its URLs
   */
  static PrivatePort choose(Config config, IntPredicate isOwn) throws StartRefused {
    int wanted = wantedPort(config);
    List<PrivatePort> blocked = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    for (String host : HOSTS) {
      try {
        PrivatePort port = probe(InetAddress.getByName(host), wanted, isOwn);
        if (port.obstacle.isEmpty()) {
          return port;
        }
        blocked.add(port);
      } catch (IOException failed) {
        failures.add(host + ": " + failed.getMessage());
      }
    }
    if (blocked.isEmpty()) {
      throw StartRefused.because(
          "cannot listen on loopback (%s): %s",
          String.join("; ", failures),
          wanted == 0
              ? "a member needs a private port there, so run 'ip link set lo up'"
              : "choose a free port for " + NodeConfig.ARTERY_PORT);
    }
    return blocked.getFirst();
  }

  private static int wantedPort(Config config) throws StartRefused {
    String text = config.getString(NodeConfig.ARTERY_PORT);
    if (text.isEmpty()) {
      return 0;
    }
    if (!text.matches("\\d{1,5}") || Integer.parseInt(text) > 65_535) {
      throw StartRefused.invalid(NodeConfig.ARTERY_PORT + " must be a port, is " + text);
    }
    return Integer.parseInt(text);
  }

  /** A port of the member's own is held until another one is found. */
  private static PrivatePort probe(InetAddress host, int wanted, IntPredicate isOwn)
      throws IOException {
    try (var listener = new ServerSocket(wanted, 1, host)) {
      if (!isOwn.test(listener.getLocalPort())) {
        var address = new InetSocketAddress(host, listener.getLocalPort());
        return new PrivatePort(address, obstacle(address));
      }
      if (wanted != 0) {
        throw new IOException("a listen URL has the same port");
      }
      return probe(host, wanted, isOwn);
    }
  }

  private static Optional<String> obstacle(InetSocketAddress address) {
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(address, CONNECT_MILLIS);
      return Optional.empty();
    } catch (IOException blocked) {
      return Optional.of(
          ("cannot connect to this member's private port %d on loopback (%s: %s), so no other"
               + " member can join it: let the firewall accept connections on loopback, or set %s"
               + " to a port that it accepts. See docs/reference/hosts.md")
              .formatted(
                  address.getPort(),
                  address.getAddress().getHostAddress(),
                  blocked.getMessage(),
                  NodeConfig.ARTERY_PORT));
    }
  }
}
