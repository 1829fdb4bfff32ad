package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.member.agreement.Agreement;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.grpc.WatchService;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class AgreementGateTest {
  private final CountDownLatch ended = new CountDownLatch(2);

  private final class Endless implements Calls {
    @Override
    public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
      return LongReply.of(() -> {
        try {
          new CountDownLatch(1).await();
          return request;
        } finally {
          ended.countDown();
        }
      });
    }

    @Override
    public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
      return HealthCalls.watch();
    }
  }

  @Test
  void waitingCallsAndIdleStreamsEndWhenTheMemberDiffers() throws InterruptedException {
    try (TestServer server = TestServer.start()) {
      var gate = new AgreementGate(server.gateways(), new OldTrees(), new Endless());
      var lock = gate.handle(LockService.LOCK, new LockRequest(), null);
      var watch = gate.open(WatchService.WATCH, null, ended::countDown);

      server.gateways().published().agreement().set(new Agreement(Agreement.Verdict.DIFFERS, 5));

      assertTrue(ended.await(30, TimeUnit.SECONDS));
      assertTrue(watch.end().orElseThrow().message().endsWith(Agreement.REFUSAL));
      assertEquals(new Reply.Failed(watch.end().orElseThrow()), lock.toCompletableFuture().join());
    }
  }
}
