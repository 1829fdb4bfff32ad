package io.conclave.testkit.sim;

import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.LogPosition;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Simulates the key space actor of one process. Messages are handled in order after a random delay,
 * and the member is notified after a further delay.
 */
final class SimKeySpace {
  /** The current latency of the key space. */
  static final class Pace {
    long delayMicrosMax = 300;
  }

  private static final int NOTIFY_MICROS_MAX = 200;

  private final SimClock clock;
  private final ProcessScheduler life;
  private final RandomGenerator random;
  private final Pace pace;
  private final AppliedTree applied;
  private final SimMember member;
  private long busyUntilMicros;
  private long notifiedMicros;

  SimKeySpace(
      SimClock clock,
      ProcessScheduler life,
      RandomGenerator random,
      Pace pace,
      AppliedTree recovered,
      SimMember member) {
    this.clock = clock;
    this.life = life;
    this.random = random;
    this.pace = pace;
    this.applied = recovered;
    this.member = member;
  }

  /** Queues an action on the tree behind all earlier ones. */
  void send(Consumer<AppliedTree> message) {
    busyUntilMicros =
        Math.max(busyUntilMicros, clock.nowMicros()) + random.nextLong(pace.delayMicrosMax);
    life.after(busyUntilMicros - clock.nowMicros(), () -> handle(message));
  }

  /**
   * Runs the action, publishes the tree, and notifies the member. Notifications keep their order.
   */
  private void handle(Consumer<AppliedTree> message) {
    message.accept(applied);
    KeySpace tree = applied.tree();
    LogPosition position = applied.position();
    member.published(tree);
    notifiedMicros =
        Math.max(notifiedMicros, clock.nowMicros() + random.nextInt(NOTIFY_MICROS_MAX));
    life.after(
        notifiedMicros - clock.nowMicros(),
        () -> member.deliver(loop -> loop.applied(tree, position)));
  }

  /** The published tree. */
  KeySpace tree() {
    return applied.tree();
  }

  LogPosition position() {
    return applied.position();
  }
}
