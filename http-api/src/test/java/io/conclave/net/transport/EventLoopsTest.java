package io.conclave.net.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.member.LentThreads;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests what may block an event loop: a sync only if there is a single connection, and a long
 * series of jobs never.
 */
@Timeout(120)
final class EventLoopsTest {
  private final ActorTestKit kit = ActorTestKit.create("loops", ConfigFactory.load("test-server"));
  private final BlockingQueue<Channel> accepted = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> syncs = new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> synced = new CompletableFuture<>();
  private final List<Socket> clients = new ArrayList<>();
  private Channel listener;

  /** Triggers a sync for every byte received. */
  private final class Writes extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      ReferenceCountUtil.release(bytes);
      Runnable here =
          () -> {
            syncs.add("here");
            synced.join();
          };
      ((LentThreads.Loan) context.channel().eventLoop()).block(here, () -> syncs.add("elsewhere"));
    }
  }

  @BeforeEach
  void listen() {
    assumeTrue(Runtime.getRuntime().availableProcessors() > 1, "there is one loop only");
    listener =
        MemberLoops.of(kit.system().classicSystem())
            .listen(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                100,
                connection -> {
                  connection.pipeline().addLast(new Writes());
                  connection.config().setAutoRead(true);
                  accepted.add(connection);
                })
            .toCompletableFuture()
            .join();
  }

  @AfterEach
  void stop() throws Exception {
    synced.complete(null);
    for (Socket client : clients) {
      client.close();
    }
    kit.shutdownTestKit();
  }

  @Test
  void whoeverComesWhileALoopWaitsForTheDiskIsServedByAnother() throws Exception {
    EventLoop alone = loopOfNewClient();
    assertNotSame(listener.eventLoop(), alone);
    alone.execute(() -> ((LentThreads.Loan) alone).block(synced::join, () -> syncs.add("others'")));
    assertEquals("others'", syncs.poll(30, TimeUnit.SECONDS));
    while (!write().equals("here")) {
      // The loop is still busy with its start.
    }
    for (int others = 0; others < 10; others++) {
      assertNotSame(alone, loopOfNewClient());
    }
    synced.complete(null);
    while (alone != loopOfNewClient()) {
      // Some go elsewhere, in turn.
    }
    assertEquals("elsewhere", write());
  }

  /** Sockets are looked at between any two tasks that take long. */
  @Test
  void theTurnOfAnActorWaitsForNoSockets() throws Exception {
    EventLoop loop = loopOfNewClient();
    loop.execute(
        () -> {
          for (int i = 0; i < 10; i++) {
            loop.execute(
                () -> {
                  LockSupport.parkNanos(2_000_000);
                  syncs.add("task");
                });
          }
          ((LentThreads.Loan) loop).runSoon(() -> syncs.add("turn"));
        });
    List<String> order = new ArrayList<>();
    for (int i = 0; i <= 10; i++) {
      order.add(syncs.poll(30, TimeUnit.SECONDS));
    }
    assertTrue(order.indexOf("turn") < 10, order.toString());
  }

  @Test
  void jobsThatShareAPlaceLetOtherTasksHaveTurns() throws Exception {
    EventLoop loop = loopOfNewClient();
    SharedTaskQueue turns = new SharedTaskQueue(loop, () -> {});
    Runnable withdrawn = step("withdrawn");
    loop.execute(
        () -> {
          turns.add(withdrawn);
          turns.add(step("second"));
          turns.addFirst(step("first"));
          turns.remove(withdrawn);
          loop.execute(step("other task"));
        });
    for (String expected : List.of("first", "other task", "second")) {
      assertEquals(expected, syncs.poll(30, TimeUnit.SECONDS));
    }
  }

  /** Takes longer than a turn. */
  private Runnable step(String name) {
    return () -> {
      long endNanos = System.nanoTime() + 2 * EventLoops.TASKS_NANOS_MAX;
      while (System.nanoTime() - endNanos < 0) {
        Thread.onSpinWait();
      }
      syncs.add(name);
    };
  }

  private EventLoop loopOfNewClient() throws Exception {
    var address = (InetSocketAddress) listener.localAddress();
    clients.add(new Socket(address.getAddress(), address.getPort()));
    Channel connection = accepted.poll(30, TimeUnit.SECONDS);
    assertNotNull(connection, "nobody accepts");
    return connection.eventLoop();
  }

  /** Sends a request from the newest client, and returns where its sync ran. */
  private String write() throws Exception {
    clients.getLast().getOutputStream().write(1);
    return syncs.poll(30, TimeUnit.SECONDS);
  }
}
