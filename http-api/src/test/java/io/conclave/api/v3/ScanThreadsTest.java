package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.net.clients.ClientId;
import io.conclave.reading.ReadThreads;
import io.conclave.reading.ReadThreads.Pool;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ScanThreadsTest {
  private final ReadThreads threads = new ReadThreads(2).of(ClientId.OTHERS);

  private Executor of(String user) {
    return Reads.scanThreads(
        threads,
        Pool.BROWSE,
        new Caller.Known(Bytes.utf8(user), Bytes.EMPTY),
        KeyRanges.of(List.of()));
  }

  @Test
  void theScansOfOneUserLeaveAThreadForOthers() throws Exception {
    var release = new CompletableFuture<Void>();
    var finished = new CountDownLatch(32);
    for (int i = 0; i < 32; i++) {
      var _ = CompletableFuture.runAsync(release::join, of("nobody")).thenRun(finished::countDown);
    }
    try {
      CompletableFuture.runAsync(() -> {}, of("ann")).get(1, TimeUnit.MINUTES);
    } finally {
      release.complete(null);
    }
    assertTrue(finished.await(1, TimeUnit.MINUTES));
  }
}
