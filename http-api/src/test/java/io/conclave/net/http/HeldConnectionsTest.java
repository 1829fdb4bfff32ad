package io.conclave.net.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.clients.ClientConnection;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.wire.Connections;
import io.conclave.net.wire.Http2Limits;
import io.conclave.net.wire.Http2Setup;
import io.conclave.net.wire.TransferBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Connections of HTTP/2 to a member that is still starting. */
final class HeldConnectionsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final TransferBudget room = new TransferBudget(1 << 20, TIMEOUT, () -> 0);
  private final List<Channel> served = new ArrayList<>();
  private final Connections connections = new Connections(room, 1 << 10, false);
  private final List<Http2Setup> setups = new ArrayList<>();
  private CompletableFuture<Void> delay = CompletableFuture.completedFuture(null);
  private HeldConnections held = holdUntil(CompletableFuture.completedFuture(null));

  private HeldConnections holdUntil(CompletableFuture<Void> admitsClients) {
    return new HeldConnections(
        this::serve, started, admitsClients, room, TIMEOUT, channel -> delay);
  }

  private void serve(Channel channel, Http2Setup setup) {
    served.add(channel);
    setups.add(setup);
  }

  private EmbeddedChannel connect(String... sent) {
    EmbeddedChannel client = new EmbeddedChannel();
    client.freezeTime();
    connections.addHttp2(client);
    var limits = new Http2Limits(1, TIMEOUT, TIMEOUT, TIMEOUT);
    held.accept(
        client,
        new Http2Setup(
            limits,
            connections,
            new ClientConnection(ClientTracking.withoutUsers(), InetAddress.getLoopbackAddress()),
            Optional::empty,
            () -> true));
    for (String part : sent) {
      client.writeInbound(Unpooled.copiedBuffer(part, US_ASCII));
    }
    return client;
  }

  private void assertForgotten(EmbeddedChannel client) {
    started.complete(null);
    client.runPendingTasks();
    assertFalse(client.isOpen());
    assertEquals(0, held.count());
    assertEquals(0, room.reserved());
  }

  @Test
  void aConnectionIsServedFromItsFirstByteOnceTheMemberHasStarted() {
    EmbeddedChannel client = connect("PRI ", "x".repeat(10_000));
    assertEquals(List.of(), served);
    assertEquals(1, held.count());
    assertTrue(room.reserved() > 0);
    started.complete(null);
    client.runPendingTasks();
    assertEquals(List.of(client), served);
    assertEquals("PRI " + "x".repeat(10_000), client.<ByteBuf>readInbound().toString(US_ASCII));
    assertEquals(0, held.count());
    assertEquals(0, room.reserved());
    client.advanceTimeBy(1, TimeUnit.HOURS);
    client.runPendingTasks();
    assertTrue(client.isOpen());
    EmbeddedChannel later = connect();
    assertEquals(List.of(client, later), served);
  }

  @Test
  void aMemberThatCatchesUpServesOnlyProbes() throws Exception {
    var admitsClients = new CompletableFuture<Void>();
    held = holdUntil(admitsClients);
    started.complete(null);
    EmbeddedChannel balancer = connect("PRI ");
    EmbeddedChannel probe = request(new DefaultHttp2Headers().method("GET").path("/health"));
    balancer.runPendingTasks();
    assertEquals(List.of(probe), served);
    admitsClients.complete(null);
    balancer.runPendingTasks();
    assertEquals(List.of(probe, balancer), served);
  }

  @Test
  void aDelayedConnectionIsServedWhenItsDelayEnds() {
    started.complete(null);
    delay = new CompletableFuture<>();
    EmbeddedChannel client = connect("PRI ");
    client.runPendingTasks();
    assertEquals(List.of(), served);
    delay.complete(null);
    client.runPendingTasks();
    assertEquals(List.of(client), served);
  }

  @Test
  void aClientThatClosesIsForgottenWithWhatItSent() {
    EmbeddedChannel client = connect("x".repeat(10_000));
    client.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    assertForgotten(client);
  }

  @Test
  void aClientThatSendsTooMuchIsClosed() {
    assertForgotten(connect("x".repeat(100_000), "x".repeat(100_000)));
  }

  @Test
  void aProbeIsServedAtOnceButNoCallUntilTheMemberHasStarted() throws Exception {
    EmbeddedChannel probe = request(new DefaultHttp2Headers().method("GET").path("/livez"));
    EmbeddedChannel call =
        request(new DefaultHttp2Headers().method("POST").set("content-type", "application/grpc"));
    assertEquals(List.of(probe), served);
    assertFalse(setups.getFirst().admitsCalls().getAsBoolean());
    started.complete(null);
    call.runPendingTasks();
    assertEquals(List.of(probe, call), served);
    assertTrue(setups.getFirst().admitsCalls().getAsBoolean());
  }

  /** Sends the preface and one request, a byte at a time. */
  private EmbeddedChannel request(Http2Headers headers) throws Exception {
    ByteBuf block = Unpooled.buffer();
    new DefaultHttp2HeadersEncoder().encodeHeaders(1, headers, block);
    ByteBuf all = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
    all.writeMedium(0).writeByte(Http2FrameTypes.SETTINGS).writeByte(0).writeInt(0);
    all.writeMedium(block.readableBytes()).writeByte(Http2FrameTypes.HEADERS);
    all.writeByte(Http2Flags.END_HEADERS).writeInt(1).writeBytes(block);
    EmbeddedChannel client = connect();
    while (all.isReadable()) {
      client.writeInbound(all.readRetainedSlice(1));
    }
    client.runPendingTasks();
    return client;
  }

  @Test
  void theWaitEnds() {
    EmbeddedChannel client = connect("PRI");
    client.advanceTimeBy(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    client.runPendingTasks();
    assertForgotten(client);
  }

  @Test
  void aMemberThatNeverStartsServesNobody() {
    EmbeddedChannel client = connect("PRI");
    started.completeExceptionally(new IllegalStateException("stopping"));
    assertForgotten(client);
  }

  @Test
  void aStopClosesHeldConnections() {
    EmbeddedChannel client = connect("PRI");
    connections.drain();
    assertForgotten(client);
  }
}
