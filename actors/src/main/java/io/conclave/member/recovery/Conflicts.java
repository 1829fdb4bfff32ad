package io.conclave.member.recovery;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The {@link Conflict}s that one member knows, at most one for each directory and leader. Members
 * that accept each other exchange the open ones, and respond with those that they know to be
 * settled. So one member's {@link Ancestry} or one command settles a conflict for all, and new
 * members inherit it.
 *
 * <p>Not thread-safe.
 */
public final class Conflicts {
  private static final int RECORDS_MAX = 32;

  /** A new conflict is reported after this many ticks, because a peer may be able to settle it. */
  private static final int INQUIRY_TICKS = 3;

  private final Predicate<Ancestry.Mark> isIncluded;

  /** Each record with its age in ticks, the oldest first. */
  private final Map<Conflict, Integer> records = new LinkedHashMap<>();

  /**
   * @param isIncluded whether this member has every acknowledged write up to a mark
   */
  public Conflicts(List<Conflict> stored, Predicate<Ancestry.Mark> isIncluded) {
    this.isIncluded = isIncluded;
    stored.forEach(each -> records.put(each, INQUIRY_TICKS));
  }

  /** Merges a record, and returns what is then known about its directory. */
  public Conflict merge(Conflict heard) {
    Optional<Conflict> known = records.keySet().stream().filter(heard::hasBranchOf).findAny();
    if (known.isPresent()
        && known.get().covers(heard)
        && !(heard.isSettled() && heard.covers(known.get()))) {
      return known.get();
    }
    int age =
        known.filter(old -> !old.isSettled()).map(old -> records.getOrDefault(old, 0)).orElse(0);
    known.ifPresent(records::remove);
    if (records.size() >= RECORDS_MAX) {
      records.keySet().stream().filter(Conflict::isSettled).findFirst().ifPresent(records::remove);
    }
    Conflict merged = isIncluded.test(heard.newest()) ? heard.settled() : heard;
    if (records.size() < RECORDS_MAX) {
      records.put(merged, age);
    }
    return merged;
  }

  /** Settles the conflicts whose writes this member has received meanwhile. */
  public void tick() {
    records.replaceAll((conflict, age) -> Math.min(age + 1, INQUIRY_TICKS));
    open().stream()
        .filter(conflict -> isIncluded.test(conflict.newest()))
        .map(Conflict::settled)
        .forEach(this::merge);
  }

  /** Settles the chosen open conflicts for the operator, and returns them. */
  public List<Conflict> giveUp(Predicate<Conflict> chosen) {
    List<Conflict> settled =
        open().stream().filter(chosen).map(Conflict::asCommitted).map(Conflict::settled).toList();
    settled.forEach(this::merge);
    return settled;
  }

  public List<Conflict> all() {
    return List.copyOf(records.keySet());
  }

  public List<Conflict> open() {
    return records.keySet().stream().filter(conflict -> !conflict.isSettled()).toList();
  }

  /** Returns the conflicts that only the operator can settle. */
  public List<Conflict> reported() {
    return open().stream().filter(each -> records.getOrDefault(each, 0) >= INQUIRY_TICKS).toList();
  }

  /** Leaves out those that have only grown, as they do with each write of a side that runs. */
  public List<Conflict> reportedSince(List<Conflict> earlier) {
    return reported().stream().filter(now -> earlier.stream().noneMatch(now::hasBranchOf)).toList();
  }
}
