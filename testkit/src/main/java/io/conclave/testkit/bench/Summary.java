package io.conclave.testkit.bench;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * The results of all rounds of one row on one target. Latencies are in milliseconds.
 *
 * @param perSecond throughput of a round
 * @param p50 median latency of a round
 * @param p99 99th percentile latency of a round
 * @param p999 99.9th percentile latency of a round
 * @param longest highest latency of a round
 * @param firstP50 median latency of the first responses on keep-alive connections; for watches, of
 *     the subscriptions
 * @param firstMax latency of the slowest first response
 * @param processorMicros the server's CPU time per response; NaN if it reports none
 * @param residentBytes the server's resident memory after the last round; NaN if it reports none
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
   * @param processorMicros the server's CPU time per response in each round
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
