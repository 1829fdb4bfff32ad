package io.conclave.api.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** A blocking HTTP/2 client that opens its flow control windows only when a test tells it to. */
final class Http2Client implements AutoCloseable {
  private static final int FRAME_BYTES_MAX = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

  private final Socket socket;
  private final DataInputStream in;
  private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
  private final Map<Integer, Stream> streams = new HashMap<>();
  private int nextId = 1;

  boolean wentAway;
  int pings;
  long streamsMax;

  /** A request and what has been received for it. */
  final class Stream {
    private final int id;
    final ByteArrayOutputStream body = new ByteArrayOutputStream();
    Http2Headers headers = new DefaultHttp2Headers();
    boolean ended;
    long resetCode = -1;

    private Stream(int id) {
      this.id = id;
    }

    Stream send(String text, boolean end) throws IOException {
      ByteBuf data = Unpooled.copiedBuffer(text, UTF_8);
      while (data.readableBytes() > FRAME_BYTES_MAX) {
        write(Http2FrameTypes.DATA, 0, id, data.readSlice(FRAME_BYTES_MAX));
      }
      write(Http2FrameTypes.DATA, end ? Http2Flags.END_STREAM : 0, id, data);
      return this;
    }

    /** Waits for the first headers, and returns the latest status, or "reset". */
    String status() throws Exception {
      readUntil(() -> headers.status() != null || resetCode >= 0);
      return headers.status() == null ? "reset" : headers.status().toString();
    }

    /** Waits for the end or the reset of the stream, and returns its body. */
    String text() throws Exception {
      readUntil(() -> ended || resetCode >= 0);
      return body.toString(UTF_8);
    }

    void allow(int bytes) throws IOException {
      write(Http2FrameTypes.WINDOW_UPDATE, 0, 0, Unpooled.copyInt(bytes));
      write(Http2FrameTypes.WINDOW_UPDATE, 0, id, Unpooled.copyInt(bytes));
    }

    void cancel() throws IOException {
      write(Http2FrameTypes.RST_STREAM, 0, id, Unpooled.copyInt(8));
    }
  }

  Http2Client(int port) throws Exception {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(30_000);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
    socket.getOutputStream().write(ByteBufUtil.getBytes(Http2CodecUtil.connectionPrefaceBuf()));
    write(Http2FrameTypes.SETTINGS, 0, 0, Unpooled.EMPTY_BUFFER);
    readUntil(() -> streamsMax > 0);
  }

  Stream get(String path, String... fields) throws Exception {
    return open("GET", path, true, fields);
  }

  /** Begins a PUT with a form, whose body the caller sends. */
  Stream put(String path) throws Exception {
    return open("PUT", path, false, "content-type", "application/x-www-form-urlencoded");
  }

  /**
   * @param fields the names and values of further headers, in turn
   */
  Stream open(String method, String path, boolean end, String... fields) throws Exception {
    Http2Headers headers =
        new DefaultHttp2Headers(false).method(method).scheme("http").authority("a").path(path);
    for (int i = 0; i < fields.length; i += 2) {
      headers.add(fields[i], fields[i + 1]);
    }
    Stream stream = new Stream(nextId);
    nextId += 2;
    streams.put(stream.id, stream);
    ByteBuf block = Unpooled.buffer();
    encoder.encodeHeaders(stream.id, headers, block);
    int flags = Http2Flags.END_HEADERS | (end ? Http2Flags.END_STREAM : 0);
    write(Http2FrameTypes.HEADERS, flags, stream.id, block);
    return stream;
  }

  private void write(byte type, int flags, int id, ByteBuf payload) throws IOException {
    ByteBuf frame = Unpooled.buffer().writeMedium(payload.readableBytes()).writeByte(type);
    frame.writeByte(flags).writeInt(id).writeBytes(payload);
    socket.getOutputStream().write(ByteBufUtil.getBytes(frame));
  }

  /** Reads frames until the condition holds. Throws an {@code EOFException} after a close. */
  void readUntil(BooleanSupplier condition) throws IOException, Http2Exception {
    while (!condition.getAsBoolean()) {
      int lengthAndType = in.readInt();
      int flags = in.readByte();
      int id = in.readInt();
      byte[] bytes = in.readNBytes(lengthAndType >>> 8);
      ByteBuf payload = Unpooled.wrappedBuffer(bytes);
      Stream stream = streams.getOrDefault(id, new Stream(id));
      switch ((byte) lengthAndType) {
        case Http2FrameTypes.HEADERS -> stream.headers = decoder.decodeHeaders(id, payload);
        case Http2FrameTypes.DATA -> stream.body.write(bytes);
        case Http2FrameTypes.RST_STREAM -> stream.resetCode = payload.readInt();
        case Http2FrameTypes.GO_AWAY -> wentAway = true;
        case Http2FrameTypes.PING -> pings++;
        case Http2FrameTypes.SETTINGS -> readSettings(payload);
        default -> {}
      }
      stream.ended |= (flags & Http2Flags.END_STREAM) != 0;
    }
  }

  private void readSettings(ByteBuf settings) {
    while (settings.isReadable()) {
      char key = settings.readChar();
      int value = settings.readInt();
      streamsMax = key == Http2CodecUtil.SETTINGS_MAX_CONCURRENT_STREAMS ? value : streamsMax;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
