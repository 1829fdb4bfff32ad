package io.conclave.testkit.wire;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.Rpc;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Frame;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2GoAwayFrame;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.URI;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * A gRPC connection to one member, for any number of concurrent calls. Its methods block, and
 * several threads may use it. It can also misbehave in ways that real clients do not.
 */
public final class GrpcClient implements AutoCloseable {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(20);

  /** A flag for compression and the length precede each message. */
  static final int PREFIX_BYTES = 5;

  /** Each client has its own thread, so that a flood from one test does not delay another. */
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("grpc-client", true), NioIoHandler.newFactory());

  private final ChannelGroup streams = new DefaultChannelGroup(loop.next());
  private final Map<String, String> metadata = new ConcurrentHashMap<>();
  private final CountDownLatch firstFrameOrEnd = new CountDownLatch(1);
  private final CountDownLatch goAwayOrEnd = new CountDownLatch(1);
  private final URI member;
  private final Channel channel;
  private final Duration timeout;

  /** The server ended a call with a status other than OK. */
  public static final class ErrorStatus extends IOException {
    private static final long serialVersionUID = 1L;

    private final int code;

    ErrorStatus(int code, String message) {
      super(message);
      this.code = code;
    }

    public int code() {
      return code;
    }
  }

  /**
   * @param timeout how long a call waits for its next response
   * @param windowBytes the flow control window of each call
   * @throws IOException if there is no connection
   */
  public GrpcClient(URI member, Duration timeout, int windowBytes) throws IOException {
    this(member, timeout, Http2Settings.defaultSettings().initialWindowSize(windowBytes));
  }

  /** Connects to a port of this machine. */
  public GrpcClient(int port) throws IOException {
    this(port, Http2Settings.defaultSettings());
  }

  public GrpcClient(int port, Http2Settings settings) throws IOException {
    this(URI.create("http://127.0.0.1:" + port), DEFAULT_TIMEOUT, settings);
  }

  private GrpcClient(URI member, Duration timeout, Http2Settings settings) throws IOException {
    this.member = member;
    this.timeout = timeout;
    ChannelFuture connected =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .handler(new Pipeline(member, settings, new Lifecycle()))
            .connect(member.getHost(), member.getPort())
            .awaitUninterruptibly();
    if (!connected.isSuccess()) {
      loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
      throw new IOException(connected.cause());
    }
    this.channel = connected.channel();
  }

  /** Puts gRPC's prefix before an encoded message. */
  public static Bytes framed(Bytes message) {
    return Bytes.adopt(
            Unpooled.buffer(PREFIX_BYTES).writeByte(0).writeInt(message.length()).array())
        .concat(message);
  }

  /**
   * Sets a header of all later calls, even one such as {@code :path}. An empty value undoes that.
   */
  public void setHeader(String name, String value) {
    if (value.isEmpty()) {
      metadata.remove(name);
    } else {
      metadata.put(name, value);
    }
  }

  /**
   * Makes a call that has one request and one response.
   *
   * @throws ErrorStatus if it fails
   */
  public <Q extends Message, R extends Message> R call(Rpc<Q, R> method, Q request)
      throws IOException {
    GrpcStream<R> call = start(method, List.of(request), true);
    R response = call.next();
    if (call.nextOrEnd().isPresent()) {
      throw new IOException(method.name() + " had more than one response");
    }
    return response;
  }

  /** Like {@link #call}, but returns the status instead of throwing it. */
  public <Q extends Message, R extends Message> GrpcResponse<R> exchange(
      Rpc<Q, R> method, Q request) throws IOException {
    return start(method, List.of(request), true).awaitEnd();
  }

  /** Starts a call whose requests follow later. */
  public <R extends Message> GrpcStream<R> open(Rpc<?, R> method) throws IOException {
    GrpcStream<R> stream = newStream(method, false);
    stream.channel.flush();
    return stream;
  }

  /**
   * Starts a call and sends its requests.
   *
   * @param last whether the client then closes its side of the stream
   * @throws IOException if no stream could be opened, so nothing was sent
   */
  public <R extends Message> GrpcStream<R> start(
      Rpc<?, R> method, List<Message> requests, boolean last) throws IOException {
    Bytes data =
        requests.stream()
            .map(request -> framed(Protobuf.encode(request)))
            .reduce(Bytes::concat)
            .orElse(Bytes.EMPTY);
    GrpcStream<R> stream = newStream(method, false);
    stream.writeData(data, last).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    return stream;
  }

  /** Sends arbitrary bytes as a request, each part in frames of its own. */
  public <R extends Message> CompletableFuture<GrpcResponse<R>> send(
      Rpc<?, R> method, List<Bytes> parts) throws IOException {
    return send(method, parts, true);
  }

  /** Like {@link #send(Rpc, List)}, but reads the response only if {@code reads} is set. */
  public <R extends Message> CompletableFuture<GrpcResponse<R>> send(
      Rpc<?, R> method, List<Bytes> parts, boolean reads) throws IOException {
    GrpcStream<R> stream = newStream(method, parts.isEmpty());
    stream.read(reads);
    stream.channel.flush();
    for (int i = 0; i < parts.size(); i++) {
      stream
          .writeData(parts.get(i), i == parts.size() - 1)
          .awaitUninterruptibly(timeout.toMillis());
    }
    return stream.outcome;
  }

  /** Returns how much the latest call may send before the server has to grant more. */
  public int sendWindowBytes() {
    Http2Connection http2 = channel.pipeline().get(Http2FrameCodec.class).connection();
    Http2RemoteFlowController windows = http2.remote().flowController();
    return loop.submit(() ->
            Math.min(
                windows.windowSize(http2.stream(http2.local().lastStreamCreated())),
                windows.windowSize(http2.connectionStream())))
        .syncUninterruptibly()
        .getNow();
  }

  /** Waits for the server's first frame, and returns whether the connection then takes calls. */
  public boolean awaitFirstFrame() throws InterruptedException {
    return firstFrameOrEnd.await(timeout.toNanos(), TimeUnit.NANOSECONDS)
        && goAwayOrEnd.getCount() > 0;
  }

  /** Waits without a limit until the server sends GOAWAY, or the connection closes. */
  public void awaitGoAway() throws InterruptedException {
    goAwayOrEnd.await();
  }

  /** Completes when either side has closed the connection. */
  public ChannelFuture closed() {
    return channel.closeFuture();
  }

  @Override
  public void close() {
    channel.close();
    streams.close(); // Netty keeps the unread frames of a stream after its connection has closed.
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  /** Opens a stream and writes its headers, without flushing them. */
  private <R extends Message> GrpcStream<R> newStream(Rpc<?, R> method, boolean last)
      throws IOException {
    GrpcStream<R> stream = new GrpcStream<>(channel, method, timeout);
    streams.add(stream.channel);
    Http2Headers headers =
        new DefaultHttp2Headers()
            .method("POST")
            .scheme(member.getScheme())
            .authority(member.getAuthority())
            .path("/" + method.path())
            .set("content-type", "application/grpc")
            .set("te", "trailers");
    metadata.forEach((name, value) -> {
      headers.remove(name);
      headers.add(name, value);
    });
    stream.writeHeaders(headers, last);
    return stream;
  }

  /** Receives the frames and errors that concern the whole connection. */
  private final class Lifecycle extends SimpleChannelInboundHandler<Http2Frame> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, Http2Frame frame) {
      if (frame instanceof Http2GoAwayFrame) {
        goAwayOrEnd.countDown();
      }
      firstFrameOrEnd.countDown();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      goAwayOrEnd.countDown();
      firstFrameOrEnd.countDown();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
      context.close();
    }
  }

  /** HTTP/2 with prior knowledge, or over TLS with the JVM's default certificates. */
  private static final class Pipeline extends ChannelInitializer<Channel> {
    private final URI member;
    private final Http2Settings settings;
    private final Lifecycle lifecycle;

    private Pipeline(URI member, Http2Settings settings, Lifecycle lifecycle) {
      this.lifecycle = lifecycle;
      this.settings = settings;
      this.member = member;
    }

    @Override
    protected void initChannel(Channel channel) throws NoSuchAlgorithmException {
      if (member.getScheme().equals("https")) {
        SSLEngine engine =
            SSLContext.getDefault().createSSLEngine(member.getHost(), member.getPort());
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        engine.setSSLParameters(parameters);
        channel.pipeline().addLast(new SslHandler(engine));
      }
      channel
          .pipeline()
          .addLast(
              Http2FrameCodecBuilder.forClient()
                  .initialSettings(settings)
                  .gracefulShutdownTimeoutMillis(0)
                  .build(),
              new Http2MultiplexHandler(new ChannelInboundHandlerAdapter()),
              lifecycle);
    }
  }
}
