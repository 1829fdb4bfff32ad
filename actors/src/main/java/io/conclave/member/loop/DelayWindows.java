package io.conclave.member.loop;

import io.conclave.raft.core.RaftOptions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Measures how much of its time a member loses to late ticks and slow journal writes, in windows of
 * one election timeout. A window ends at a tick, so one pause spoils one window however long it is.
 * All times are monotonic nanoseconds.
 */
final class DelayWindows {
  private static final int WINDOWS = 10;
  private static final int BAD_WINDOWS_MIN = 8;
  private static final int BAD_FROM_PERCENT = 25;
  private static final int GOOD_BELOW_PERCENT = 5;

  /** The judgement of one window. */
  enum Grade {
    GOOD,
    FAIR,
    BAD
  }

  private record Window(Grade grade, long lateNanos, long delayedNanos, long nanos) {}

  private final long tickNanos;
  private final long windowNanos;
  private final long writeNanosMax;
  private final long gapNanosMax;
  private final Deque<Window> recent = new ArrayDeque<>();
  private OptionalLong writeStart = OptionalLong.empty();
  private long windowStart;
  private long lastTick;
  private long countedUntil;
  private long delayedNanos;
  private long lateNanos;

  DelayWindows(RaftOptions.Timing timing, long tickNanos, long now) {
    this.tickNanos = tickNanos;
    this.windowNanos = timing.electionTicks() * tickNanos;
    this.writeNanosMax = timing.heartbeatTicks() * tickNanos / 2;
    // By default, even punctual ticks are half a heartbeat interval apart.
    this.gapNanosMax = Math.max(writeNanosMax, tickNanos + tickNanos / 2);
    this.windowStart = now;
    this.lastTick = now;
    this.countedUntil = now;
  }

  long ticksIn(long nanos) {
    return nanos / tickNanos;
  }

  void writeBegan(long now) {
    writeStart = OptionalLong.of(now);
  }

  void writeEnded(long now) {
    countDelay(writeDelay(now), now);
    writeStart = OptionalLong.empty();
  }

  /** Records a tick of the timer, and returns the grade of the window that it ends, if any. */
  Optional<Grade> tick(long now) {
    long gap = now - lastTick;
    long late = gap > gapNanosMax ? gap - tickNanos : 0;
    lastTick = now;
    lateNanos += late;
    countDelay(Math.max(late, writeDelay(now)), now);
    return now - windowStart < windowNanos ? Optional.empty() : Optional.of(endWindow(now));
  }

  private long writeDelay(long now) {
    long nanos = now - writeStart.orElse(now);
    return nanos > writeNanosMax ? nanos : 0;
  }

  /** Counts a delay that lasts until now, without the part that is counted already. */
  private void countDelay(long nanos, long now) {
    if (nanos > 0) {
      delayedNanos += Math.min(nanos, now - countedUntil);
      countedUntil = now;
    }
  }

  private Grade endWindow(long now) {
    long nanos = now - windowStart;
    Grade grade = gradeOf(100 * delayedNanos / nanos);
    recent.addLast(new Window(grade, lateNanos, delayedNanos, nanos));
    if (recent.size() > WINDOWS) {
      recent.removeFirst();
    }
    windowStart = now;
    countedUntil = now;
    delayedNanos = 0;
    lateNanos = 0;
    return grade;
  }

  private static Grade gradeOf(long delayedPercent) {
    if (delayedPercent >= BAD_FROM_PERCENT) {
      return Grade.BAD;
    }
    return delayedPercent < GOOD_BELOW_PERCENT ? Grade.GOOD : Grade.FAIR;
  }

  /** Whether the last ten windows were good. */
  boolean isPunctual() {
    return count(Grade.GOOD) == WINDOWS;
  }

  /** Whether at least eight of the last ten windows were bad. */
  boolean isSlow() {
    return count(Grade.BAD) >= BAD_WINDOWS_MIN;
  }

  /** Whether late ticks took at least half of each of eight of the last ten windows. */
  boolean isStarved() {
    return recent.stream().filter(window -> 2 * window.lateNanos >= window.nanos).count()
        >= BAD_WINDOWS_MIN;
  }

  private long count(Grade grade) {
    return recent.stream().filter(window -> window.grade == grade).count();
  }

  /** Returns the main cause and its remedy for the log, while the member {@link #isSlow}. */
  String explain() {
    long delayed = recent.stream().mapToLong(Window::delayedNanos).sum();
    long late = recent.stream().mapToLong(Window::lateNanos).sum();
    long percent = 100 * delayed / recent.stream().mapToLong(Window::nanos).sum();
    return 2 * late >= delayed
        ? "it was paused or busy for "
            + percent
            + "% of the time: check its processor limit, load and memory"
        : "it waited for slow journal writes for " + percent + "% of the time: check its disk";
  }
}
