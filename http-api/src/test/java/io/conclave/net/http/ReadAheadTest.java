package io.conclave.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.PiecewiseBody;
import io.conclave.reading.ReadThreads;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
    var responses =
        new LongResponses(budget, () -> KeySpace.initial(1), 1 << 20, new ReadThreads(2));
    var loaded = new CompletableFuture<Integer>();
    PiecewiseBody.Content content =
        (to, pieceBytes) ->
            loaded.complete(
                to.loaded(List.of(bytes).iterator(), each -> each, (each, unused) -> each).next());
    PiecewiseBody body =
        responses.open(Optional.of(budget.reserveAnyway(1)), content).orElseThrow();
    body.begin(() -> loaded.complete(-1));
    try {
      return loaded.join();
    } finally {
      body.close();
    }
  }
}
