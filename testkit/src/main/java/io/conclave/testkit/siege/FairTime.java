package io.conclave.testkit.siege;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A timestamp with the machine's CPU counters. Two of them give the time that a process could have
 * used, which excludes the share that went to other processes or to waiting for the disk. Time
 * limits measured this way do not fail because the machine is busy.
 *
 * @param nanos the monotonic clock
 * @param ticks total ticks of all processors, in any state
 * @param forProcess ticks in which the processors ran the process or were idle
 */
record FairTime(long nanos, long ticks, long forProcess) {
  private static final Path MACHINE = Path.of("/proc/stat");

  /**
   * Number of counters used from /proc/stat: user, nice, system, idle, iowait, irq, softirq, steal.
   */
  private static final int KINDS_OF_TICKS = 8;

  private static final int IDLE = 4;

  /** Position of the user time in /proc/PID/stat, after the name. The system time follows it. */
  private static final int USER = 11;

  /** Returns the current timestamp. If the process has ended, the CPU counters are 0 (unknown). */
  static FairTime now(long pid) {
    long nanos = System.nanoTime();
    try {
      String[] machine = Files.readAllLines(MACHINE).getFirst().split(" +");
      String process = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
      String[] own = process.substring(process.lastIndexOf(')') + 2).split(" ");
      long ticks = 0;
      for (int i = 1; i <= KINDS_OF_TICKS; i++) {
        ticks += Long.parseLong(machine[i]);
      }
      long used = Long.parseLong(own[USER]) + Long.parseLong(own[USER + 1]);
      return new FairTime(nanos, ticks, used + Long.parseLong(machine[IDLE]));
    } catch (IOException unknown) {
      return new FairTime(nanos, 0, 0);
    }
  }

  /** Returns how much of the time until {@code later} the process could have used. */
  Duration until(FairTime later) {
    long all = later.nanos - nanos;
    boolean known = ticks > 0 && later.ticks > ticks;
    double share = known ? (double) (later.forProcess - forProcess) / (later.ticks - ticks) : 1;
    return Duration.ofNanos(Math.round(all * Math.clamp(share, 0, 1)));
  }
}
