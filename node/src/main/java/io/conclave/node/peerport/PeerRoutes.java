package io.conclave.node.peerport;

import com.typesafe.config.Config;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MailboxType;
import org.apache.pekko.dispatch.MessageQueue;
import org.apache.pekko.dispatch.UnboundedMailbox;
import org.apache.pekko.io.Tcp;
import scala.Option;

/**
 * Holds the address to which new connections to each peer are made. The address of a peer's first
 * URL always names it in Artery and in handshakes, but any of its URLs can carry the connections.
 * Thread-safe.
 */
public final class PeerRoutes implements Extension {
  private static final AbstractExtensionId<PeerRoutes> ID =
      new AbstractExtensionId<>() {
        @Override
        public PeerRoutes createExtension(ExtendedActorSystem system) {
          return new PeerRoutes();
        }
      };

  private volatile Map<String, String> routes = Map.of();

  /** The IP address for each route whose name has several, of which the first does not work. */
  private volatile Map<String, InetAddress> chosen = Map.of();

  /** Returns the routes of the member that runs in {@code system}. */
  public static PeerRoutes of(ActorSystem system) {
    return ID.get(system);
  }

  /** Returns the {@code host:port} to connect to for the peer that {@code address} names. */
  public String to(String address) {
    return routes.getOrDefault(address, address);
  }

  InetSocketAddress to(String host, int port) {
    String route = to(host + ":" + port);
    int colon = route.lastIndexOf(':');
    int routePort = Integer.parseInt(route.substring(colon + 1));
    return chosenFor(route)
        .map(address -> new InetSocketAddress(address, routePort))
        .orElseGet(() -> InetSocketAddress.createUnresolved(route.substring(0, colon), routePort));
  }

  Optional<InetAddress> chosenFor(String route) {
    return Optional.ofNullable(chosen.get(route));
  }

  void choose(Map<String, InetAddress> byRoute) {
    chosen = Map.copyOf(byRoute);
  }

  /** Replaces all routes, and returns the addresses of the peers whose route has changed. */
  public List<String> replace(Map<String, String> next) {
    List<String> changed =
        Stream.concat(routes.keySet().stream(), next.keySet().stream())
            .distinct()
            .filter(address -> !to(address).equals(next.getOrDefault(address, address)))
            .toList();
    routes = Map.copyOf(next);
    return changed;
  }

  /**
   * The mailbox of Pekko's TCP manager, which applies the routes to Artery's connections. Artery
   * has no setting for that, and a name resolver could not change the port.
   */
  public static final class Mailbox implements MailboxType {
    /** Pekko calls this constructor because {@code member.conf} names the class. */
    public Mailbox(ActorSystem.Settings settings, Config config) {}

    @Override
    public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
      return new RoutingQueue(of(system.get()));
    }
  }

  private static final class RoutingQueue extends UnboundedMailbox.MessageQueue {
    private static final long serialVersionUID = 1;

    private final transient PeerRoutes routes;

    RoutingQueue(PeerRoutes routes) {
      this.routes = routes;
    }

    @Override
    public void enqueue(ActorRef receiver, Envelope envelope) {
      super.enqueue(
          receiver,
          envelope.message() instanceof Tcp.Connect connect
                  && connect.remoteAddress().isUnresolved()
              ? envelope.copy(routed(connect), envelope.sender())
              : envelope);
    }

    private Tcp.Connect routed(Tcp.Connect connect) {
      return new Tcp.Connect(
          routes.to(connect.remoteAddress().getHostString(), connect.remoteAddress().getPort()),
          connect.localAddress(),
          connect.options(),
          connect.timeout(),
          connect.pullMode());
    }
  }
}
