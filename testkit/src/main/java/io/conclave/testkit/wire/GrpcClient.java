package io.conclave.testkit.wire;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Protobuf;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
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
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Frame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * A gRPC connection to one member, for any number of concurrent calls. Its methods block, and
 * several threads may use it.
 */
public final class GrpcClient implements AutoCloseable {
  private static final EventLoopGroup LOOP =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("grpc-client", true), NioIoHandler.newFactory());

  /** A flag for compression and the length precede each message. */
  private static final int PREFIX_BYTES = 5;

  private final URI member;
  private final Channel channel;
  private final Duration timeout;

  /** The server ended a call with a status other than OK. */
  public static final class ErrorStatus extends IOException {
    private static final long serialVersionUID = 1L;

    private final int code;

    private ErrorStatus(int code, String message) {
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
    this.member = member;
    this.timeout = timeout;
    ChannelFuture connected =
        new Bootstrap()
            .group(LOOP)
            .channel(NioSocketChannel.class)
            .handler(new Pipeline(member, windowBytes))
            .connect(member.getHost(), member.getPort())
            .awaitUninterruptibly();
    if (!connected.isSuccess()) {
      throw new IOException(connected.cause());
    }
    this.channel = connected.channel();
  }

  /** Makes a call that has one request and one response. */
  public Message call(EtcdApi.Call method, Message request) throws IOException {
    Call call = start(method, List.of(request), true);
    Optional<Message> response = call.next();
    if (response.isEmpty() || call.next().isPresent()) {
      throw new IOException(method.name() + " did not have exactly one response");
    }
    return response.get();
  }

  /**
   * Starts a call and sends its requests.
   *
   * @param last whether the client then closes its side of the stream
   * @throws IOException if no stream could be opened, so nothing was sent
   */
  public Call start(EtcdApi.Call method, List<Message> requests, boolean last) throws IOException {
    ByteBuf data = Unpooled.buffer();
    for (Message message : requests) {
      Bytes encoded = Protobuf.encode(message);
      data.writeByte(0).writeInt(encoded.length()).writeBytes(encoded.unsafeArray());
    }
    Call call = new Call(method);
    var opened =
        new Http2StreamChannelBootstrap(channel).handler(call).open().awaitUninterruptibly();
    if (!opened.isSuccess()) {
      throw new IOException(opened.cause());
    }
    Http2Headers headers =
        new DefaultHttp2Headers()
            .method("POST")
            .scheme(member.getScheme())
            .authority(member.getAuthority())
            .path("/" + method.path())
            .set("content-type", "application/grpc")
            .set("te", "trailers");
    opened.getNow().write(new DefaultHttp2HeadersFrame(headers));
    opened
        .getNow()
        .writeAndFlush(new DefaultHttp2DataFrame(data, last))
        .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    return call;
  }

  @Override
  public void close() {
    channel.close();
  }

  /** One HTTP/2 stream. It keeps the responses until they are taken. */
  public final class Call extends SimpleChannelInboundHandler<Http2Frame> {
    private sealed interface Received {}

    private record Response(Message message) implements Received {}

    private record Failed(IOException cause) implements Received {}

    private record Ended() implements Received {}

    private final EtcdApi.Call method;
    private final BlockingQueue<Received> queue = new LinkedBlockingQueue<>();
    private final ByteBuf received = Unpooled.buffer();

    private Call(EtcdApi.Call method) {
      this.method = method;
    }

    /**
     * Returns the next response, or empty at the end of the call.
     *
     * @throws ErrorStatus once before the end of a call that failed
     * @throws SocketTimeoutException if no response came in time; the call stays open
     */
    public Optional<Message> next() throws IOException {
      try {
        return switch (queue.poll(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
          case null -> throw new SocketTimeoutException("no response to " + method.name());
          case Failed(IOException cause) -> throw cause;
          case Ended() -> Optional.empty();
          case Response(Message message) -> Optional.of(message);
        };
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Http2Frame frame)
        throws MalformedMessage {
      if (frame instanceof Http2DataFrame data) {
        received.writeBytes(data.content());
        decodeMessages();
      } else if (frame instanceof Http2HeadersFrame trailers
          && trailers.headers().contains("grpc-status")) {
        int code = trailers.headers().getInt("grpc-status");
        if (code != 0) {
          String message = trailers.headers().get("grpc-message", "").toString();
          queue.add(new Failed(new ErrorStatus(code, message)));
        }
        queue.add(new Ended());
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      queue.add(new Failed(new IOException(method.name() + " ended without a status")));
    }

    private void decodeMessages() throws MalformedMessage {
      while (received.readableBytes() >= PREFIX_BYTES
          && received.readableBytes() - PREFIX_BYTES
              >= received.getInt(received.readerIndex() + 1)) {
        ByteBuf message = received.readSlice(received.skipBytes(1).readInt());
        queue.add(
            new Response(
                Protobuf.decode(method.response(), Bytes.adopt(ByteBufUtil.getBytes(message)))));
      }
      received.discardReadBytes();
    }
  }

  /** HTTP/2 with prior knowledge, or over TLS with the JVM's default certificates. */
  private static final class Pipeline extends ChannelInitializer<Channel> {
    private final URI member;
    private final int windowBytes;

    private Pipeline(URI member, int windowBytes) {
      this.windowBytes = windowBytes;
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
                  .initialSettings(Http2Settings.defaultSettings().initialWindowSize(windowBytes))
                  .gracefulShutdownTimeoutMillis(0)
                  .build(),
              new Http2MultiplexHandler(new ChannelInboundHandlerAdapter()),
              new ChannelInboundHandlerAdapter() {
                @Override
                public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
                  context.close();
                }
              });
    }
  }
}
