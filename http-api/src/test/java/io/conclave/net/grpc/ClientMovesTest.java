package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.loop.Obstacle;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the delay of a client's next connection after a GOAWAY. */
final class ClientMovesTest {
  private Optional<Obstacle> obstacle = Optional.of(Obstacle.NO_LEADER);
  private final ClientMoves moves = new ClientMoves(() -> obstacle);

  private CompletableFuture<Void> connectAfterGoAway() {
    var channel = new EmbeddedChannel();
    moves.onGoAway(InetAddress.getLoopbackAddress(), true);
    return moves.takeDelay(channel);
  }

  @Test
  void theDelayEndsWithTheElection() {
    CompletableFuture<Void> delay = connectAfterGoAway();
    assertFalse(delay.isDone());
    obstacle = Optional.empty();
    moves.onChange();
    assertTrue(delay.isDone());
  }

  @Test
  void aLastingObstacleDelaysOneConnectionForAMoment() throws Exception {
    CompletableFuture<Void> delay = connectAfterGoAway();
    assertTrue(moves.takeDelay(new EmbeddedChannel()).isDone());
    assertNull(delay.get(30, TimeUnit.SECONDS));
  }
}
