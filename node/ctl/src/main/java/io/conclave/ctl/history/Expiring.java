package io.conclave.ctl.history;

import io.conclave.go.TypedDuration;
import java.util.Optional;

/** Decides how an undo treats keys that had a v2 TTL, or a lease that has ended. */
public sealed interface Expiring {
  /** The keys are reported and left as they are. */
  record Skip() implements Expiring {}

  /** They are restored and no longer expire. */
  record Permanent() implements Expiring {}

  /** They are restored with one new lease. */
  record Leased(long seconds) implements Expiring {}

  /** Parses {@code skip}, {@code permanent} or a duration of at least a second. */
  static Optional<Expiring> parse(String text) {
    if (text.equals("skip")) {
      return Optional.of(new Skip());
    }
    if (text.equals("permanent")) {
      return Optional.of(new Permanent());
    }
    try {
      return Optional.of(TypedDuration.parse(text))
          .filter(ttl -> ttl.toSeconds() >= 1)
          .map(ttl -> new Leased(Math.ceilDiv(ttl.toMillis(), 1000)));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }
}
