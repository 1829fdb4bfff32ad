package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Comparison;
import java.util.Collections;
import java.util.List;

/** The median and the extremes of one figure over all rounds. */
record Spread(double median, double min, double max) {

  /**
   * Sums up the rounds; an even number of them has the mean of the two middle ones as its median.
   *
   * @throws IllegalArgumentException when there are none
   */
  static Spread of(List<Double> rounds) {
    if (rounds.isEmpty()) {
      throw new IllegalArgumentException("no rounds");
    }
    return new Spread(Comparison.median(rounds), Collections.min(rounds), Collections.max(rounds));
  }
}
