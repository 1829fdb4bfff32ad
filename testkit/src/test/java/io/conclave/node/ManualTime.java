package io.conclave.node;

import io.conclave.member.Publications;
import io.conclave.member.loop.Clocks;
import io.conclave.node.flags.StartRefused;
import io.conclave.waiting.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Cluster time and a wall clock that advance only when the test says so, for a member in this JVM.
 * TTLs then expire at the same step of a test on every machine. Raft's timers keep running.
 */
public final class ManualTime {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Keys expire at most this late. etcd's events show it if that is a second or more. */
  private static final long STEP_MILLIS = 500;

  private final Instant begun = Instant.now();
  private final AtomicLong millis = new AtomicLong();
  private final Clocks clocks =
      new Clocks(
          System::nanoTime,
          () -> now().toEpochMilli(),
          () -> TimeUnit.MILLISECONDS.toNanos(millis.get()));

  /** Starts a member on these clocks. */
  public RunningMember start(List<String> flags) throws StartRefused {
    return EmbeddedHost.start(flags, clocks);
  }

  /** The member's wall clock. */
  public Instant now() {
    return begun.plusMillis(millis.get());
  }

  /** Advances the clocks without waiting for the member. */
  public void advance(Duration time) {
    millis.addAndGet(time.toMillis());
  }

  /** Advances the clocks, and waits until the member has removed all keys that expire by then. */
  public void advanceAndExpire(RunningMember member, Duration time) throws InterruptedException {
    Publications published = member.publications(PATIENCE).toCompletableFuture().join();
    for (long left = time.toMillis(); left > 0; left -= STEP_MILLIS) {
      millis.addAndGet(Math.min(left, STEP_MILLIS));
      awaitExpiry(published);
    }
  }

  private void awaitExpiry(Publications published) throws InterruptedException {
    long nanos = clocks.clusterNanos().getAsLong();
    var deadline = Deadline.after(PATIENCE);
    while (published.now().get().atNanos() != nanos
        || published.tree().get().wantsSync(published.now().get().known().clusterTime())) {
      if (deadline.hasPassed()) {
        throw new IllegalStateException("the member does not expire its keys");
      }
      Thread.sleep(1);
    }
  }

  /** Ends the actors of a member without the orderly stop: the nearest thing to a kill here. */
  public static void kill(RunningMember member) {
    member.abandon();
  }
}
