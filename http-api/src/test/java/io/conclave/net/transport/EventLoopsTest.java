package io.conclave.net.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.conclave.member.LentThreads;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a long series of jobs never blocks an event loop. */
@Timeout(120)
final class EventLoopsTest {
  private final ActorTestKit kit = ActorTestKit.create("loops", ConfigFactory.load("test-server"));
  private final BlockingQueue<Channel> accepted = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> done = new LinkedBlockingQueue<>();
  private final List<Socket> clients = new ArrayList<>();
  private Channel listener;

  @BeforeEach
  void listen() {
    listener =
        MemberThreads.loops(kit.system().classicSystem())
            .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100, accepted::add)
            .toCompletableFuture()
            .join();
  }

  @AfterEach
  void stop() throws Exception {
    for (Socket client : clients) {
      client.close();
    }
    kit.shutdownTestKit();
  }

  /** Sockets are looked at between any two tasks that take long. */
  @Test
  void theTurnOfAnActorWaitsForNoSockets() throws Exception {
    EventLoop loop = loopOfNewClient();
    loop.execute(() -> {
      for (int i = 0; i < 10; i++) {
        loop.execute(() -> {
          LockSupport.parkNanos(2_000_000);
          done.add("task");
        });
      }
      ((LentThreads.Loan) loop).runSoon(() -> done.add("turn"));
    });
    List<String> order = new ArrayList<>();
    for (int i = 0; i <= 10; i++) {
      order.add(done.poll(30, TimeUnit.SECONDS));
    }
    assertTrue(order.indexOf("turn") < 10, order.toString());
  }

  @Test
  void jobsThatShareAPlaceLetOtherTasksHaveTurns() throws Exception {
    EventLoop loop = loopOfNewClient();
    SharedTaskQueue turns = new SharedTaskQueue(loop, () -> {});
    Runnable withdrawn = step("withdrawn");
    loop.execute(() -> {
      turns.add(withdrawn);
      turns.add(step("second"));
      turns.addFirst(step("first"));
      turns.remove(withdrawn);
      loop.execute(step("other task"));
    });
    for (String expected : List.of("first", "other task", "second")) {
      assertEquals(expected, done.poll(30, TimeUnit.SECONDS));
    }
  }

  /** Takes longer than a turn. */
  private Runnable step(String name) {
    return () -> {
      long endNanos = System.nanoTime() + 2 * EventLoops.TASKS_NANOS_MAX;
      while (System.nanoTime() - endNanos < 0) {
        Thread.onSpinWait();
      }
      done.add(name);
    };
  }

  private EventLoop loopOfNewClient() throws Exception {
    var address = (InetSocketAddress) listener.localAddress();
    clients.add(new Socket(address.getAddress(), address.getPort()));
    Channel connection = accepted.poll(30, TimeUnit.SECONDS);
    assertNotNull(connection, "nobody accepts");
    return connection.eventLoop();
  }
}
