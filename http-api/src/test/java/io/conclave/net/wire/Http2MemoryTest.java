package io.conclave.net.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.clients.ClientConnection;
import io.conclave.net.clients.ClientTracking;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The memory held for an HTTP/2 client that reads nothing, by a handler that reads no body. */
final class Http2MemoryTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final AtomicLong now = new AtomicLong();
  private final TransferBudget budget = new TransferBudget(64 << 20, MINUTE, now::get);
  private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final EmbeddedChannel channel =
      new EmbeddedChannel(
          new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) {}
          });

  private static final class Waiting implements Exchanges {
    @Override
    public void begin(Head head, byte[] body, Exchange exchange) {}

    @Override
    public void clientGone() {}
  }

  @BeforeEach
  void connect() {
    var limits = new Http2Limits(Http2Limits.STREAMS_MAX, MINUTE, MINUTE, MINUTE);
    var shared = new Connections(budget, 1024, false);
    Http2ServerConnection.serve(
        channel,
        new Http2Setup(
            limits,
            shared,
            new ClientConnection(ClientTracking.withoutUsers(), InetAddress.getLoopbackAddress()),
            () -> Optional.of(new Waiting()),
            () -> true));
    channel.writeInbound(Http2CodecUtil.connectionPrefaceBuf());
    send(Http2FrameTypes.SETTINGS, 0, 0, Unpooled.EMPTY_BUFFER);
  }

  @AfterEach
  void disconnect() {
    channel.pipeline().firstContext().close();
    channel.runPendingTasks();
  }

  private void send(byte type, int flags, int id, ByteBuf payload) {
    ByteBuf frame = Unpooled.buffer().writeMedium(payload.readableBytes()).writeByte(type);
    channel.writeInbound(frame.writeByte(flags).writeInt(id).writeBytes(payload));
  }

  private void post(int id, String expect) throws Http2Exception {
    var headers = new DefaultHttp2Headers().method("POST").scheme("http").authority("a").path("/");
    ByteBuf block = Unpooled.buffer();
    encoder.encodeHeaders(id, headers.add("expect", expect), block);
    send(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, id, block);
  }

  private void postBody(int bytes) throws Http2Exception {
    post(1, "100-continue");
    byte[] piece = new byte[Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE];
    for (int sent = 0; sent < bytes; sent += piece.length) {
      send(Http2FrameTypes.DATA, 0, 1, Unpooled.wrappedBuffer(piece));
    }
    send(Http2FrameTypes.DATA, Http2Flags.END_STREAM, 1, Unpooled.EMPTY_BUFFER);
  }

  private boolean wentAway() {
    return channel.pipeline().get(Http2ServerConnection.class).connection().goAwaySent();
  }

  @Test
  void aRequestThatCrossesTheFirstGoAwayIsServed() throws Exception {
    var moved = Http2ServerConnection.announceStop(channel);
    channel.runPendingTasks();
    post(1, "100-continue");
    assertEquals(
        1, channel.pipeline().get(Http2ServerConnection.class).connection().numActiveStreams());
    send(Http2FrameTypes.PING, Http2Flags.ACK, 0, Unpooled.copyLong(1));
    assertFalse(moved.isDone(), "the response to a keepalive says nothing about the GOAWAY");
    send(Http2FrameTypes.PING, Http2Flags.ACK, 0, Unpooled.copyLong(2));
    assertTrue(moved.isDone());
  }

  @Test
  void aFrameThatCrossesTheResetOfItsStreamGetsNoSecondReset() throws Exception {
    post(1, "100-continue");
    var connection = channel.pipeline().get(Http2ServerConnection.class);
    connection.reset(channel.pipeline().context(connection), 1, Http2Error.NO_ERROR);
    long unsent = channel.bytesBeforeUnwritable();
    send(Http2FrameTypes.DATA, Http2Flags.END_STREAM, 1, Unpooled.EMPTY_BUFFER);
    assertEquals(unsent, channel.bytesBeforeUnwritable());
    assertFalse(wentAway());
  }

  @Test
  void aResetOfAStreamThatWasNeverOpenedIsIgnored() throws Exception {
    post(1, "100-continue");
    send(Http2FrameTypes.RST_STREAM, 0, 3, Unpooled.copyInt(8));
    post(5, "100-continue");
    assertFalse(wentAway());
    var streams = channel.pipeline().get(Http2ServerConnection.class).connection();
    assertEquals(2, streams.numActiveStreams());
    send(Http2FrameTypes.RST_STREAM, 0, 5, Unpooled.copyInt(8));
    assertEquals(1, streams.numActiveStreams());
  }

  @Test
  @Tag("gate")
  void unreadResponseHeadersEndTheConnection() throws Exception {
    int requests = 0;
    for (; requests < 50_000 && !wentAway(); requests++) {
      post(2 * requests + 1, "nothing");
      send(Http2FrameTypes.RST_STREAM, 0, 2 * requests + 1, Unpooled.copyInt(8));
    }
    assertTrue(wentAway());
    assertTrue(requests > Http2Limits.STREAMS_MAX, "ended after " + requests);
  }

  @Test
  void aCompleteBodyThatIsNotReadCanBeEvicted() throws Exception {
    postBody(32 << 10);
    assertTrue(budget.reserved() > 0);
    now.addAndGet(MINUTE.toNanos());
    assertTrue(budget.reserve(budget.bytesMax()).isPresent());
  }

  @Test
  void aBodyThatIsNotReadKeepsNoMoreThanItsWindow() throws Exception {
    postBody(1 << 20);
    assertTrue(budget.reserved() <= Http2CodecUtil.DEFAULT_WINDOW_SIZE);
    assertFalse(wentAway());
  }
}
