package io.conclave.metrics;

import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the rates and latencies of the last ten minutes, so that a page can draw them as soon as it
 * is opened. Thread-safe.
 */
public final class RecentRates {
  public static final Duration INTERVAL = Duration.ofSeconds(5);
  public static final int SAMPLES_MAX = 120;

  /**
   * The requests of one interval. The latencies are estimated from buckets, and are 0 if there was
   * no request.
   */
  public record Sample(double perSecond, double medianSeconds, double p99Seconds) {}

  private final Map<String, Series> series = new LinkedHashMap<>();
  private long sampledNanos;

  public RecentRates(Metrics metrics, long nowNanos) {
    this.sampledNanos = nowNanos;
    series.put("v3Reads", new Series(metrics.grpc.reads));
    series.put("v3Writes", new Series(metrics.grpc.writes));
    series.put("v3Transactions", new Series(metrics.grpc.transactions));
    series.put("v2Requests", new Series(metrics.httpSuccessful));
    series.put("proposals", new Series(metrics.proposals));
    series.put("syncs", new Series(metrics.journalAppends));
  }

  /** Adds a sample to each series. Call this once in each {@link #INTERVAL}. */
  public synchronized void sample(long nowNanos) {
    double seconds = (nowNanos - sampledNanos) / 1e9;
    // After a pause of the process, a scheduler makes up for the missed calls at once.
    if (seconds >= 1) {
      sampledNanos = nowNanos;
      series.values().forEach(one -> one.sample(seconds));
    }
  }

  /** Returns the samples of each series, oldest first. */
  public synchronized Map<String, List<Sample>> samples() {
    Map<String, List<Sample>> all = new LinkedHashMap<>();
    series.forEach((name, one) -> all.put(name, List.copyOf(one.samples)));
    return all;
  }

  /** The samples of one histogram, summed over its labels. */
  private static final class Series {
    private final Histogram histogram;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private long[] countsBefore = {};

    Series(Histogram histogram) {
      this.histogram = histogram;
    }

    void sample(double seconds) {
      if (samples.size() == SAMPLES_MAX) {
        samples.removeFirst();
      }
      List<HistogramDataPointSnapshot> points = histogram.collect().getDataPoints();
      if (points.isEmpty()) {
        samples.add(new Sample(0, 0, 0));
        return;
      }
      ClassicHistogramBuckets bounds = points.getFirst().getClassicBuckets();
      long[] counts = new long[bounds.size()];
      long[] added = new long[counts.length];
      long total = 0;
      for (int i = 0; i < counts.length; i++) {
        for (HistogramDataPointSnapshot point : points) {
          counts[i] += point.getClassicBuckets().getCount(i);
        }
        added[i] = counts[i] - (i < countsBefore.length ? countsBefore[i] : 0);
        total += added[i];
      }
      countsBefore = counts;
      samples.add(
          new Sample(
              total / seconds,
              duration(bounds, added, total * 0.5),
              duration(bounds, added, total * 0.99)));
    }

    /** Interpolates the duration of the request with this rank, as Prometheus does. */
    private static double duration(ClassicHistogramBuckets bounds, long[] counts, double rank) {
      double lower = 0;
      double left = rank;
      for (int i = 0; rank > 0 && i < counts.length - 1; i++) {
        if (left <= counts[i]) {
          return lower + (bounds.getUpperBound(i) - lower) * left / counts[i];
        }
        left -= counts[i];
        lower = bounds.getUpperBound(i);
      }
      return lower;
    }
  }
}
