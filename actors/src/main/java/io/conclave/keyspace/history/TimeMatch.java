package io.conclave.keyspace.history;

import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Decides which revision a time means, from changes in any order. The times of changes fall when a
 * clock is set back or another leader takes over, so the history may pass one time twice.
 */
public final class TimeMatch {
  private final long time;
  private Optional<Dated> firstLater = Optional.empty();
  private Optional<Dated> lastEarlier = Optional.empty();

  /** A revision and its time, in milliseconds since 1970. */
  public record Dated(long revision, long time) {}

  public TimeMatch(long time) {
    this.time = time;
  }

  /** Takes a change into account, unless its time is 0, which means unknown. */
  public void add(long revision, long changedAt) {
    if (changedAt > time) {
      if (firstLater.isEmpty() || revision < firstLater.get().revision) {
        firstLater = Optional.of(new Dated(revision, changedAt));
      }
    } else if (changedAt != 0 && (lastEarlier.isEmpty() || revision > lastEarlier.get().revision)) {
      lastEarlier = Optional.of(new Dated(revision, changedAt));
    }
  }

  /** Returns the lowest revision that is dated after the time. */
  public Optional<Dated> firstLater() {
    return firstLater;
  }

  /** Returns the highest revision that is not dated after the time. */
  public Optional<Dated> lastEarlier() {
    return lastEarlier;
  }

  /** Returns the lowest revision that the time can mean, in a history that ends at {@code last}. */
  public long lowest(long last) {
    return firstLater.map(later -> later.revision - 1).orElse(last);
  }

  /** Returns the highest such revision, which differs only if the time is ambiguous. */
  public long highest(long last) {
    return Math.max(lowest(last), lastEarlier.map(Dated::revision).orElse(0L));
  }

  /** Returns a message with the candidates if the time can mean several revisions. */
  public Optional<String> ambiguity(LongFunction<String> format) {
    if (lowest(Long.MAX_VALUE) == highest(Long.MAX_VALUE)) {
      return Optional.empty();
    }
    Dated later = firstLater.orElseThrow();
    Dated earlier = lastEarlier.orElseThrow();
    return Optional.of(
        ("%s is ambiguous, because a leader's clock was wrong: revision %d is dated %s, but the"
                + " newer revision %d is dated %s. Give a revision instead: %d if the first clock"
                + " was ahead, or %d if the second was behind")
            .formatted(
                format.apply(time),
                later.revision,
                format.apply(later.time),
                earlier.revision,
                format.apply(earlier.time),
                earlier.revision,
                later.revision - 1));
  }
}
