package io.conclave.api.keys;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.ReadCounters;
import io.conclave.api.v3.V3Server;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.member.Requester;
import io.conclave.metrics.Metrics;
import io.conclave.net.clients.ClientId;
import io.conclave.net.http.ResponseBudget;
import io.conclave.reading.ReadThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The threads on which the results of writes are handled. */
final class KeyGatewayTest {
  @RegisterExtension static final V3Server V3 = new V3Server();

  /**
   * Reading the ranges of a transaction may take seconds, in which the member would stand still.
   */
  @Test
  void aLargeResultIsNeverHandledOnTheThreadOfTheMember() throws Exception {
    var keys =
        new KeyGateway(
            V3.server().gateways(),
            Metrics.of(V3.server().system()),
            new ResponseBudget(1 << 20, Duration.ofMinutes(1)),
            new ReadCounters(() -> false),
            new ReadThreads(2));
    Bytes value = Bytes.adopt(new byte[13_000]);
    var put = new Command.Operate(new Put(Bytes.utf8("/k"), value, false, false, true));
    keys.write(ClientId.OTHERS, put, Requester.PATIENT)
        .toCompletableFuture()
        .get(30, TimeUnit.SECONDS);
    for (int round = 0; round < 2_000; round++) {
      CompletableFuture<Thread> handler = new CompletableFuture<>();
      keys.write(ClientId.OTHERS, put, Requester.PATIENT)
          .thenRun(() -> handler.complete(Thread.currentThread()));
      Thread thread = handler.get(30, TimeUnit.SECONDS);
      assertTrue(thread.isVirtual() || thread == Thread.currentThread(), thread.getName());
    }
  }
}
