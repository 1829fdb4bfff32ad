package io.conclave.metrics;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Counts the repairs of one member. Thread-safe. */
public final class Repairs {
  private final Map<Repair, Tally> tallies = new ConcurrentHashMap<>();

  /** The number of repairs of one kind, and the time of the last one on the wall clock. */
  public record Tally(long count, long lastMillis) {
    /** Returns the age of the last repair. One that is dated far in the future counts as old. */
    public long ageSeconds(long nowMillis) {
      return Math.abs(nowMillis - lastMillis) / 1000;
    }

    private Tally followedBy(Tally later) {
      return new Tally(count + later.count, later.lastMillis);
    }
  }

  /** Counts one repair. The caller logs it; {@code cause} is only for the {@link RepairTrace}. */
  public void add(Repair kind, String cause) {
    add(kind, 1, cause);
  }

  /** Counts several repairs, or none. */
  public void add(Repair kind, long count, String cause) {
    if (count > 0) {
      RepairTrace.write(kind, cause);
      tallies.merge(kind, new Tally(count, System.currentTimeMillis()), Tally::followedBy);
    }
  }

  /** Adds the repairs of the member's earlier processes. */
  public void addEarlier(Map<Repair, Tally> earlier) {
    earlier.forEach((kind, tally) -> tallies.merge(kind, tally, (now, old) -> old.followedBy(now)));
  }

  /** Returns the tallies of the kinds that have occurred. */
  public Map<Repair, Tally> tallies() {
    return Map.copyOf(tallies);
  }

  /** Returns the count of every kind, by its label. */
  Map<String, Long> counts() {
    Map<String, Long> counts = new HashMap<>();
    for (Repair kind : Repair.values()) {
      counts.put(kind.label(), tallies.getOrDefault(kind, new Tally(0, 0)).count());
    }
    return counts;
  }

  /** Returns the seconds since the last repair of the kinds that have occurred, by label. */
  Map<String, Long> ages() {
    long now = System.currentTimeMillis();
    Map<String, Long> ages = new HashMap<>();
    tallies.forEach((kind, tally) -> ages.put(kind.label(), tally.ageSeconds(now)));
    return ages;
  }
}
