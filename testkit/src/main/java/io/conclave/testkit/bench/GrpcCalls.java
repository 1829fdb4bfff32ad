package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A minimal gRPC client protocol that calls one method, one call at a time, on its own connection.
 * Messages are encoded in advance; only their frames are built per call. Control frames that the
 * server expects (PING, SETTINGS, WINDOW_UPDATE) go out with the next request; for a watch, the
 * caller must {@linkplain #replies send} them.
 *
 * <p>Lease renewals are messages of one call that stays open, as in real clients. Each response
 * must be a frame of its own. A watch stays open too, so its response is never complete.
 */
final class GrpcCalls implements Exchange {
  /** The longest frame that every server accepts. A message must fit into one. */
  static final int FRAME_BYTES_MAX = 16_384;

  private static final int FRAME_HEAD_BYTES = 9;

  /** Size of a message's prefix: the compression flag and the length. */
  private static final int PREFIX_BYTES = 5;

  private static final int REPLIES_BYTES_MAX = 1024;

  /** Half of the flow control window. Receiving more triggers a WINDOW_UPDATE. */
  private static final int WINDOW_BYTES_HALF = 32_767;

  private static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(false);
  private final boolean watches;
  private final boolean staysOpen;
  private final byte[] firstHeaders;

  /** The same headers as HPACK indexes into the table that the first call has filled. */
  private final byte[] laterHeaders;

  private final ByteBuffer replies = ByteBuffer.allocate(REPLIES_BYTES_MAX);
  private ByteBuffer out = ByteBuffer.allocate(0);
  private ByteBuffer frame = ByteBuffer.allocate(512).limit(FRAME_HEAD_BYTES);
  private int stream = -1;
  private int unannouncedBytes;

  /** Number of messages received. The first one of a watch confirms its creation. */
  private long messages;

  /** Number of prefix bytes of the current message that were read so far. */
  private int prefixBytes;

  private int messageBytesLeft;
  private int httpStatus;
  private boolean succeeded;
  private boolean open;
  private boolean ended;
  private boolean closes;

  /** Receives the messages; empty if they are only counted. */
  private final Optional<Consumer<Bytes>> receiver;

  private final ByteArrayOutputStream message = new ByteArrayOutputStream();

  GrpcCalls(Target target) {
    this(target, Optional.empty());
  }

  GrpcCalls(Target target, Optional<Consumer<Bytes>> receiver) {
    this.receiver = receiver;
    watches = target.grpcPath().equals(V3Messages.WATCH);
    staysOpen = watches || target.grpcPath().equals(Workload.V3_KEEP_ALIVE.grpcPath());
    Http2Headers headers =
        new DefaultHttp2Headers()
            .method("POST")
            .scheme(target.tls() ? "https" : "http")
            .path(target.grpcPath())
            .authority(target.authority())
            .set("content-type", "application/grpc")
            .set("user-agent", "conclave-bench")
            .set("te", "trailers");
    DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    firstHeaders = encode(encoder, headers);
    laterHeaders = encode(encoder, headers);
  }

  private static byte[] encode(DefaultHttp2HeadersEncoder encoder, Http2Headers headers) {
    ByteBuf block = Unpooled.buffer();
    try {
      encoder.encodeHeaders(1, headers, block);
    } catch (Http2Exception e) {
      throw new IllegalArgumentException("these headers can't be sent: " + headers, e);
    }
    return ByteBufUtil.getBytes(block);
  }

  @Override
  public ByteBuffer beginRequest(ByteBuffer request) {
    ended = false;
    messages = 0;
    boolean begins = !open;
    if (begins) {
      stream += 2;
      httpStatus = 0;
      succeeded = false;
      open = staysOpen;
    }
    boolean first = begins && stream == 1;
    byte[] headers = first ? firstHeaders : laterHeaders;
    int most = PREFACE.length + 3 * FRAME_HEAD_BYTES + REPLIES_BYTES_MAX + firstHeaders.length;
    if (out.capacity() < most + request.remaining()) {
      out = ByteBuffer.allocate(most + request.remaining());
    }
    out.clear();
    if (first) {
      out.put(PREFACE);
      putHead(out, 0, Http2FrameTypes.SETTINGS, 0, 0);
    }
    out.put(replies.flip());
    replies.clear();
    if (begins) {
      putHead(out, headers.length, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream);
      out.put(headers);
    }
    int flags = open ? 0 : Http2Flags.END_STREAM;
    putHead(out, request.remaining(), Http2FrameTypes.DATA, flags, stream);
    return out.put(request).flip();
  }

  private static void putHead(ByteBuffer to, int length, int type, int flags, int stream) {
    to.putInt(length << 8 | type).put((byte) flags).putInt(stream);
  }

  /** Consumes all bytes, because control frames may follow the response. */
  @Override
  public boolean feed(ByteBuffer in) throws IOException {
    while (in.hasRemaining()) {
      int taken = Math.min(frame.remaining(), in.remaining());
      frame.put(frame.position(), in, in.position(), taken).position(frame.position() + taken);
      in.position(in.position() + taken);
      if (frame.position() == FRAME_HEAD_BYTES) {
        expectPayload(frame.getInt(0) >>> 8);
      }
      if (!frame.hasRemaining()) {
        onFrame(frame.position() - FRAME_HEAD_BYTES);
        frame.clear().limit(FRAME_HEAD_BYTES);
      }
    }
    return ended;
  }

  private void expectPayload(int length) throws MalformedResponse {
    if (length > FRAME_BYTES_MAX) {
      throw new MalformedResponse("not HTTP/2, or a frame longer than " + FRAME_BYTES_MAX);
    }
    int bytes = FRAME_HEAD_BYTES + length;
    if (frame.capacity() < bytes) {
      frame = ByteBuffer.allocate(FRAME_HEAD_BYTES + FRAME_BYTES_MAX).put(frame.flip());
    }
    frame.limit(bytes);
  }

  private void onFrame(int length) throws IOException {
    int flags = frame.get(4);
    boolean acknowledges = (flags & Http2Flags.ACK) != 0;
    switch (frame.get(3)) {
      case Http2FrameTypes.HEADERS -> {
        onHeaders(flags, length);
        ended = (flags & Http2Flags.END_STREAM) != 0;
        open &= !ended;
      }
      case Http2FrameTypes.DATA -> {
        ended = open && !watches || (flags & Http2Flags.END_STREAM) != 0;
        unannouncedBytes += length;
        countMessages(length);
        if (unannouncedBytes > WINDOW_BYTES_HALF) {
          reply(4, Http2FrameTypes.WINDOW_UPDATE, 0, 0).putInt(unannouncedBytes);
          if (open) {
            reply(4, Http2FrameTypes.WINDOW_UPDATE, 0, stream).putInt(unannouncedBytes);
          }
          unannouncedBytes = 0;
        }
      }
      case Http2FrameTypes.SETTINGS -> {
        if (!acknowledges) {
          reply(0, Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0);
        }
      }
      case Http2FrameTypes.PING -> {
        if (!acknowledges) {
          reply(length, Http2FrameTypes.PING, Http2Flags.ACK, 0)
              .put(frame.array(), FRAME_HEAD_BYTES, length);
        }
      }
      case Http2FrameTypes.RST_STREAM -> {
        if (!ended && frame.getInt(5) == stream) {
          throw new IOException("the server reset the stream");
        }
      }
      case Http2FrameTypes.GO_AWAY -> closes = true;
      default -> {} // irrelevant to the call
    }
  }

  private void onHeaders(int flags, int length) throws MalformedResponse {
    int others = Http2Flags.PADDED | Http2Flags.PRIORITY;
    if ((flags & others) != 0 || (flags & Http2Flags.END_HEADERS) == 0) {
      throw new MalformedResponse("headers with padding, priority or in parts");
    }
    try {
      ByteBuf block = Unpooled.wrappedBuffer(frame.array(), FRAME_HEAD_BYTES, length);
      Http2Headers headers = decoder.decodeHeaders(stream, block);
      if (headers.status() != null) {
        httpStatus = Integer.parseInt(headers.status().toString());
      }
      CharSequence status = headers.get("grpc-status");
      succeeded |= status != null && "0".contentEquals(status);
    } catch (Http2Exception | NumberFormatException e) {
      throw new MalformedResponse("headers that can't be read: " + e.getMessage());
    }
  }

  private void countMessages(int length) {
    for (int at = FRAME_HEAD_BYTES; at < FRAME_HEAD_BYTES + length; ) {
      if (prefixBytes < PREFIX_BYTES) {
        messageBytesLeft = messageBytesLeft << 8 | frame.get(at++) & 0xFF; // the flag is 0
        prefixBytes++;
      } else {
        int taken = Math.min(messageBytesLeft, FRAME_HEAD_BYTES + length - at);
        if (receiver.isPresent()) {
          message.write(frame.array(), at, taken);
        }
        messageBytesLeft -= taken;
        at += taken;
      }
      if (prefixBytes == PREFIX_BYTES && messageBytesLeft == 0) {
        if (receiver.isPresent()) {
          receiver.get().accept(Bytes.adopt(message.toByteArray()));
          message.reset();
        }
        messages++;
        prefixBytes = 0;
      }
    }
  }

  @Override
  public long events() {
    return messages - 1;
  }

  /** Lets the server send that many more bytes of the open call before it waits for this client. */
  void widenWindow(int bytes) throws MalformedResponse {
    reply(4, Http2FrameTypes.WINDOW_UPDATE, 0, 0).putInt(bytes);
    reply(4, Http2FrameTypes.WINDOW_UPDATE, 0, stream).putInt(bytes);
  }

  boolean hasReplies() {
    return replies.position() > 0;
  }

  /** Returns and clears the control frames that must be sent to the server. */
  ByteBuffer replies() {
    ByteBuffer all = ByteBuffer.allocate(replies.position()).put(replies.flip()).flip();
    replies.clear();
    return all;
  }

  private ByteBuffer reply(int length, int type, int flags, int on) throws MalformedResponse {
    if (replies.remaining() < FRAME_HEAD_BYTES + length) {
      throw new MalformedResponse("more frames to reply to than one response needs");
    }
    putHead(replies, length, type, flags, on);
    return replies;
  }

  @Override
  public Optional<Failure> failure() {
    if (httpStatus >= 300) {
      return Optional.of(Failure.ofStatus(httpStatus));
    }
    return open || succeeded ? Optional.empty() : Optional.of(Failure.GRPC_STATUS);
  }

  @Override
  public boolean closes() {
    return closes;
  }

  @Override
  public boolean endsWithConnection() {
    return false;
  }
}
