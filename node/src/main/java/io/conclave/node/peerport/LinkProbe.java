package io.conclave.node.peerport;

import io.conclave.member.peer.PeerAddress;
import io.conclave.member.peer.link.LinkState;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries to connect to the peers that seem out of reach. Artery reports no errors and uses only the
 * first address of a name, so this class finds the error, or another address that works.
 *
 * <p>One thread at a time may use it.
 */
public final class LinkProbe {
  private static final Logger LOG = LoggerFactory.getLogger(LinkProbe.class);
  private static final int CONNECT_MILLIS = 2000;
  private static final int ADDRESSES_MAX = 8;
  private static final int LOGGED_MAX = 256;

  /** Members that start together, and elections, need no probe. */
  private static final int QUIET_ROUNDS = 3;

  private final PeerRoutes routes;
  private final String from;
  private final Resolver resolver;
  private final Set<String> logged = new HashSet<>();
  private Map<String, Integer> roundsInDoubt = Map.of();

  /** Looks up the addresses of a host. */
  public interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  /** A peer with its Artery address, and whether messages to it seem to get lost. */
  public record Peer(MemberId id, String address, boolean isInDoubt, LinkState link) {}

  /** Creates a probe that connects from the local address {@code from}, unless that is empty. */
  public LinkProbe(PeerRoutes routes, String from, Resolver resolver) {
    this.routes = routes;
    this.from = from;
    this.resolver = resolver;
  }

  /** Returns the Artery addresses of the peers that need new connections. May block for seconds. */
  public List<String> round(List<Peer> peers) {
    Map<String, Integer> rounds = new HashMap<>();
    Map<String, InetAddress> chosen = new HashMap<>();
    List<String> changed = new ArrayList<>();
    for (Peer peer : peers) {
      int doubted = peer.isInDoubt ? roundsInDoubt.getOrDefault(peer.address, 0) + 1 : 0;
      rounds.put(peer.address, doubted);
      String route = routes.to(peer.address);
      Optional<InetAddress> before = routes.chosenFor(route);
      Optional<InetAddress> after =
          doubted > QUIET_ROUNDS || !peer.link.error().isEmpty() ? probe(peer, route) : before;
      after.ifPresent(address -> chosen.put(route, address));
      if (!after.equals(before)) {
        changed.add(peer.address);
      }
    }
    roundsInDoubt = rounds;
    routes.choose(chosen);
    return changed;
  }

  /** Returns the address to use instead of the name's first one. */
  private Optional<InetAddress> probe(Peer peer, String route) {
    int colon = route.lastIndexOf(':');
    String host = PeerAddress.hostName(route.substring(0, colon));
    int port = Integer.parseInt(route.substring(colon + 1));
    Optional<InetAddress> current = routes.chosenFor(route);
    Set<String> errors = new TreeSet<>();
    try {
      List<InetAddress> candidates =
          Stream.of(resolver.resolve(host))
              .sorted(Comparator.comparing(each -> !current.equals(Optional.of(each))))
              .limit(ADDRESSES_MAX)
              .toList();
      for (InetAddress address : candidates) {
        try {
          connect(new InetSocketAddress(address, port));
          peer.link.setError("");
          return Optional.of(address)
              .filter(found -> !errors.isEmpty() || current.equals(Optional.of(found)));
        } catch (IOException failed) {
          errors.add(address.getHostAddress() + " port " + port + ": " + failed.getMessage());
        }
      }
    } catch (UnknownHostException failed) {
      report(peer, "cannot resolve " + host);
      return current;
    }
    report(peer, String.join("; ", errors));
    return Optional.empty();
  }

  /** A host that is down causes several errors in turn, each of which is logged once. */
  private void report(Peer peer, String error) {
    if (peer.link.error().isEmpty() || logged.size() >= LOGGED_MAX) {
      logged.clear();
    }
    peer.link.setError(error);
    if (logged.add(error)) {
      LOG.atWarn()
          .addKeyValue("id", peer.id)
          .addKeyValue("reason", error)
          .log("cannot connect to a peer");
    }
  }

  private void connect(InetSocketAddress to) throws IOException {
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      if (!from.isEmpty()) {
        socket.bind(new InetSocketAddress(from, 0));
      }
      socket.connect(to, CONNECT_MILLIS);
    }
  }
}
