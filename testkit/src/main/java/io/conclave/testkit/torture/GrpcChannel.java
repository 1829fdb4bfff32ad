package io.conclave.testkit.torture;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageJson;
import io.conclave.net.grpc.MessageJsonWriter;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.http.JsonBytes;
import io.conclave.testkit.wire.WireRequest;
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
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * A gRPC connection to one member. It takes requests and returns responses in the form of the JSON
 * gateway, so that the same clients and checks work with both protocols.
 */
final class GrpcChannel implements AutoCloseable {
  private static final EventLoopGroup LOOP =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("grpc-client", true), NioIoHandler.newFactory());

  /** A flag for compression and the length precede each message. */
  private static final int PREFIX_BYTES = 5;

  private final URI member;
  private final Channel channel;
  private final Duration timeout;

  /**
   * @param timeout how long a call waits for its next response
   * @throws NotSent if there is no connection
   */
  GrpcChannel(URI member, Duration timeout) throws NotSent {
    this.member = member;
    this.timeout = timeout;
    ChannelFuture connected =
        new Bootstrap()
            .group(LOOP)
            .channel(NioSocketChannel.class)
            .handler(new Pipeline(member))
            .connect(member.getHost(), member.getPort())
            .awaitUninterruptibly();
    if (!connected.isSuccess()) {
      throw new NotSent(new IOException(connected.cause()));
    }
    this.channel = connected.channel();
  }

  /** Makes a call that has one response. */
  JsonResponse exchange(WireRequest request) throws IOException {
    Call call = start(request, true);
    JsonNode result = MissingNode.getInstance();
    for (var line = call.next(); line.isPresent(); line = call.next()) {
      if (line.get().has("error")) {
        return new JsonResponse(500, 0, line.get().path("error"));
      }
      result = line.get().path("result");
    }
    return new JsonResponse(200, 0, result);
  }

  /**
   * Sends all messages in the body of {@code request}.
   *
   * @param last whether the client then closes its side of the stream
   */
  Call start(WireRequest request, boolean last) throws IOException {
    EtcdApi.Call method =
        EtcdApi.ofGateway(request.target().substring("/v3/".length())).orElseThrow();
    ByteBuf data = Unpooled.buffer();
    try {
      for (Message message : MessageJson.readAll(method.request(), request.body().orElseThrow())) {
        Bytes encoded = Protobuf.encode(message);
        data.writeByte(0).writeInt(encoded.length()).writeBytes(encoded.unsafeArray());
      }
    } catch (MalformedMessage e) {
      throw new IllegalArgumentException("the client made a malformed request", e);
    }
    Call call = new Call(method);
    var opened =
        new Http2StreamChannelBootstrap(channel).handler(call).open().awaitUninterruptibly();
    if (!opened.isSuccess()) {
      throw new NotSent(new IOException(opened.cause()));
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

  /** One HTTP/2 stream. Its responses appear as the lines of a streamed call of the gateway. */
  final class Call extends SimpleChannelInboundHandler<Http2Frame> implements JsonStream {
    private static final JsonNode ENDED = JsonNodeFactory.instance.textNode("ended");
    private static final JsonNode BROKEN = JsonNodeFactory.instance.textNode("broken");

    private final EtcdApi.Call method;
    private final BlockingQueue<JsonNode> lines = new LinkedBlockingQueue<>();
    private final ByteBuf received = Unpooled.buffer();

    private Call(EtcdApi.Call method) {
      this.method = method;
    }

    @Override
    public Optional<JsonNode> next() throws IOException {
      try {
        JsonNode line = lines.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
        if (line == null) {
          throw new SocketTimeoutException("no response to " + method.name());
        }
        if (line == BROKEN) {
          throw new IOException(method.name() + " ended without a status");
        }
        return line == ENDED ? Optional.empty() : Optional.of(line);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }

    /** Closes the whole connection. */
    @Override
    public void close() {
      GrpcChannel.this.close();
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
          ObjectNode line = JsonNodeFactory.instance.objectNode();
          String message = trailers.headers().get("grpc-message", "").toString();
          line.putObject("error").put("code", code).put("message", message);
          lines.add(line);
        }
        lines.add(ENDED);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      lines.add(BROKEN);
    }

    private void decodeMessages() throws MalformedMessage {
      while (received.readableBytes() >= PREFIX_BYTES
          && received.readableBytes() - PREFIX_BYTES
              >= received.getInt(received.readerIndex() + 1)) {
        ByteBuf message = received.readSlice(received.skipBytes(1).readInt());
        JsonBytes json = new JsonBytes(256).raw("{\"result\":");
        MessageJsonWriter.write(
            json, Protobuf.decode(method.response(), Bytes.adopt(ByteBufUtil.getBytes(message))));
        lines.add(JsonResponse.parse(json.raw('}').toByteString().utf8String()));
      }
      received.discardReadBytes();
    }
  }

  /** HTTP/2 with prior knowledge, or over TLS with the JVM's default certificates. */
  private static final class Pipeline extends ChannelInitializer<Channel> {
    private final URI member;

    private Pipeline(URI member) {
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
              Http2FrameCodecBuilder.forClient().gracefulShutdownTimeoutMillis(0).build(),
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
