package io.conclave.member;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Sends evenly spaced ticks to a member, from a thread that ends with this actor.
 *
 * <p>Pekko's scheduler cannot do this: it sends the messages of a timer in pairs if the interval is
 * close to its own resolution. A member counts a pair as one tick, so every timeout would double. A
 * finer resolution would wake an idle member several times as often.
 */
final class Ticker {
  private Ticker() {}

  static Behavior<Void> create(Duration interval, Runnable sendTick) {
    return Behaviors.setup(context -> {
      ScheduledExecutorService thread =
          Executors.newSingleThreadScheduledExecutor(
              Thread.ofPlatform().name("conclave-ticks").daemon().factory());
      long nanos = interval.toNanos();
      Future<?> _ = thread.scheduleAtFixedRate(sendTick, nanos, nanos, TimeUnit.NANOSECONDS);
      return Behaviors.receive(Void.class)
          .onSignal(
              PostStop.class,
              stopped -> {
                thread.close(); // waits for a tick that is being sent
                return Behaviors.same();
              })
          .build();
    });
  }
}
