package io.conclave.reading;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.clients.ClientId;
import io.conclave.reading.ReadThreads.Pool;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ReadThreadsTest {
  private final ReadThreads threads = new ReadThreads(6);

  @Test
  void busyScansDelayNeitherShortReadsNorAnotherClientOrMember() throws InterruptedException {
    var end = new CompletableFuture<Void>();
    var running = new CountDownLatch(12);
    for (int i = 0; i < 20; i++) {
      threads
          .pool(Pool.SCAN)
          .execute(() -> {
            running.countDown();
            end.join();
          });
    }
    try {
      running.await();
      assertEquals("list", threads.of(new ClientId("ann", "::1")).await(() -> "list", Pool.SCAN));
      assertEquals("short", threads.await(() -> "short", Pool.VALUES));
      assertEquals("other", new ReadThreads(1).await(() -> "other", Pool.SCAN));
    } finally {
      end.complete(null);
    }
  }

  @Test
  void aUserHasOneTurnAtAllItsAddresses() throws InterruptedException {
    var end = new CompletableFuture<Void>();
    var order = new LinkedBlockingQueue<String>();
    threads.pool(Pool.OLD_LARGE).execute(end::join);
    for (String each : List.of("ann@1", "ann@2", "ann@3", "bob@1")) {
      var client = new ClientId(each.substring(0, 3), each.substring(4));
      threads.of(client).pool(Pool.OLD_LARGE).execute(() -> order.add(each));
    }
    end.complete(null);
    assertEquals(List.of("ann@1", "bob@1"), List.of(order.take(), order.take()));
  }

  @Test
  void releasedThreadsEndAndLateReadsStillRun() throws InterruptedException {
    Thread reader = threads.await(Thread::currentThread, Pool.VALUES);
    threads.release();
    assertTrue(reader.join(Duration.ofSeconds(25)));
    assertEquals("late", threads.await(() -> "late", Pool.VALUES));
  }
}
