package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.conclave.member.loop.Obstacle;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Tests the delay of a client's next connection after a GOAWAY, and the log. */
@Isolated("the members of other tests write to the logger that it reads")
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

  @Test
  void aMemberThatStillServesReadsDelaysNoConnection() {
    CompletableFuture<Void> earlier = connectAfterGoAway();
    obstacle = Optional.of(Obstacle.DISK_NEARLY_FULL);
    moves.onChange();
    assertTrue(earlier.isDone());
    assertTrue(connectAfterGoAway().isDone());
  }

  @Test
  void aHandBackAfterTheObstacleLogsNoCause() {
    var log = (Logger) LoggerFactory.getLogger(ClientMoves.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    log.addAppender(lines);
    try {
      obstacle = Optional.empty();
      moves.countHandBack();
      obstacle = Optional.of(Obstacle.BEHIND);
      moves.countHandBack();
    } finally {
      log.detachAppender(lines);
    }
    assertEquals(
        List.of(Obstacle.BEHIND.text()),
        lines.list.stream().map(line -> line.getKeyValuePairs().getFirst().value).toList());
  }
}
