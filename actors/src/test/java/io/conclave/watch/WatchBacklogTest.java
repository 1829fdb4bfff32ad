package io.conclave.watch;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class WatchBacklogTest {
  private static final int ROUNDS = 3_000;
  private static final int CALLS = 100;

  private final WatchBacklog backlog = new WatchBacklog(10);

  @Test
  void whatIsTooMuchPassesOnlyAlone() {
    assertTrue(backlog.reserve(11, 0, WatchBacklog.BYTES_MAX));
    assertFalse(backlog.reserve(1, 0, WatchBacklog.BYTES_MAX));
    backlog.release(11, 0);
    assertTrue(backlog.reserve(9, 0, WatchBacklog.BYTES_MAX));
    assertTrue(backlog.reserve(1, 0, WatchBacklog.BYTES_MAX));
    assertFalse(backlog.reserve(1, 0, WatchBacklog.BYTES_MAX));
  }

  @Test
  void aFewLongEventsAreTooMuchAsWell() {
    assertTrue(backlog.reserve(1, WatchBacklog.BYTES_MAX, WatchBacklog.BYTES_MAX));
    assertFalse(backlog.reserve(1, 1, WatchBacklog.BYTES_MAX));
    backlog.release(1, WatchBacklog.BYTES_MAX);
    assertTrue(
        backlog.reserve(1, 2 * WatchBacklog.BYTES_MAX, WatchBacklog.BYTES_MAX), "it is alone");
  }

  @Test
  void onlyTheFirstBreakIsToldUntilItIsMended() {
    assertTrue(backlog.breakOff());
    assertFalse(backlog.breakOff());
    assertFalse(backlog.reserve(1, 0, WatchBacklog.BYTES_MAX));
    backlog.reset();
    assertTrue(backlog.reserve(1, 0, WatchBacklog.BYTES_MAX));
    assertTrue(backlog.breakOff());
  }

  /** One thread is the key space, which breaks off, the other the hub, which mends when told. */
  @Test
  @Tag("slow")
  void isWholeAgainWhenAllThatWasToldIsMended() throws InterruptedException {
    AtomicInteger told = new AtomicInteger();
    AtomicInteger mended = new AtomicInteger();
    Thread hub =
        Thread.ofPlatform()
            .start(
                () -> {
                  while (mended.get() >= 0) {
                    if (told.get() > mended.get()) {
                      backlog.reset();
                      mended.incrementAndGet();
                    }
                  }
                });
    try {
      for (int round = 0; round < ROUNDS; round++) {
        for (int call = 0; call < CALLS; call++) {
          if (backlog.breakOff()) {
            told.incrementAndGet();
          }
        }
        while (mended.get() < told.get()) {
          Thread.yield();
        }
        assertTrue(
            backlog.reserve(0, 0, WatchBacklog.BYTES_MAX), "broken for ever in round " + round);
      }
    } finally {
      mended.set(Integer.MIN_VALUE);
      hub.join();
    }
  }
}
