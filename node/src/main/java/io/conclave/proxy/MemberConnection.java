package io.conclave.proxy;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.conclave.net.tls.LiveTls;
import io.conclave.proxy.Endpoints.Endpoint;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequestEncoder;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.ReadTimeoutException;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.handler.timeout.WriteTimeoutHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP/1.1 connection from the proxy to a member. It carries one request at a time, and is
 * reused by the clients of one event loop.
 */
final class MemberConnection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(MemberConnection.class);

  private final Pool pool;
  private final Endpoint endpoint;
  private Channel channel;
  private Forwarding user;
  private final ResponseDecoder decoder =
      new ResponseDecoder(() -> user != null && user.isHeadRequest());
  private boolean reused;
  private boolean ends;
  private boolean timedOut;
  private long idleSinceNanos;

  private MemberConnection(Pool pool, Endpoint endpoint) {
    this.pool = pool;
    this.endpoint = endpoint;
  }

  Endpoint endpoint() {
    return endpoint;
  }

  Channel channel() {
    return channel;
  }

  /**
   * Whether the connection has been in the pool, so that the member may have closed it meanwhile.
   */
  boolean isReused() {
    return reused;
  }

  /** Whether the connection was closed by the read timeout. */
  boolean isTimedOut() {
    return timedOut;
  }

  /** Restarts the read timeout, which kept running while the connection was idle. */
  private void restartReadTimeout() {
    ReadTimeoutHandler timeout = channel.pipeline().get(ReadTimeoutHandler.class);
    if (timeout != null) {
      timeout.resetReadTimeout();
    }
  }

  /** Returns the connection to the pool, or closes it if it can't be reused. */
  void release() {
    user = null;
    reused = true;
    idleSinceNanos = System.nanoTime();
    channel.config().setAutoRead(true);
    Deque<MemberConnection> idle = pool.idle(endpoint);
    if (!ends && channel.isActive() && idle.size() < Pool.IDLE_MAX) {
      idle.push(this);
    } else {
      channel.close();
    }
  }

  /** Closes the connection without notifying its user. */
  void drop() {
    user = null;
    channel.close();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (user == null) {
      ReferenceCountUtil.release(message);
      channel.close();
    } else {
      ends |= message instanceof HttpResponse head && !HttpUtil.isKeepAlive(head);
      user.onResponsePart((HttpObject) message, decoder.bytesToFollow());
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (user != null) {
      user.flush();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (user != null && channel.isWritable()) {
      user.onMemberWritable();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    Forwarding left = user;
    user = null;
    pool.idle(endpoint).remove(this);
    if (left != null) {
      left.onBroken(this);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    timedOut |= cause instanceof ReadTimeoutException;
    LOG.atDebug().addKeyValue("endpoint", endpoint.url()).setCause(cause).log("connection broken");
    context.close();
  }

  /** The pool of member connections of one event loop, used only on its thread. */
  static final class Pool {
    /** Maximum number of idle connections to each endpoint. */
    private static final int IDLE_MAX = 128;

    /**
     * Maximum idle time before reuse. Members close idle connections after five minutes, and a
     * request must not race with that.
     */
    private static final long IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    private final Proxy.Settings settings;
    private final Bootstrap connecting;
    private final LiveTls<SSLContext> tls;
    private final Map<Endpoint, Deque<MemberConnection>> idle = new HashMap<>();

    /**
     * @param connecting a bootstrap with the event loop and its channel type
     * @param tls the TLS context for members with {@code https} URLs
     */
    Pool(Proxy.Settings settings, Bootstrap connecting, LiveTls<SSLContext> tls) {
      this.settings = settings;
      this.connecting = connecting;
      this.tls = tls;
    }

    /**
     * Reuses or opens a connection, then calls {@link Forwarding#onMember} or {@link
     * Forwarding#onNoMember}.
     */
    void connect(Endpoint endpoint, Forwarding client) {
      for (var kept = idle(endpoint).poll(); kept != null; kept = idle(endpoint).poll()) {
        if (System.nanoTime() - kept.idleSinceNanos < IDLE_NANOS_MAX) {
          kept.user = client;
          kept.restartReadTimeout();
          client.onMember(kept);
          return;
        }
        kept.drop();
      }
      MemberConnection connection = new MemberConnection(this, endpoint);
      open(
          endpoint,
          List.of("http/1.1"),
          channel -> addHttpHandlers(channel, connection),
          (channel, done) -> reached(done, connection, client));
    }

    /**
     * Opens a connection.
     *
     * @param protocols those that TLS offers
     * @param addHandlers adds the handlers that follow TLS
     * @param then receives the channel and the result of connecting; the channel is usable only
     *     after a success
     * @return the channel that is being connected
     */
    Channel open(
        Endpoint endpoint,
        List<String> protocols,
        Consumer<Channel> addHandlers,
        BiConsumer<Channel, Future<?>> then) {
      ChannelInitializer<Channel> pipeline =
          new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
              if (endpoint.url().isHttps()) {
                secure(channel, endpoint, protocols);
              }
              addHandlers.accept(channel);
            }
          };
      ChannelFuture connected = connecting.clone().handler(pipeline).connect(endpoint.address());
      Channel channel = connected.channel();
      connected.addListener(done -> {
        SslHandler own = channel.pipeline().get(SslHandler.class);
        if (done.isSuccess() && own != null) {
          own.handshakeFuture().addListener(secured -> then.accept(channel, secured));
        } else {
          then.accept(channel, done);
        }
      });
      return channel;
    }

    /** Returns the timeout for connecting, or zero if there is none. */
    Duration dialTimeout() {
      return settings.dialTimeout();
    }

    /** Sets up the timeouts and the HTTP codec between the socket and {@code connection}. */
    private void addHttpHandlers(Channel channel, MemberConnection connection) {
      connection.channel = channel;
      ChannelPipeline pipeline = channel.pipeline();
      if (!settings.writeTimeout().isZero()) {
        pipeline.addLast(new WriteTimeoutHandler(settings.writeTimeout().toMillis(), MILLISECONDS));
      }
      if (!settings.readTimeout().isZero()) {
        pipeline.addLast(new ReadTimeoutHandler(settings.readTimeout().toMillis(), MILLISECONDS));
      }
      pipeline.addLast(new HttpRequestEncoder(), connection.decoder, connection);
    }

    private static void reached(Future<?> done, MemberConnection connection, Forwarding client) {
      if (done.isSuccess()) {
        connection.user = client;
        client.onMember(connection);
      } else {
        client.onNoMember(connection.endpoint, done.cause());
      }
    }

    private void secure(Channel channel, Endpoint endpoint, List<String> protocols) {
      SSLEngine engine =
          tls.context().createSSLEngine(endpoint.url().host(), endpoint.address().getPort());
      engine.setUseClientMode(true);
      SSLParameters parameters = engine.getSSLParameters();
      settings.peerTls().policy().configureClient(parameters);
      parameters.setApplicationProtocols(protocols.toArray(String[]::new));
      engine.setSSLParameters(parameters);
      channel.pipeline().addLast(new SslHandler(engine));
      tls.revocations().watch(channel);
    }

    private Deque<MemberConnection> idle(Endpoint endpoint) {
      return idle.computeIfAbsent(endpoint, first -> new ArrayDeque<>());
    }
  }
}
