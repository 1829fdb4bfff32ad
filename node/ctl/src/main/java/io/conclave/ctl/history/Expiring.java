package io.conclave.ctl.history;

import io.conclave.go.TypedDuration;
import java.time.Duration;

/** Decides how an undo treats keys that had a v2 TTL, or a lease that has ended. */
public sealed interface Expiring {
  /** The keys are reported and left as they are. */
  record Skip() implements Expiring {}

  /** They are restored and no longer expire. */
  record Permanent() implements Expiring {}

  /** They are restored with one new lease. */
  record Leased(long seconds) implements Expiring {}

  /**
   * Parses {@code skip}, {@code permanent} or a duration.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  static Expiring parse(String text) {
    if (text.equals("skip")) {
      return new Skip();
    }
    if (text.equals("permanent")) {
      return new Permanent();
    }
    String problem = "--expiring takes skip, permanent, or a TTL of at least 1s, such as 10m";
    Duration ttl;
    try {
      ttl = TypedDuration.parse(text);
    } catch (IllegalArgumentException malformed) {
      throw new IllegalArgumentException(problem, malformed);
    }
    if (ttl.toSeconds() < 1) {
      throw new IllegalArgumentException(problem);
    }
    return new Leased(Math.ceilDiv(ttl.toMillis(), 1000));
  }
}
