package io.conclave.net.http;

import io.conclave.log.Causes;
import io.conclave.net.tls.ServerTls;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.transport.MemberLoops;
import io.conclave.net.wire.Connections;
import io.conclave.net.wire.FirstBytes;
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
 * An HTTP server that serves one handler on several URLs. A periodic sweep closes idle connections,
 * so they need no timers of their own. A connection beyond the limit gets an error response instead
 * of being left in the backlog.
 */
public final class HttpServer {
  /** The liveness probe is answered even above the limit on connections. */
  public static final String LIVENESS_PATH = "/livez";

  private static final Duration SWEEP = Duration.ofSeconds(1);
  private static final CompletionStage<Void> DONE = CompletableFuture.completedFuture(null);

  /**
   * Length of the kernel's accept queue, which it caps at {@code net.core.somaxconn}. After a
   * restart all clients reconnect at once, and the kernel resets the connections that do not fit.
   */
  private static final int BACKLOG = 65_535;

  private final HttpSettings settings;
  private final RequestHandler handler;
  private final RequestHandler refusal;
  private final Optional<OtherProtocol> other;
  private final Connections connections;
  private final EventLoops loops;
  private final List<Channel> listeners = new ArrayList<>();
  private final Cancellable sweep;

  private HttpServer(
      ActorSystem<?> system,
      HttpSettings settings,
      RequestHandler handler,
      Optional<OtherProtocol> other,
      LongSupplier nanoTime) {
    this.other = other;
    this.loops = MemberLoops.of(system.classicSystem());
    this.settings = settings;
    this.handler = handler;
    this.refusal = new Refusal(settings.connectionsMax(), handler);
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

  /**
   * Starts a server that is bound to all {@code urls}, or to none.
   *
   * @param urls URLs with a scheme, a host or address, and a port; port 0 picks a free one
   * @param tls required if any URL is {@code https}; the caller closes it
   * @param other serves HTTP/2 connections, and is stopped with this server
   * @return a stage that fails with the first {@link BindFailed}
   */
  public static CompletionStage<HttpServer> start(
      ActorSystem<?> system,
      HttpSettings settings,
      List<URI> urls,
      Optional<ServerTls> tls,
      RequestHandler handler,
      Optional<OtherProtocol> other) {
    return start(system, settings, urls, tls, handler, other, System::nanoTime);
  }

  /** Starts a server with the given clock for the idle timeout of HTTP/1.1 connections. */
  public static CompletionStage<HttpServer> start(
      ActorSystem<?> system,
      HttpSettings settings,
      List<URI> urls,
      Optional<ServerTls> tls,
      RequestHandler handler,
      Optional<OtherProtocol> other,
      LongSupplier nanoTime) {
    HttpServer server = new HttpServer(system, settings, handler, other, nanoTime);
    CompletionStage<HttpServer> started = CompletableFuture.completedFuture(server);
    for (URI url : urls) {
      started = started.thenCompose(so -> so.bind(url, tls));
    }
    return started.handle((done, failure) -> failure == null ? done : server.undo(failure));
  }

  /** Returns the bound addresses, in the order of the URLs. */
  public List<InetSocketAddress> addresses() {
    return listeners.stream().map(listener -> (InetSocketAddress) listener.localAddress()).toList();
  }

  /** Returns the bytes currently held by large request heads. */
  public long headBytes() {
    return connections.headBytes();
  }

  /** Returns the number of open connections, of both protocols. */
  public int connections() {
    return connections.count() + other.map(OtherProtocol::connections).orElse(0);
  }

  /**
   * Stops accepting connections, lets requests in progress finish, and aborts those that outlast
   * the grace period. The caller must end open watches first.
   */
  public CompletionStage<Void> stop() {
    sweep.cancel();
    return EventLoops.close(listeners)
        .thenCompose(
            closed ->
                connections
                    .drain()
                    .thenCombine(
                        other.map(OtherProtocol::stop).orElse(DONE), (one, another) -> one))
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

  private CompletionStage<HttpServer> bind(URI url, Optional<ServerTls> tls) {
    InetSocketAddress address = new InetSocketAddress(host(url), url.getPort());
    Consumer<Channel> secure =
        url.getScheme().equals("https") ? tls.orElseThrow()::secure : plain -> {};
    return loops
        .listen(address, BACKLOG, channel -> accept(channel, secure))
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
   * Serves a connection accepted by this server or by another listener. Must be called on the
   * channel's event loop.
   *
   * @param secure adds TLS to the channel's pipeline, if the connection needs it
   */
  public void accept(Channel channel, Consumer<Channel> secure) {
    int open = connections();
    boolean isGone = channel.remoteAddress() == null;
    if (isGone || open >= settings.connectionsMax() + settings.refusedMax()) {
      channel.close();
      return;
    }
    secure.accept(channel);
    if (open < settings.connectionsMax()) {
      other.map(it -> new FirstBytes(it::accept)).ifPresent(it -> channel.pipeline().addLast(it));
    }
    var exchanges =
        new PekkoExchanges(open < settings.connectionsMax() ? handler : refusal, channel);
    new HttpConnection(channel, exchanges, connections).start();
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
   * Responds with 503 to the first request on a connection beyond the limit. The liveness probe is
   * still served, so that an overloaded process is not reported as dead.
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
