package io.conclave.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.PiecewiseBody;
import io.conclave.reading.ReadThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the memory for the values of long responses. */
final class ReadAheadTest {
  private final ResponseBudget budget = new ResponseBudget(1 << 20, Duration.ofHours(1));
  private final LongResponses responses =
      new LongResponses(budget, () -> KeySpace.initial(1), 1 << 20, new ReadThreads(2));

  /** Takes the readers' part, and the share of small responses beside it. */
  private void fillBudget() {
    assertTrue(budget.reserve(7 << 17).isPresent());
    for (int i = 0; i < 4; i++) {
      assertTrue(budget.reserve(1 << 15).isPresent());
    }
  }

  @Test
  void admittedResponsesThatFillTheBudgetStillLoadValuesOfAnySize() {
    fillBudget();
    List<Integer> sizes = IntStream.rangeClosed(1, 64).mapToObj(i -> i * 30_000).toList();
    List<CompletableFuture<Integer>> loads =
        sizes.stream()
            .map(
                size -> CompletableFuture.supplyAsync(() -> load(size), Thread::startVirtualThread))
            .toList();
    assertEquals(sizes, loads.stream().map(CompletableFuture::join).toList());
  }

  @Test
  void theReadersOfOneValueShareItsMemory() {
    fillBudget();
    Bytes value = Bytes.utf8("one");
    List<PiecewiseBody> readers = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      var loaded = new CompletableFuture<Integer>();
      readers.add(
          responses.open(
              budget.reserveAnyway(1),
              (to, pieceBytes) -> {
                loaded.complete(load(to, value, 1 << 17)); // all of the spare memory
                to.put(value);
                to.put(value); // it waits for the connection, and so keeps the value
              }));
      readers.getLast().begin(() -> {});
      assertEquals(1 << 17, loaded.join());
    }
    assertTrue(budget.reserve(1).isEmpty());
    readers.forEach(PiecewiseBody::close);
    assertEquals(1 << 17, load(1 << 17));
  }

  private static int load(PiecewiseBody to, Bytes value, int bytes) {
    return to.loaded(
            List.of(bytes).iterator(),
            each -> each,
            (each, reads) -> reads.bytesOrNull(value) == null ? null : each)
        .next();
  }

  private int load(int bytes) {
    var loaded = new CompletableFuture<Integer>();
    PiecewiseBody.Content content =
        (to, pieceBytes) -> loaded.complete(load(to, Bytes.utf8("own"), bytes));
    PiecewiseBody body = responses.open(budget.reserveAnyway(1), content);
    body.begin(() -> loaded.complete(-1));
    try {
      return loaded.join();
    } finally {
      body.close();
    }
  }
}
