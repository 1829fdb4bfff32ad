package io.conclave.ctl.v3.etcd;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Sums up the writes of {@code check perf}, and judges them by etcdctl's limits. Thread-safe. */
final class PerfResults {
  private static final double RATE_SHARE_MIN = 0.9;
  private static final double SLOWEST_SECONDS_MAX = 0.5;
  private static final double DEVIATION_SECONDS_MAX = 0.1;
  private static final int ERROR_TEXTS_MAX = 20;

  private final Map<String, Long> errors = new TreeMap<>();
  private long count;
  private double sum;
  private double sumOfSquares;
  private double slowest;

  /** The result, with the lines that scripts expect of etcdctl. */
  record Verdict(boolean hasPassed, List<String> lines) {}

  synchronized void succeeded(double seconds) {
    count++;
    sum += seconds;
    sumOfSquares += seconds * seconds;
    slowest = Math.max(slowest, seconds);
  }

  synchronized void failed(String error) {
    boolean fits = errors.size() < ERROR_TEXTS_MAX || errors.containsKey(error);
    errors.merge(fits ? error : "other errors", 1L, Long::sum);
  }

  synchronized Verdict verdict(int wantedRate, double seconds) {
    double rate = count / seconds;
    double mean = sum / Math.max(1, count);
    double deviation = Math.sqrt(Math.max(0, sumOfSquares / Math.max(1, count) - mean * mean));
    boolean keepsUp = rate > RATE_SHARE_MIN * wantedRate;
    boolean isPrompt = slowest <= SLOWEST_SECONDS_MAX;
    boolean isSteady = deviation <= DEVIATION_SECONDS_MAX;
    boolean hasPassed = errors.isEmpty() && keepsUp && isPrompt && isSteady;

    List<String> lines = new ArrayList<>();
    if (!errors.isEmpty()) {
      lines.add("FAIL: too many errors");
      errors.forEach((text, times) -> lines.add("FAIL: ERROR(" + text + ") -> " + times));
    }
    lines.add(
        (keepsUp ? "PASS: Throughput is " : "FAIL: Throughput too low: ")
            + Math.round(rate)
            + " writes/s");
    lines.add(
        (isPrompt ? "PASS: Slowest request took " : "Slowest request took too long: ")
            + text(slowest));
    lines.add((isSteady ? "PASS: Stddev is " : "Stddev too high: ") + text(deviation));
    lines.add(hasPassed ? "PASS" : "FAIL");
    return new Verdict(hasPassed, lines);
  }

  private static String text(double seconds) {
    return String.format(Locale.ROOT, "%fs", seconds);
  }
}
