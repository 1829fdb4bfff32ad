package io.conclave.net.http;

import io.conclave.log.Causes;
import io.conclave.net.tls.ServerTls;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.transport.MemberThreads;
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
import java.util.function.LongSupplier;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.Connection;

/**
 * A server for HTTP/1.1 and HTTP/2 on several URLs. A periodic sweep closes idle connections, so
 * they need no timers of their own. A connection beyond the limit gets an error response instead of
 * being left in the backlog.
 */
public final class HttpServer {
  /** The liveness probe is answered even above the limit on connections. */
  public static final String LIVENESS_PATH = "/livez";

  private static final Duration SWEEP = Duration.ofSeconds(1);

  /** How long an HTTP/2 connection beyond the limit stays open for its error responses. */
  private static final Duration REFUSED_HTTP2 = Duration.ofSeconds(1);

  /**
   * Length of the kernel's accept queue, which it caps at {@code net.core.somaxconn}. After a
   * restart all clients reconnect at once, and the kernel resets the connections that do not fit.
   */
  private static final int BACKLOG = 65_535;

  private final HttpSettings settings;
  private final List<Service> services;
  private final Connections connections;
  private final EventLoops loops;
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
      ActorSystem<?> system, HttpSettings settings, List<Service> services, LongSupplier nanoTime) {
    this.loops = MemberThreads.loops(system.classicSystem());
    this.settings = settings;
    this.services = List.copyOf(services);
    this.connections =
        new Connections(
            new TransferBudget(settings.headsBytesMax(), settings.idleTimeout(), nanoTime),
            settings.headerBytesMax(),
            false);
    this.sweep =
        system
            .scheduler()
            .scheduleAtFixedRate(
                SWEEP,
                SWEEP,
                () -> connections.sweep(settings.idleTimeout()),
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
        system, settings, List.of(new Service(urls, handler, grpc)), tls, System::nanoTime);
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
      LongSupplier nanoTime) {
    HttpServer server = new HttpServer(system, settings, services, nanoTime);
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
   * Stops accepting connections, lets requests in progress finish, and aborts those that outlast
   * the grace period. The caller must end open watches first.
   */
  public CompletionStage<Void> stop() {
    sweep.cancel();
    return EventLoops.close(listeners)
        .thenCompose(closed -> connections.drain())
        .toCompletableFuture()
        .orTimeout(settings.stopGrace().toMillis(), TimeUnit.MILLISECONDS)
        .handle(
            (done, late) -> {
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
        .orElseGet(
            () -> loops.listen(new InetSocketAddress(host(url), url.getPort()), BACKLOG, accepted))
        .handle(
            (listener, failure) -> {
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

  private void accept(Channel channel, Consumer<Channel> secure, Service service, boolean http2) {
    int open = connections();
    Optional<Exchanges> exchanges = exchanges(channel, service, open);
    if (EventLoops.isGone(channel) || exchanges.isEmpty()) {
      channel.close();
      return;
    }
    secure.accept(channel);
    if (http2) {
      boolean isRefused = open >= settings.connectionsMax();
      channel
          .pipeline()
          .addLast(new FirstBytes(upgraded -> acceptHttp2(upgraded, service, isRefused)));
    }
    new HttpConnection(channel, exchanges.get(), connections).start();
  }

  /**
   * A connection beyond the limit must still speak HTTP/2, because TLS may have negotiated it. It
   * gets error responses, and is closed after a moment.
   */
  private void acceptHttp2(Channel channel, Service service, boolean isRefused) {
    connections.addHttp2(channel);
    int floor = isRefused ? settings.connectionsMax() : 0;
    var setup =
        new Http2Setup(
            settings.http2(),
            connections,
            () -> exchanges(channel, service, Math.max(floor, connections.streams())),
            () -> true);
    if (isRefused) {
      Runnable close = channel::close;
      channel.eventLoop().schedule(close, REFUSED_HTTP2.toMillis(), TimeUnit.MILLISECONDS);
    }
    if (service.grpc().isPresent() && !isRefused) {
      service.grpc().get().accept(channel, setup);
    } else {
      Http2ServerConnection.serve(channel, setup);
    }
  }

  /**
   * Returns the handler for a connection or stream, or empty if there are too many even to refuse.
   *
   * @param open the number of other connections, or of other streams
   */
  private Optional<Exchanges> exchanges(Channel channel, Service service, int open) {
    int most = settings.connectionsMax();
    RequestHandler handler = open < most ? service.handler() : new Refusal(most, service.handler());
    return open < most + settings.refusedMax()
        ? Optional.of(new PekkoExchanges(handler, channel))
        : Optional.empty();
  }

  private HttpServer undo(Throwable failure) {
    stop();
    throw new CompletionException(Causes.unwrapped(failure));
  }

  private static String host(URI url) {
    String host = url.getHost();
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  /**
   * Responds with 503 to a request on a connection or stream beyond the limit. The liveness probe
   * is still served, so that an overloaded process is not reported as dead.
   */
  private record Refusal(int connectionsMax, RequestHandler handler) implements RequestHandler {
    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request, RequestTarget target) {
      if (target.pathText().equals(LIVENESS_PATH)) {
        return handler.handle(request, target);
      }
      String text = "too many connections, the limit is " + connectionsMax + "\n";
      return Responses.now(
          Responses.of(503, Responses.TEXT, text).addHeader(Connection.create("close")));
    }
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
