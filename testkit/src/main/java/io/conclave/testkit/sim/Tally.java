package io.conclave.testkit.sim;

import java.util.ArrayList;
import java.util.List;

/** Counts how often each {@link CountedEvent} occurred. Not thread-safe. */
public final class Tally {
  private final long[] counts = new long[CountedEvent.values().length];

  void count(CountedEvent happening) {
    counts[happening.ordinal()]++;
  }

  public void add(Tally other) {
    for (int i = 0; i < counts.length; i++) {
      counts[i] += other.counts[i];
    }
  }

  public long of(CountedEvent happening) {
    return counts[happening.ordinal()];
  }

  /** Returns the events that never occurred. */
  public List<CountedEvent> missing() {
    List<CountedEvent> missing = new ArrayList<>();
    for (CountedEvent happening : CountedEvent.values()) {
      if (of(happening) == 0) {
        missing.add(happening);
      }
    }
    return missing;
  }

  /** Returns one line per event, with its count. */
  @Override
  public String toString() {
    StringBuilder lines = new StringBuilder();
    for (CountedEvent happening : CountedEvent.values()) {
      lines.append("%12d  %s%n".formatted(of(happening), happening));
    }
    return lines.toString();
  }
}
