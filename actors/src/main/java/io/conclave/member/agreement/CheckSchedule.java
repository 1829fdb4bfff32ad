package io.conclave.member.agreement;

/**
 * When members compare their states.
 *
 * @param intervalNanos the time between two checks; 0 for no periodic checks
 * @param compactionIntervalNanos the same if the history was compacted since the last check
 */
public record CheckSchedule(AtStart atStart, long intervalNanos, long compactionIntervalNanos) {
  /** Whether a member begins a check when it starts, and whether its clients wait for that. */
  public enum AtStart {
    OFF,
    BACKGROUND,
    WAIT
  }

  boolean isDue(long nanosSinceCheck, boolean wasCompacted) {
    return (intervalNanos > 0 && nanosSinceCheck >= intervalNanos)
        || (wasCompacted
            && compactionIntervalNanos > 0
            && nanosSinceCheck >= compactionIntervalNanos);
  }
}
