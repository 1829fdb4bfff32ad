package io.conclave.keyspace.state;

import java.util.ArrayList;
import java.util.List;

/**
 * Samples of the revision over cluster time, from which a retention period is turned into a
 * revision. They are replicated state, so they survive restarts and leader changes.
 *
 * <p>There is at most one sample for each second. Older samples are thinned out as long as the gaps
 * stay below a twentieth of their age, so that ten years of writes take about 500 samples.
 *
 * @param samples ordered by time
 */
public record RevisionTimes(List<Sample> samples) {
  static final RevisionTimes NONE = new RevisionTimes(List.of());

  private static final long RESOLUTION_MILLIS = 1000;
  private static final int GAPS_PER_AGE = 20;

  /** The store had reached {@code revision} at {@code clusterTime}, in milliseconds. */
  public record Sample(long clusterTime, long revision) {}

  public RevisionTimes {
    samples = List.copyOf(samples);
  }

  /** Whether a sample is due between two consecutive log entries with these cluster times. */
  static boolean isSampledBetween(long earlier, long later) {
    return later / RESOLUTION_MILLIS > earlier / RESOLUTION_MILLIS;
  }

  /** Adds the newest sample, unless the revision is unchanged, and thins out the older ones. */
  RevisionTimes with(Sample newest) {
    if (!samples.isEmpty() && samples.getLast().revision() == newest.revision()) {
      return this;
    }
    List<Sample> kept = new ArrayList<>(samples.size() + 1);
    for (int i = 0; i < samples.size(); i++) {
      long next = (i + 1 < samples.size() ? samples.get(i + 1) : newest).clusterTime();
      long gapMax = (newest.clusterTime() - next) / GAPS_PER_AGE;
      if (kept.isEmpty() || next - kept.getLast().clusterTime() > gapMax) {
        kept.add(samples.get(i));
      }
    }
    kept.add(newest);
    return new RevisionTimes(kept);
  }

  /** Returns the revision of the newest sample up to {@code clusterTime}, or 0 if there is none. */
  long revisionAt(long clusterTime) {
    for (Sample sample : samples.reversed()) {
      if (sample.clusterTime() <= clusterTime) {
        return sample.revision();
      }
    }
    return 0;
  }
}
