package io.conclave.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.reading.ReadThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the memory for the values of long responses. */
final class ReadAheadTest {
  private final ResponseBudget budget = new ResponseBudget(1 << 20, Duration.ofHours(1));

  @Test
  void admittedResponsesThatFillTheBudgetStillLoadValuesOfAnySize() {
    assertTrue(budget.reserve(1 << 20).isPresent());
    List<Integer> sizes = IntStream.rangeClosed(1, 64).mapToObj(i -> i * 30_000).toList();
    List<CompletableFuture<Integer>> loads =
        sizes.stream()
            .map(
                size -> CompletableFuture.supplyAsync(() -> load(size), Thread::startVirtualThread))
            .toList();
    assertEquals(sizes, loads.stream().map(CompletableFuture::join).toList());
  }

  private int load(int bytes) {
    ReadAhead ahead = new ReadAhead(budget, () -> {}, new ReadThreads(2));
    try {
      return ahead.loaded(List.of(bytes).iterator(), each -> each, (each, unused) -> each).next();
    } finally {
      ahead.release();
    }
  }
}
