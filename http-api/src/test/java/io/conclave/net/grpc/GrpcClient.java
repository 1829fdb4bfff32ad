package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2ResetFrame;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A gRPC connection that can also misbehave in ways that real clients don't. */
public final class GrpcClient implements AutoCloseable {
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Channel connection;
  private final ChannelGroup streams = new DefaultChannelGroup(loop.next());
  private volatile String token = "";
  private volatile boolean needsLeader;
  private final Map<String, String> metadata = new ConcurrentHashMap<>();

  public GrpcClient(int port) throws InterruptedException {
    this(port, Http2Settings.defaultSettings());
  }

  GrpcClient(int port, Http2Settings settings) throws InterruptedException {
    connection =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel
                        .pipeline()
                        .addLast(
                            Http2FrameCodecBuilder.forClient().initialSettings(settings).build(),
                            new Http2MultiplexHandler(new ChannelInboundHandlerAdapter()));
                  }
                })
            .connect("127.0.0.1", port)
            .sync()
            .channel();
  }

  /**
   * The response to a call.
   *
   * @param http status of the response
   * @param status of the call; "" if there was none
   */
  public record ReceivedResponse(String http, String status, String text, Bytes message) {
    public Message as(String type) throws MalformedMessage {
      return Protobuf.decode(EtcdApi.type(type), message);
    }
  }

  /** Every call from now on brings this token. */
  public void showToken(String token) {
    this.token = token;
  }

  /** Every call from now on has this header. */
  public void addHeader(String name, String value) {
    metadata.put(name, value);
  }

  /** Every call from now on wants a member that knows a leader. */
  void needsLeader() {
    needsLeader = true;
  }

  public static Bytes framed(Bytes message) {
    return Bytes.adopt(Unpooled.buffer(5).writeByte(0).writeInt(message.length()).array())
        .concat(message);
  }

  public ReceivedResponse call(String path, Message request) throws Exception {
    return send(path, List.of(framed(Protobuf.encode(request)))).get(20, TimeUnit.SECONDS);
  }

  public CompletableFuture<ReceivedResponse> send(String path, List<Bytes> parts) throws Exception {
    return send(path, "application/grpc", parts, true);
  }

  /**
   * @param reads whether the client reads the response
   */
  public CompletableFuture<ReceivedResponse> send(
      String path, String type, List<Bytes> parts, boolean reads) throws Exception {
    CompletableFuture<ReceivedResponse> answer = new CompletableFuture<>();
    Http2StreamChannel stream = open(new Collector(answer), path, type, parts.isEmpty());
    stream.config().setAutoRead(reads);
    for (int i = 0; i < parts.size(); i++) {
      ByteBuf part = Unpooled.wrappedBuffer(parts.get(i).unsafeArray());
      stream.writeAndFlush(new DefaultHttp2DataFrame(part, i == parts.size() - 1)).await();
    }
    return answer;
  }

  /**
   * @param call one that streams
   */
  public GrpcStream open(EtcdApi.Call call) throws Exception {
    GrpcStream stream = new GrpcStream(call.response());
    stream.on(open(stream, "/" + call.path(), "application/grpc", false));
    return stream;
  }

  private Http2StreamChannel open(ChannelHandler reader, String path, String type, boolean ends)
      throws Exception {
    Http2StreamChannel stream =
        new Http2StreamChannelBootstrap(connection).handler(reader).open().get();
    streams.add(stream);
    Http2Headers headers =
        new DefaultHttp2Headers()
            .method("POST")
            .scheme("http")
            .authority("test")
            .path(path)
            .set("content-type", type)
            .set("te", "trailers");
    if (!token.isEmpty()) {
      headers.set("token", token);
    }
    metadata.forEach(headers::set);
    if (needsLeader) {
      headers.set("hasleader", "true");
    }
    stream.writeAndFlush(new DefaultHttp2HeadersFrame(headers, ends));
    return stream;
  }

  /** Returns how much a new call may send before the server has to grant more. */
  int sendWindowBytes() throws Exception {
    Http2Connection http2 = connection.pipeline().get(Http2FrameCodec.class).connection();
    Http2RemoteFlowController windows = http2.remote().flowController();
    return connection
        .eventLoop()
        .submit(
            () ->
                Math.min(windows.initialWindowSize(), windows.windowSize(http2.connectionStream())))
        .get();
  }

  /** Done when the server has closed the connection, too. */
  ChannelFuture closed() {
    return connection.closeFuture();
  }

  @Override
  public void close() {
    connection.close();
    streams.close(); // Netty keeps the unread frames of a stream after its connection has closed
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  private static final class Collector extends ChannelInboundHandlerAdapter {
    private final CompletableFuture<ReceivedResponse> answer;
    private final List<String> fields = new ArrayList<>(List.of("", "", ""));
    private final ByteBuf data = Unpooled.buffer();

    private Collector(CompletableFuture<ReceivedResponse> answer) {
      this.answer = answer;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object frame) {
      boolean end = false;
      switch (frame) {
        case Http2HeadersFrame headers -> {
          List<String> names = List.of(":status", "grpc-status", "grpc-message");
          for (int i = 0; i < names.size(); i++) {
            CharSequence value = headers.headers().get(names.get(i));
            if (value != null) {
              fields.set(i, value.toString());
            }
          }
          end = headers.isEndStream();
        }
        case Http2DataFrame part -> {
          data.writeBytes(part.content());
          end = part.isEndStream();
        }
        case Http2ResetFrame reset ->
            answer.completeExceptionally(new IllegalStateException("reset " + reset.errorCode()));
        default -> {}
      }
      ReferenceCountUtil.release(frame);
      if (end) {
        byte[] all = ByteBufUtil.getBytes(data);
        Bytes message = Bytes.adopt(Arrays.copyOfRange(all, Math.min(5, all.length), all.length));
        answer.complete(new ReceivedResponse(fields.get(0), fields.get(1), fields.get(2), message));
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      answer.completeExceptionally(new IllegalStateException("closed"));
    }
  }
}
