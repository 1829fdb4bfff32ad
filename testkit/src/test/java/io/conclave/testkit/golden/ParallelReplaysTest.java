package io.conclave.testkit.golden;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ParallelReplaysTest {
  private static final List<ReplayResult.Mismatch> MISMATCH =
      List.of(new ReplayResult.Mismatch(1, "PUT /v2/keys/a", List.of("status: 503")));

  @Test
  void aMismatchCountsIfTheJvmHasRun() throws Exception {
    assertEquals(1, replays(MISMATCH, Duration.ofSeconds(4)));
  }

  @Test
  void aMismatchAfterAStandstillIsReplayedOnlyOnce() throws Exception {
    assertEquals(2, replays(MISMATCH, Duration.ofSeconds(25)));
  }

  @Test
  void aMatchIsNotReplayed() throws Exception {
    assertEquals(1, replays(List.of(), Duration.ofSeconds(25)));
  }

  /** Returns the number of replays if each has these mismatches, and stands still for this time. */
  private static int replays(List<ReplayResult.Mismatch> mismatches, Duration standstill)
      throws Exception {
    var nanos = new AtomicLong();
    var count = new AtomicInteger();
    ParallelReplays.Replay replay =
        recording -> {
          nanos.addAndGet(standstill.toNanos());
          return new ReplayResult("a", count.incrementAndGet(), 0, mismatches);
        };
    ReplayResult result = ParallelReplays.undisturbed(replay, Path.of("a.jsonl"), nanos::get);
    assertEquals(new ReplayResult("a", count.get(), 0, mismatches), result);
    return count.get();
  }
}
