package io.conclave.testkit.bench;

import static io.conclave.testkit.bench.Side.CONCLAVE;
import static io.conclave.testkit.bench.Side.ETCD;
import static io.conclave.testkit.bench.Side.PREVIOUS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.testkit.bench.page.Comparison;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class SamplesTest {
  private final Samples samples = new Samples(List.of(CONCLAVE, PREVIOUS, ETCD), Scale.FULL);

  @Test
  void everySecondRoundHasTheReverseOrder() throws Exception {
    var turns = new AtomicInteger();
    samples.inRounds(3, turn -> turn.cost("place", turns.incrementAndGet()));
    assertEquals(
        List.of(
            new Comparison(
                "place",
                false,
                List.of(1.0, 6.0, 7.0),
                List.of(2.0, 5.0, 8.0),
                List.of(3.0, 4.0, 9.0),
                List.of())),
        samples.rows());
  }

  @Test
  void fewerThanThreeRoundsAreRefused() {
    assertThrows(IllegalArgumentException.class, () -> samples.inRounds(2, turn -> {}));
  }

  @Test
  void aSideWithAFailedRoundIsNotCompared() throws Exception {
    samples.inRounds(
        3,
        turn -> {
          turn.rate("puts", turn.side == PREVIOUS && turn.round == 1 ? Double.NaN : 5);
          turn.p99("puts", turn.side == ETCD ? 9 : turn.round);
        });
    List<Double> fives = List.of(5.0, 5.0, 5.0);
    assertEquals(
        List.of(new Comparison("puts", true, fives, List.of(), fives, List.of(1.0, 9.0))),
        samples.rows());
  }
}
