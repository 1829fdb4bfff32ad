package io.conclave.testkit.bench;

import java.io.IOException;
import java.util.EnumMap;
import java.util.Map;

/**
 * The result of one round on one target.
 *
 * @param perSecond successful responses (for watches: delivered events) per second
 * @param steady latencies of all responses except the first of each keep-alive connection
 * @param first latencies of those first responses, from the start of connecting; empty when every
 *     request has a connection of its own
 * @param failures number of failed requests, by kind
 */
record LoadResult(
    double perSecond, LatencyRecorder steady, LatencyRecorder first, Map<Failure, Long> failures) {

  long responses() {
    return steady.count() + first.count();
  }

  /** Returns this result, or throws if a request to that server has failed. */
  LoadResult requireSuccess(String server) throws IOException {
    if (!failures.isEmpty()) {
      throw new IOException(server + ": " + Failure.describe(failures));
    }
    return this;
  }

  /** Merges the results of two threads that ran concurrently. */
  LoadResult plus(LoadResult other) {
    LatencyRecorder bothSteady = new LatencyRecorder();
    bothSteady.add(steady);
    bothSteady.add(other.steady);
    LatencyRecorder bothFirst = new LatencyRecorder();
    bothFirst.add(first);
    bothFirst.add(other.first);
    Map<Failure, Long> bothFailures = new EnumMap<>(Failure.class);
    bothFailures.putAll(failures);
    other.failures.forEach((kind, count) -> bothFailures.merge(kind, count, Long::sum));
    return new LoadResult(perSecond + other.perSecond, bothSteady, bothFirst, bothFailures);
  }
}
