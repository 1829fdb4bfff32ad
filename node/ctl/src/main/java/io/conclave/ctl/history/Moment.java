package io.conclave.ctl.history;

import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.time.TypedTime;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;

/** A point in the history, as a user names it: a revision or a time. */
public sealed interface Moment {
  /** A revision, which is above 0. */
  record Revision(long number) implements Moment {}

  /** A time. Only the end of a unit that has begun can be in the future. */
  record Time(Instant instant) implements Moment {}

  /**
   * Parses a revision or a {@link TypedTime}.
   *
   * @param local the zone of local times, if it is known
   * @param isEnd whether a time means the end of the typed unit, and not its start
   * @throws IllegalArgumentException with a message for the user
   */
  static Moment parse(String given, Instant now, Optional<ZoneId> local, boolean isEnd) {
    if (given.strip().matches("0*[1-9]\\d{0,17}")) {
      return new Revision(Long.parseLong(given.strip()));
    }
    Optional<TypedTime> typed = TypedTime.parse(given, now, local);
    if (typed.isEmpty()) {
      throw new IllegalArgumentException(
          ("\"%s\" is neither a revision above 0 nor a time; examples are 1200,"
                  + " 2026-03-01T14:30:00Z, '2026-03-01 14:30', 'yesterday 14:30 UTC' and 10m")
              .formatted(TerminalText.line(given)));
    }
    TypedTime time = typed.get();
    if (time.first().isAfter(now)) {
      ZoneId zone = local.orElse(ZoneOffset.UTC);
      throw new IllegalArgumentException(
          "%s is in the future; it is now %s"
              .formatted(LocalZone.format(time.first(), zone), LocalZone.format(now, zone)));
    }
    return new Time(isEnd ? time.last() : time.first());
  }
}
