package io.conclave.testkit.torture;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * The requests of one holder about one lease, and the rules that their results must obey. Times are
 * milliseconds of the holder's monotonic clock. Safe for any thread.
 */
final class LeaseHistory {
  /** Members count cluster time in whole milliseconds, and lose a fraction with each entry. */
  private static final long ROUNDING_MILLIS = 10;

  private final long id;
  private final long ttlMillis;
  private final Queue<Step> steps = new ConcurrentLinkedQueue<>();

  enum Kind {
    /** A grant or a renewal was acknowledged. */
    RENEWED,
    /** A renewal was refused or got no response. */
    NOT_RENEWED,
    /** The holder stopped renewing. */
    RELEASED,
    /** The holder sent a revocation, whatever its outcome was. */
    REVOKING,
    /** A linearizable read found the lease or its keys. */
    PRESENT,
    /** A response showed that the lease or its keys no longer exist. */
    GONE
  }

  record Step(Kind kind, long sentMillis, long returnedMillis) {}

  LeaseHistory(long id, long ttlMillis) {
    this.id = id;
    this.ttlMillis = ttlMillis;
  }

  long id() {
    return id;
  }

  long ttlMillis() {
    return ttlMillis;
  }

  void add(Kind kind, long sentMillis, long returnedMillis) {
    steps.add(new Step(kind, sentMillis, returnedMillis));
  }

  boolean has(Kind kind) {
    return steps(kind).findAny().isPresent();
  }

  /** Call it when the holder has stopped waiting for the end of the lease. */
  Optional<String> violation() {
    if (!has(Kind.GONE)) {
      return problem("did not end after its holder had stopped renewing it");
    }
    long end = endMillis();
    if (steps(Kind.RENEWED, Kind.PRESENT).anyMatch(step -> step.sentMillis() > end)) {
      return problem("had ended at " + end + " ms, but the lease or its keys were found later");
    }
    long sinceRenewal = end - renewedMillis();
    if (sinceRenewal < ttlMillis - ROUNDING_MILLIS && !beganBeforeEnd(Kind.REVOKING)) {
      return problem("ended within " + sinceRenewal + " ms of an acknowledged renewal");
    }
    if (endedWhileHeld() && !holderStalled()) {
      return problem(
          "ended although its holder kept renewing it: last acknowledged at %d ms, gone at %d ms"
              .formatted(renewedMillis(), end));
    }
    return Optional.empty();
  }

  /** Whether the lease ended while its holder was stalled, which says nothing about the cluster. */
  boolean isUndecided() {
    return has(Kind.GONE) && endedWhileHeld() && holderStalled();
  }

  /** The lease and its steps, a line for each. */
  List<String> lines() {
    return Stream.concat(
            Stream.of(toString()),
            steps.stream().sorted(Comparator.comparingLong(Step::sentMillis)).map(Step::toString))
        .toList();
  }

  @Override
  public String toString() {
    return "lease " + id + " with a TTL of " + ttlMillis + " ms";
  }

  private Optional<String> problem(String what) {
    return Optional.of(this + " " + what);
  }

  /** The lease ended at this time or earlier. */
  private long endMillis() {
    return steps(Kind.GONE).mapToLong(Step::returnedMillis).min().orElseThrow();
  }

  /** The lease was last renewed at this time or later. */
  private long renewedMillis() {
    return steps(Kind.RENEWED).mapToLong(Step::sentMillis).max().orElseThrow();
  }

  private boolean endedWhileHeld() {
    return !beganBeforeEnd(Kind.RELEASED);
  }

  private boolean beganBeforeEnd(Kind kind) {
    long end = endMillis();
    return steps(kind).anyMatch(step -> step.sentMillis() <= end);
  }

  /** Whether the holder sent nothing for a quarter of the TTL since its last successful renewal. */
  private boolean holderStalled() {
    long end = steps(Kind.GONE).mapToLong(Step::sentMillis).min().orElseThrow();
    long[] attempts =
        steps(Kind.NOT_RENEWED, Kind.GONE).mapToLong(Step::sentMillis).sorted().toArray();
    long previous = renewedMillis();
    for (long attempt : attempts) {
      if (attempt <= end && attempt - previous > ttlMillis / 4) {
        return true;
      }
      previous = Math.max(previous, attempt);
    }
    return false;
  }

  private Stream<Step> steps(Kind... kinds) {
    return steps.stream().filter(step -> List.of(kinds).contains(step.kind()));
  }
}
