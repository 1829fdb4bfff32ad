package io.conclave.ctl.history;

import io.conclave.net.grpc.Change;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * Selects changes by their revision or time, their user and their action.
 *
 * @param after the exclusive start, which is the target of an undo
 * @param since the inclusive start; a filter has at most one start
 * @param until the inclusive end
 * @param actions empty for all
 */
public record ChangeFilter(
    Optional<Moment> after,
    Optional<Moment> since,
    Optional<Moment> until,
    Optional<String> user,
    Set<String> actions) {

  /** Selects all changes after a moment. */
  public static ChangeFilter after(Moment target) {
    return new ChangeFilter(
        Optional.of(target), Optional.empty(), Optional.empty(), Optional.empty(), Set.of());
  }

  /** Whether every change from the start on is selected. */
  public boolean selectsAllFromStart() {
    return until.isEmpty() && !hasUserOrAction();
  }

  boolean hasUserOrAction() {
    return user.isPresent() || !actions.isEmpty();
  }

  boolean matchesUserAndAction(Change change) {
    return user.map(change.user()::equals).orElse(true)
        && (actions.isEmpty() || actions.contains(change.action()));
  }

  /** Returns the lowest selected revision, or 0 if the filter has no start. */
  long firstRevision(Store store) throws StoreFailure {
    if (after.isPresent()) {
      return store.revisionAt(after.get()) + 1;
    }
    if (since.isEmpty()) {
      return 0;
    }
    return switch (since.get()) {
      case Moment.Revision(long number) -> number;
      case Moment.Time(Instant time) -> store.revisionBefore(time) + 1;
    };
  }

  static void requireReached(long revision, long current) throws StoreFailure {
    if (revision > current) {
      throw new StoreFailure(
          "revision %d is in the future; the store is at revision %d".formatted(revision, current));
    }
  }
}
