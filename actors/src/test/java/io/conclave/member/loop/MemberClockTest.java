package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.raft.core.Input;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class MemberClockTest {
  private static final long MILLI = 1_000_000;

  private static final long WALL_MILLIS = 77;

  private final AtomicLong nanos = new AtomicLong(-5);
  private final MemberClock clock =
      new MemberClock(new Clocks(nanos::get, () -> WALL_MILLIS), 10 * MILLI);

  @Test
  void aLateTickIsOneTickAndItsFollowersAreNone() {
    nanos.addAndGet(300 * MILLI);
    assertTrue(clock.takeTick());
    assertFalse(clock.takeTick());
    nanos.addAndGet(4 * MILLI);
    assertFalse(clock.takeTick());
    nanos.addAndGet(6 * MILLI);
    assertTrue(clock.takeTick());
  }

  @Test
  void partsOfMillisecondsAreNotLost() {
    assertEquals(Optional.empty(), clock.passed());
    nanos.addAndGet(300 * MILLI);
    assertEquals(Optional.of(new Input.TimePassed(300, WALL_MILLIS)), clock.passed());
    long total = 0;
    for (int i = 0; i < 1000; i++) {
      nanos.addAndGet(10 * MILLI + MILLI / 4);
      total += clock.passed().orElseThrow().millis();
    }
    assertEquals(10_250, total);
  }
}
