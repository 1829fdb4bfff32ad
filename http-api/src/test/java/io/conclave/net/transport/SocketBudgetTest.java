package io.conclave.net.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SocketBudgetTest {
  private static final int BUDGET_BYTES = 1 << 20;
  private static final int CLIENTS = 60;

  private final SocketBudget budget = new SocketBudget(BUDGET_BYTES);
  private final EventLoops loops = new EventLoops(true);
  private final BlockingQueue<Channel> accepted = new LinkedBlockingQueue<>();
  private final List<Socket> clients = new ArrayList<>();
  private final List<Channel> connections = new ArrayList<>();

  @BeforeEach
  void connect() throws Exception {
    assumeTrue(Epoll.isAvailable(), "only Linux tells the memory of a socket");
    Channel listener =
        loops
            .listen(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                CLIENTS,
                connection -> {
                  budget.add(connection);
                  accepted.add(connection);
                })
            .toCompletableFuture()
            .get();
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(new Socket());
      clients.getLast().connect(listener.localAddress());
      connections.add(accepted.take());
    }
  }

  @AfterEach
  void close() throws IOException {
    for (Socket client : clients) {
      client.close();
    }
    loops.close();
  }

  @Test
  void clientsThatDoNotReadAreResetAndAReaderKeepsItsConnection() throws Exception {
    byte[] response = new byte[2 << 20];
    for (Channel paused : connections.subList(1, CLIENTS)) {
      var _ = paused.writeAndFlush(Unpooled.wrappedBuffer(response));
      connections.getFirst().writeAndFlush(Unpooled.wrappedBuffer(new byte[1000])).sync();
      assertEquals(1000, clients.getFirst().getInputStream().readNBytes(1000).length);
    }
    assertWithinTwiceTheBudget();
    var _ = connections.getFirst().writeAndFlush(Unpooled.wrappedBuffer(response));
    assertEquals(
        response.length, clients.getFirst().getInputStream().readNBytes(response.length).length);
  }

  @Test
  void receivedBytesThatWaitCountToo() throws Exception {
    for (Socket client : clients) {
      client.getOutputStream().write(new byte[60_000]);
    }
    assertWithinTwiceTheBudget();
  }

  private void assertWithinTwiceTheBudget() throws InterruptedException {
    List<Channel> open;
    int sweeps = 0;
    do {
      assertTrue(sweeps++ < 15, "the sockets still exceed twice the budget");
      Thread.sleep(SocketBudget.MOVING_MILLIS);
      budget.sweep();
      awaitLoops();
      open = connections.stream().filter(Channel::isOpen).toList();
    } while (open.stream().mapToLong(SocketFacts::bufferedBytes).sum() > 2 * BUDGET_BYTES);
    assertTrue(open.size() > 1 && open.size() < CLIENTS, open.size() + " connections are open");
  }

  private void awaitLoops() throws InterruptedException {
    for (Channel connection : connections) {
      connection.eventLoop().submit(() -> {}).sync();
    }
  }
}
