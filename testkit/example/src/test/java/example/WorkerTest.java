package example;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveExtension;
import io.conclave.junit.Fault;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WorkerTest {
  @RegisterExtension
  static final ConclaveExtension etcd =
      ConclaveExtension.builder().withNodes(3).withResetBetweenTests().build();

  final Worker first = new Worker(etcd.member(0).clientEndpoint());
  final Worker second = new Worker(etcd.member(1).clientEndpoint());

  @AfterEach
  void closeWorkers() {
    first.close();
    second.close();
  }

  @Test
  void anotherWorkerTakesOverAfterAPartition() {
    first.lock().join();
    assertTrue(first.write("by the first"));

    try (Fault cut = etcd.isolate(etcd.member(0))) {
      etcd.advanceTime(Duration.ofSeconds(60)); // the first worker could not renew its lease
      second.lock().join();
      assertTrue(second.write("by the second"));
    }

    etcd.awaitLeader();
    assertFalse(first.write("too late"));
    first.lockLost().join();
  }

  @Test
  void aWaitingWorkerGetsTheLockWhenTheHoldersLeaseEnds() throws InterruptedException {
    first.lock().join();
    CompletableFuture<Void> waiting = second.lock();
    while (second.contenders() < 2) {
      Thread.sleep(10);
    }
    assertFalse(waiting.isDone());

    etcd.expireLease(first.lease());
    waiting.join();
    assertFalse(first.write("too late"));
  }

  @Test
  void aWorkerKeepsItsLockWhileTheOtherMembersCrash() {
    first.lock().join();
    for (int other = 1; other <= 2; other++) {
      etcd.member(other).kill();
      etcd.awaitLeader();
      assertTrue(first.write("while member " + other + " is down"));
      etcd.member(other).restart();
    }
  }
}
