package io.conclave.member;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Counts the messages with entries in one direction, and computes their recent rate (spec
 * v2-cluster §8). Thread-safe.
 */
public final class AppendRate {
  /** Number of recent messages over which the rate is computed. */
  static final int SAMPLES = 200;

  private static final long SILENCE_NANOS = 1_000_000_000L;
  private static final double NANOS_A_SECOND = 1e9;

  private final Deque<Sample> samples = new ArrayDeque<>();
  private long sampledBytes;
  private long total;

  private record Sample(long nanos, long bytes) {}

  /**
   * The count and the rates at one moment.
   *
   * @param total number of messages so far
   * @param messagesPerSecond recent message rate; 0 after a second without messages
   * @param bytesPerSecond recent byte rate; 0 after a second without messages
   */
  public record Reading(long total, double messagesPerSecond, double bytesPerSecond) {}

  /** Counts a message of {@code size} bytes at {@code nowNanos}, on the monotonic clock. */
  synchronized void count(long size, long nowNanos) {
    total++;
    if (samples.size() == SAMPLES) {
      sampledBytes -= samples.poll().bytes();
    }
    samples.add(new Sample(nowNanos, size));
    sampledBytes += size;
  }

  /** The rate as of {@code nowNanos}. */
  public synchronized Reading read(long nowNanos) {
    if (!samples.isEmpty() && nowNanos - samples.getLast().nanos() > SILENCE_NANOS) {
      samples.clear();
      sampledBytes = 0;
    }
    long spanNanos = samples.isEmpty() ? 0 : samples.getLast().nanos() - samples.getFirst().nanos();
    if (spanNanos <= 0) {
      return new Reading(total, 0, 0);
    }
    double seconds = spanNanos / NANOS_A_SECOND;
    return new Reading(total, samples.size() / seconds, sampledBytes / seconds);
  }
}
