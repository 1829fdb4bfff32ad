package io.conclave.net.http;

import io.conclave.log.Causes;
import io.conclave.net.clients.ClientConnection;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.clients.Limit;
import io.conclave.net.clients.Slots;
import io.conclave.net.tls.ServerTls;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.transport.MemberThreads;
import io.conclave.net.transport.SocketBudget;
import io.conclave.net.wire.Connections;
import io.conclave.net.wire.Exchanges;
import io.conclave.net.wire.FirstBytes;
import io.conclave.net.wire.Http2ServerConnection;
import io.conclave.net.wire.Http2Setup;
import io.conclave.net.wire.HttpConnection;
import io.conclave.net.wire.TransferBudget;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A server for HTTP/1.1 and HTTP/2 on several URLs. A periodic sweep closes idle connections, so
 * they need no timers of their own. A connection beyond the limit is not left in the backlog:
 * {@link Slots} decides whether it is served or gets an error response.
 */
public final class HttpServer {
  /** The liveness probe is answered even above the limit on connections. */
  public static final String LIVENESS_PATH = "/livez";

  /** A client that is farther away, or does not read, is not waited for. */
  private static final Duration MOVE_TIMEOUT = Duration.ofMillis(300);

  private static final Duration SWEEP = Duration.ofSeconds(1);

  /**
   * Length of the kernel's accept queue, which it caps at {@code net.core.somaxconn}. After a
   * restart all clients reconnect at once, and the kernel resets the connections that do not fit.
   */
  private static final int BACKLOG = 65_535;

  private final HttpSettings settings;
  private final List<Service> services;
  private final Connections connections;
  private final ClientTracking tracking;
  private final Slots connectionSlots;
  private final Slots streamSlots;
  private volatile IntSupplier descriptors = () -> Integer.MAX_VALUE;
  private final EventLoops loops;
  private final SocketBudget sockets = new SocketBudget(SocketBudget.bytesOfProcess());
  private final List<Channel> listeners = new ArrayList<>();
  private final Cancellable sweep;

  /**
   * The services that a server offers on a group of its URLs.
   *
   * @param urls URLs from {@link MemberUrl#bindable}; port 0 picks a free one
   * @param handler serves the requests of HTTP/1.1 and HTTP/2
   * @param grpc serves the HTTP/2 streams that are gRPC calls
   */
  public record Service(List<URI> urls, RequestHandler handler, Optional<OtherProtocol> grpc) {}

  private HttpServer(
      ActorSystem<?> system,
      HttpSettings settings,
      List<Service> services,
      ClientTracking tracking,
      LongSupplier nanoTime) {
    this.loops = MemberThreads.loops(system.classicSystem());
    this.settings = settings;
    this.tracking = tracking;
    int most = settings.connectionsMax();
    this.connectionSlots =
        new Slots(tracking.table(), Limit.CONNECTIONS, most, settings.spareConnections());
    this.streamSlots =
        new Slots(tracking.table(), Limit.HTTP2_REQUESTS, most, settings.spareConnections());
    this.services = List.copyOf(services);
    this.connections =
        new Connections(
            new TransferBudget(settings.headsBytesMax(), settings.idleTimeout(), nanoTime),
            settings.headerBytesMax(),
            false,
            settings.waitingBodiesBytesMax());
    this.sweep =
        system
            .scheduler()
            .scheduleAtFixedRate(
                SWEEP,
                SWEEP,
                () -> {
                  connections.sweep(settings.idleTimeout());
                  tracking.table().sweep();
                  sockets.sweep();
                },
                system.executionContext());
  }

  /** Starts a server with one {@link Service}. */
  public static CompletionStage<HttpServer> start(
      ActorSystem<?> system,
      HttpSettings settings,
      List<URI> urls,
      Optional<ServerTls> tls,
      RequestHandler handler,
      Optional<OtherProtocol> grpc) {
    return start(
        system,
        settings,
        List.of(new Service(urls, handler, grpc)),
        tls,
        ClientTracking.withoutUsers(),
        System::nanoTime);
  }

  /**
   * Starts a server that is bound to all URLs of its services, or to none. The services share the
   * limit on connections.
   *
   * @param tls required if any URL is {@code https} or {@code unixs}; the caller closes it
   * @param nanoTime the clock for the idle timeout
   * @return a stage that fails with the first {@link BindFailed}
   */
  public static CompletionStage<HttpServer> start(
      ActorSystem<?> system,
      HttpSettings settings,
      List<Service> services,
      Optional<ServerTls> tls,
      ClientTracking tracking,
      LongSupplier nanoTime) {
    HttpServer server = new HttpServer(system, settings, services, tracking, nanoTime);
    CompletionStage<HttpServer> started = CompletableFuture.completedFuture(server);
    for (Service service : services) {
      for (URI url : service.urls()) {
        if (hasTwin(url, "http", "https", service)) {
          continue; // the socket of the https URL serves both
        }
        started = started.thenCompose(so -> so.bind(url, service, tls));
      }
    }
    return started.handle((done, failure) -> failure == null ? done : server.undo(failure));
  }

  /** Returns the bound TCP addresses, in the order of the URLs. */
  public List<InetSocketAddress> addresses() {
    return listeners.stream()
        .map(Channel::localAddress)
        .filter(InetSocketAddress.class::isInstance)
        .map(InetSocketAddress.class::cast)
        .toList();
  }

