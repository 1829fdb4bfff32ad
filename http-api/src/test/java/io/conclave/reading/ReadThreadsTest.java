package io.conclave.reading;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.clients.ClientId;
import io.conclave.reading.ReadThreads.Pool;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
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
          .execute(
              () -> {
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
  void releasedThreadsEndAndLateReadsStillRun() throws InterruptedException {
    Thread reader = threads.await(Thread::currentThread, Pool.VALUES);
    threads.release();
    assertTrue(reader.join(Duration.ofSeconds(25)));
    assertEquals("late", threads.await(() -> "late", Pool.VALUES));
  }
}
