package io.conclave.member.loop;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * Measures how old the oldest committed write is that this member may lack. It compares its own log
 * with the commit indexes in the leader's reports, so it needs no common clock, and is accurate to
 * the interval of those reports. Without reports, any write since the last one may be missing.
 */
final class OwnLag {
  private static final int SAMPLES_MAX = 600;

  /** The reported commit indexes that this member has yet to store, the oldest first. */
  private final Deque<Sample> lacking = new ArrayDeque<>();

  private final long silenceMillis;
  private long heardMillis;
  private boolean hasHeard;

  private record Sample(long commitIndex, long millis) {}

  /**
   * Begins the measurement.
   *
   * @param newestEntryMillis the time of the newest entry in the log
   * @param silenceMillis the time after which the next report is overdue
   */
  OwnLag(long newestEntryMillis, long silenceMillis) {
    this.heardMillis = newestEntryMillis;
    this.silenceMillis = silenceMillis;
  }

  void leaderReported(long commitIndex, long nowMillis) {
    if (lacking.size() == SAMPLES_MAX) {
      lacking.add(new Sample(commitIndex, lacking.removeLast().millis));
    } else {
      // After a silence, the write may be as old as the previous report.
      lacking.add(new Sample(commitIndex, isSilent(nowMillis) ? heardMillis : nowMillis));
    }
    heardMillis = nowMillis;
    hasHeard = true;
  }

  /** Returns the lag, or empty if there is a leader that has not reported yet. */
  OptionalLong millis(long storedCommitIndex, boolean hasLeader, long nowMillis) {
    while (!lacking.isEmpty() && lacking.getFirst().commitIndex <= storedCommitIndex) {
      lacking.removeFirst();
    }
    if (hasLeader && !hasHeard) {
      return OptionalLong.empty();
    }
    long since =
        !lacking.isEmpty()
            ? lacking.getFirst().millis
            : isSilent(nowMillis) ? heardMillis : nowMillis;
    return OptionalLong.of(Math.max(0, nowMillis - since));
  }

  private boolean isSilent(long nowMillis) {
    return nowMillis - heardMillis > silenceMillis;
  }
}