  /** Returns the bytes currently held by large request heads. */
  public long headBytes() {
    return connections.headBytes();
  }

  /** Returns the number of open connections, of both protocols. */
  public int connections() {
    return connections.count();
  }

  /**
   * Stops accepting connections, and asks the clients of HTTP/2 to send new requests elsewhere.
   * Completes when those that they had already sent have arrived.
   */
  public CompletionStage<Void> moveClients() {
    return EventLoops.close(listeners)
        .thenCompose(closed -> connections.announceStop())
        .toCompletableFuture()
        .completeOnTimeout(null, MOVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Stops accepting connections, lets requests in progress finish, and aborts those that outlast
   * the grace period. The caller must end open watches first.
   */
  public CompletionStage<Void> stop() {
    sweep.cancel();
    return EventLoops.close(listeners)
        .thenCompose(closed -> connections.drain())
        .toCompletableFuture()
        .orTimeout(settings.stopGrace().toMillis(), TimeUnit.MILLISECONDS)
        .handle((done, late) -> {
          if (late != null) {
            connections.abort();
          }
          return null;
        });
  }

  /** Whether {@code url} has the scheme {@code own}, and its address also has {@code other}. */
  private static boolean hasTwin(URI url, String own, String other, Service service) {
    return url.getScheme().equals(own)
        && url.getPort() != 0
        && service.urls().contains(URI.create(other + "://" + url.getRawAuthority()));
  }

  private CompletionStage<HttpServer> bind(URI url, Service service, Optional<ServerTls> tls) {
    Consumer<Channel> secure =
        hasTwin(url, "https", "http", service)
            ? tls.orElseThrow()::secureOnDemand
            : url.getScheme().endsWith("s") ? tls.orElseThrow()::secure : plain -> {};
    Consumer<Channel> accepted = channel -> accept(channel, secure, service, true);
    return MemberUrl.socketFileOf(url)
        .map(path -> loops.listen(path, BACKLOG, accepted))
        .orElseGet(() -> loops.listen(MemberUrl.socketAddressOf(url), BACKLOG, accepted))
        .handle((listener, failure) -> {
          if (failure != null) {
            throw new BindFailed(url, Causes.unwrapped(failure));
          }
          listeners.add(listener);
          return this;
        });
  }

  /**
   * Serves HTTP/1.1 of the first service on a connection that another listener has accepted. Must
   * be called on the channel's event loop.
   *
   * @param secure adds TLS to the channel's pipeline, if the connection needs it
   */
  public void accept(Channel channel, Consumer<Channel> secure) {
    accept(channel, secure, services.getFirst(), false);
  }

  /** Makes the server admit only the connections that fit into a changing number of descriptors. */
  public void fitInto(IntSupplier available) {
    descriptors = available;
  }

  private void accept(Channel channel, Consumer<Channel> secure, Service service, boolean http2) {
    if (EventLoops.isGone(channel)) {
      channel.close();
      return;
    }
    secure.accept(channel);
    sockets.add(channel);
    connectionSlots.setMax(
        Math.clamp(
            (long) descriptors.getAsInt() - settings.spareConnections(),
            1,
            settings.connectionsMax()));
    Runnable evict = () -> EventLoops.reset(channel);
    var client =
        new ClientConnection(
            tracking,
            ClientAddress.addressOf(channel),
            owner -> Optional.of(connectionSlots.open(owner, evict)));
    channel.closeFuture().addListener(closed -> client.close());
    if (http2) {
      channel
          .pipeline()
          .addLast(new FirstBytes(upgraded -> acceptHttp2(upgraded, service, client)));
    }
    var exchanges = new PekkoExchanges(service.handler(), channel, client, Optional.empty());
    new HttpConnection(channel, exchanges, connections).start();
  }

  private void acceptHttp2(Channel channel, Service service, ClientConnection client) {
    connections.addHttp2(channel);
    var setup =
        new Http2Setup(
            settings.http2(),
            connections,
            client,
            () -> streamHandler(channel, service, client),
            () -> true);
    if (service.grpc().isPresent()) {
      service.grpc().get().accept(channel, setup);
    } else {
      Http2ServerConnection.serve(channel, setup);
    }
  }

  /**
   * Returns the handler for a stream, or empty if there are too many even to refuse. That bounds
   * the streams that have no slot, because they are malformed or not dispatched yet.
   */
  private Optional<Exchanges> streamHandler(
      Channel channel, Service service, ClientConnection client) {
    return connections.streams() < settings.connectionsMax() + 2 * settings.spareConnections()
        ? Optional.of(
            new PekkoExchanges(service.handler(), channel, client, Optional.of(streamSlots)))
        : Optional.empty();
  }

  private HttpServer undo(Throwable failure) {
    stop();
    throw new CompletionException(Causes.unwrapped(failure));
  }

  /** Thrown when the server cannot listen on a URL. */
  public static final class BindFailed extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient URI url;

    BindFailed(URI url, Throwable cause) {
      super("can't listen on " + url + ": " + Causes.root(cause).getMessage(), cause);
      this.url = url;
    }

    public URI url() {
      return url;
    }
  }
}
