package io.conclave.net.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.wire.TransferBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Connections of HTTP/2 to a member that is still starting. */
final class HeldConnectionsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final TransferBudget room = new TransferBudget(1 << 20, TIMEOUT, () -> 0);
  private final List<Channel> served = new ArrayList<>();
  private final HeldConnections held = new HeldConnections(new Server(), started, room, TIMEOUT);

  private final class Server implements OtherProtocol {
    @Override
    public void accept(Channel channel) {
      served.add(channel);
    }

    @Override
    public int connections() {
      return served.size();
    }

    @Override
    public CompletionStage<Void> stop() {
      return CompletableFuture.completedFuture(null);
    }
  }

  private EmbeddedChannel connect(String... sent) {
    EmbeddedChannel client = new EmbeddedChannel();
    client.freezeTime();
    held.accept(client);
    for (String part : sent) {
      client.writeInbound(Unpooled.copiedBuffer(part, US_ASCII));
    }
    return client;
  }

  private void assertForgotten(EmbeddedChannel client) {
    started.complete(null);
    client.runPendingTasks();
    assertFalse(client.isOpen());
    assertEquals(0, held.connections());
    assertEquals(0, room.reserved());
  }

  @Test
  void aConnectionIsServedFromItsFirstByteOnceTheMemberHasStarted() {
    EmbeddedChannel client = connect("PRI ", "x".repeat(10_000));
    assertEquals(List.of(), served);
    assertEquals(1, held.connections());
    assertTrue(room.reserved() > 0);
    started.complete(null);
    client.runPendingTasks();
    assertEquals(List.of(client), served);
    assertEquals("PRI " + "x".repeat(10_000), client.<ByteBuf>readInbound().toString(US_ASCII));
    assertEquals(1, held.connections());
    assertEquals(0, room.reserved());
    client.advanceTimeBy(1, TimeUnit.HOURS);
    client.runPendingTasks();
    assertTrue(client.isOpen());
    EmbeddedChannel later = connect();
    assertEquals(List.of(client, later), served);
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
    held.stop();
    assertForgotten(client);
  }
}
