package io.conclave.keyspace;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Stamp;
import io.conclave.repairs.ExpectsRepair;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ExpirySchedulerTest {
  private static final Duration INTERVAL = Duration.ofMillis(20);
  private static ActorTestKit kit;
  private static ManualTime time;

  private final Published<KeySpace> tree = new Published<>(KeySpace.initial(100));
  private final AtomicLong clusterTime = new AtomicLong();
  private TestProbe<ExpiryScheduler.SyncDue> member;
  private ActorRef<Runnable> scheduler;

  @BeforeAll
  static void startSystem() {
    kit = ActorTestKit.create("ExpirySchedulerTest", ManualTime.config());
    time = ManualTime.get(kit.system());
  }

  @AfterAll
  static void stopSystem() {
    kit.shutdownTestKit();
  }

  @BeforeEach
  void startScheduler() {
    member = kit.createTestProbe();
    scheduler =
        kit.spawn(ExpiryScheduler.create(INTERVAL, tree, clusterTime::get, member.getRef()));
    awaitStarted();
  }

  /** Waits for the scheduler, which misses time that passes before it has set its timer. */
  private void awaitStarted() {
    CompletableFuture<Void> started = new CompletableFuture<>();
    scheduler.tell(() -> started.complete(null));
    started.join();
  }

  @Test
  void tellsNothingWithoutTtlsOrBeforeTheDeadline() {
    time.expectNoMessageFor(Duration.ofSeconds(10), member);
    keyExpiringAfterFiveSeconds();
    clusterTime.set(4_999);
    time.expectNoMessageFor(Duration.ofSeconds(10), member);
  }

  @Test
  void tellsAgainUntilTheTreeShowsThatItWasDone() {
    keyExpiringAfterFiveSeconds();
    clusterTime.set(5_000);
    for (int i = 0; i < 3; i++) {
      time.timePasses(INTERVAL);
      member.expectMessage(ExpiryScheduler.SyncDue.NOW);
    }
    tree.set(tree.get().apply(new Command.Sync(), new Stamp(5_000, 0)).after());
    time.expectNoMessageFor(Duration.ofSeconds(1), member);
  }

  @Test
  @ExpectsRepair("restarted_actor")
  void goesOnAfterAFailure() {
    keyExpiringAfterFiveSeconds();
    clusterTime.set(5_000);
    scheduler.tell(() -> {
      throw new IllegalStateException("a failure of this test");
    });
    awaitStarted();
    time.timePasses(INTERVAL);
    member.expectMessage(ExpiryScheduler.SyncDue.NOW);
  }

  private void keyExpiringAfterFiveSeconds() {
    Command set =
        new Command.Set(KeyPath.of("/a"), Bytes.utf8("v"), false, new Ttl.Seconds(5), false);
    tree.set(tree.get().apply(set, Stamp.ZERO).after());
  }
}
