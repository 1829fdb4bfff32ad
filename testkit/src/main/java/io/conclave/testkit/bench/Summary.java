package io.conclave.testkit.bench;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * What all rounds of one row came to on one target. Latencies are in milliseconds.
 *
 * @param perSecond throughput of the rounds
 * @param p50 half of the latencies of a round are at most this
 * @param p99 99 % of them
 * @param p999 99.9 % of them
 * @param longest of all latencies of a round
 * @param firstP50 half of the first answers on kept connections; subscriptions for watches
 * @param firstMax the slowest first answer
 * @param processorMicros of the server for each answer; NaN if it doesn't tell
 * @param residentBytes of the server after the last round; NaN if it doesn't tell
 * @param failures failed requests of all rounds together
 */
record Summary(
    Row row,
    Target target,
    Spread perSecond,
    Spread p50,
    Spread p99,
    Spread p999,
    Spread longest,
    Spread firstP50,
    Spread firstMax,
    Spread processorMicros,
    double residentBytes,
    Map<Failure, Long> failures) {

  /**
   * @param processorMicros of the rounds
   */
  static Summary of(
      Row row,
      Target target,
      List<LoadResult> rounds,
      List<Double> processorMicros,
      double residentBytes) {
    Map<Failure, Long> failures = new EnumMap<>(Failure.class);
    for (LoadResult round : rounds) {
      round.failures().forEach((kind, count) -> failures.merge(kind, count, Long::sum));
    }
    return new Summary(
        row,
        target,
        spread(rounds, LoadResult::perSecond),
        spread(rounds, round -> millis(round.steady().nanosAt(0.5))),
        spread(rounds, round -> millis(round.steady().nanosAt(0.99))),
        spread(rounds, round -> millis(round.steady().nanosAt(0.999))),
        spread(rounds, round -> millis(round.steady().maxNanos())),
        spread(rounds, round -> millis(round.first().nanosAt(0.5))),
        spread(rounds, round -> millis(round.first().maxNanos())),
        Spread.of(processorMicros),
        residentBytes,
        failures);
  }

  private static Spread spread(List<LoadResult> rounds, ToDoubleFunction<LoadResult> figure) {
    return Spread.of(rounds.stream().mapToDouble(figure).boxed().toList());
  }

  private static double millis(long nanos) {
    return nanos / 1e6;
  }
}
