package io.conclave.ctl.process;

import java.time.Duration;
import java.util.Optional;

/**
 * The state of this process's key in the queue of a lock: when the key was last renewed, and
 * whether it is gone. Thread-safe.
 */
public final class LockState {
  /** The TTL of a lock whose command is stopped at its loss, unless the user sets another one. */
  public static final long TTL_SECONDS = 30;

  /** The key is renewed this often within its TTL, so that a failed renewal can be repeated. */
  public static final int RENEWALS = 6;

  /** The pause before a failed request is repeated, and between two checks of the state. */
  public static final Duration PAUSE = Duration.ofMillis(200);

  /** The reason for the loss of a lock whose key is gone. */
  public static final String KEY_GONE = "its key has expired or was deleted";

  private final Duration ttl;
  private volatile Optional<String> loss = Optional.empty();

  /** The time at which the last successful renewal was sent. The TTL began no earlier. */
  private volatile long renewedNanos;

  /** Asks a quorum whether the key still exists. */
  @FunctionalInterface
  public interface Check {
    boolean isHeld() throws Failure;
  }

  /** Creates the state of a key whose TTL was requested at {@code sentNanos}. */
  public LockState(Duration ttl, long sentNanos) {
    this.ttl = ttl;
    this.renewedNanos = sentNanos;
  }

  /** Records that a renewal which was sent at {@code sentNanos} has succeeded. */
  public void renewed(long sentNanos) {
    renewedNanos = sentNanos;
  }

  /** Records that the lock is lost. The first reason is kept. */
  public synchronized void lose(String reason) {
    loss = loss.or(() -> Optional.of(reason));
  }

  public boolean isLost() {
    return loss.isPresent();
  }

  /** Returns whether so little of the TTL is left that the holder must begin to stop its work. */
  public boolean isExpiring() {
    return nanosUntilLeft(ttl.dividedBy(3)) <= 0;
  }

  /** Returns the time until the holder's work must have ended, shortly before the key expires. */
  long nanosUntilKill() {
    return nanosUntilLeft(ttl.dividedBy(10));
  }

  private long nanosUntilLeft(Duration rest) {
    return renewedNanos + ttl.minus(rest).toNanos() - System.nanoTime();
  }

  /**
   * Confirms that the lock was held until now. A failed check is repeated until the key may have
   * expired.
   *
   * @throws Failure if the lock is lost, or if that is unknown
   */
  public void confirm(Check check) throws Failure {
    while (!isLost()) {
      try {
        if (check.isHeld()) {
          return;
        }
        lose(KEY_GONE);
      } catch (Failure notNow) {
        if (nanosUntilKill() <= 0 || Thread.currentThread().isInterrupted()) {
          throw new Failure(
              Failure.SERVER,
              notNow.getMessage()
                  + "\nThe command has succeeded, but it is unknown whether it held the lock to its"
                  + " end.");
        }
        Console.pause(PAUSE);
      }
    }
    throw failure("another client may have held it while the command ran");
  }

  /** Returns the failure that reports the loss of the lock, and its consequence. */
  public Failure failure(String consequence) {
    String reason = loss.orElse("it could not be renewed in time");
    return new Failure(
        Failure.SERVER, "Error: the lock is lost, because " + reason + "; " + consequence);
  }
}
