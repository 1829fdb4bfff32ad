package io.conclave.testkit.bench.page;

import java.math.BigDecimal;
import java.math.MathContext;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/**
 * One figure of this build, the previous release and etcd. A server has no values if it was not
 * measured, and otherwise one for each round, or the median and the extremes of its rounds.
 *
 * @param rate whether a higher value is better
 * @param p99 the 99th percentiles of Conclave's and etcd's latency in milliseconds, or empty
 */
public record Comparison(
    String figure,
    boolean rate,
    List<Double> conclave,
    List<Double> previous,
    List<Double> etcd,
    List<Double> p99) {
  /** Fewer rounds cannot tell a loss against the previous release from noise. */
  public static final int ROUNDS_MIN = 3;

  private static final double NOISE = 1.10;

  /** Drops unknown values, and digits that mean nothing. */
  public Comparison {
    conclave = rounded(conclave);
    previous = rounded(previous);
    etcd = rounded(etcd);
    p99 = rounded(p99);
  }

  private static List<Double> rounded(List<Double> values) {
    return values.stream()
        .filter(Double::isFinite)
        .map(value -> BigDecimal.valueOf(value).round(new MathContext(5)).doubleValue())
        .toList();
  }

  /** Returns Conclave's median divided by etcd's, which is not finite if one is missing. */
  double ratio() {
    return median(conclave) / median(etcd);
  }

  /** Returns how many times better than etcd Conclave is. */
  double lead() {
    return rate ? ratio() : 1 / ratio();
  }

  /** Whether every round is worse than all of the previous release, and the median clearly so. */
  boolean becameWorse() {
    if (conclave.isEmpty() || previous.size() < ROUNDS_MIN) {
      return conclave.isEmpty() && !previous.isEmpty();
    }
    List<Double> higher = rate ? previous : conclave;
    List<Double> lower = rate ? conclave : previous;
    return Collections.min(higher) > Collections.max(lower)
        && median(higher) > NOISE * median(lower);
  }

  /** Formats the median of the values. */
  static String text(List<Double> values) {
    return text(median(values), 3);
  }

  /** Formats a value with at most that many significant digits. */
  static String text(double value, int digits) {
    return Double.isFinite(value)
        ? new DecimalFormat("#,##0.####", DecimalFormatSymbols.getInstance(Locale.ROOT))
            .format(BigDecimal.valueOf(value).round(new MathContext(digits)))
        : "–";
  }

  /** Returns the middle value or the mean of the two middle ones, and NaN if there are none. */
  public static double median(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    return sorted.isEmpty()
        ? Double.NaN
        : (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
  }
}
