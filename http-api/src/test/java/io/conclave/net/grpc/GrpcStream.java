package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.json.JsonBytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A bidirectional streaming call of a {@link GrpcClient}. */
public final class GrpcStream extends ChannelInboundHandlerAdapter {
  private static final int PREFIX_BYTES = 5;

  private final MessageType type;
  private final ByteBuf data = Unpooled.buffer();
  private final BlockingQueue<Message> messages = new LinkedBlockingQueue<>();
  private final CompletableFuture<String> status = new CompletableFuture<>();
  private final CompletableFuture<String> first = new CompletableFuture<>();
  private Http2StreamChannel channel;

  /**
   * @param type of the responses
   */
  GrpcStream(MessageType type) {
    this.type = type;
  }

  void on(Http2StreamChannel opened) {
    channel = opened;
  }

  public void send(Message message) {
    sendPart(GrpcClient.framed(Protobuf.encode(message)));
  }

  /** Sends a part of a message. */
  void sendPart(Bytes part) {
    channel.writeAndFlush(
        new DefaultHttp2DataFrame(Unpooled.wrappedBuffer(part.unsafeArray()), false));
  }

  /** Closes the sending side. */
  public void end() {
    channel.writeAndFlush(new DefaultHttp2DataFrame(Unpooled.EMPTY_BUFFER, true));
  }

  /** Resets the stream. */
  public void close() {
    channel.close();
  }

  /** Sets whether the client reads incoming messages. */
  public void read(boolean reads) {
    channel.config().setAutoRead(reads);
  }

  public Message next() throws InterruptedException {
    Message next = messages.poll(20, TimeUnit.SECONDS);
    if (next == null) {
      throw new IllegalStateException("no message came; " + status);
    }
    return next;
  }

  /** Returns the first message in JSON, or the status if the call ends without one. */
  public String firstInWords() throws Exception {
    return first.get(20, TimeUnit.SECONDS);
  }

  public boolean hasNext() {
    return !messages.isEmpty();
  }

  /** Returns the status code and message, once the server has ended the call. */
  public String status() throws Exception {
    return status.get(20, TimeUnit.SECONDS);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object frame) throws MalformedMessage {
    if (frame instanceof Http2DataFrame part) {
      data.writeBytes(part.content());
      while (data.readableBytes() >= PREFIX_BYTES
          && data.readableBytes() >= PREFIX_BYTES + data.getInt(data.readerIndex() + 1)) {
        int length = data.skipBytes(1).readInt();
        byte[] message = ByteBufUtil.getBytes(data.readSlice(length));
        Message decoded = Protobuf.decode(type, Bytes.adopt(message));
        messages.add(decoded);
        if (!first.isDone()) {
          JsonBytes json = new JsonBytes(256);
          MessageJsonWriter.write(json, decoded);
          first.complete(json.drain().utf8());
        }
      }
      data.discardSomeReadBytes();
    } else if (frame instanceof Http2HeadersFrame headers && headers.isEndStream()) {
      CharSequence text = headers.headers().get("grpc-message");
      status.complete(headers.headers().get("grpc-status") + (text == null ? "" : " " + text));
      first.complete(status.join());
    }
    ReferenceCountUtil.release(frame);
  }
}
