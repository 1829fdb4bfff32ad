package io.conclave.testkit.sim;

import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks each expiry of a lease, in runs where no lease is revoked. A lease must not expire
 *
 * <ul>
 *   <li>while its holder keeps renewing it,
 *   <li>before the time that a response has promised,
 *   <li>within a TTL and an election timeout after an election, unless it was renewed since then or
 *       has used up its extensions.
 * </ul>
 */
final class LeaseRules {
  /** Tolerance for the rounding of cluster time to whole milliseconds. */
  private static final long TOLERANCE_MILLIS = 2;

  private final SimClock clock;
  private final long electionMillis;
  private final Map<Long, Long> electedMillisByTerm = new HashMap<>();
  private final Map<Long, Long> promisedMillisByLease = new HashMap<>();
  private final Set<Long> held = new HashSet<>();

  /** A reference tree that applies each entry when the first member does. */
  private final AppliedTree log;

  /** The cluster time of the first entry of the newest applied term. */
  private long termBegan;

  LeaseRules(SimClock clock, RunPlan plan) {
    this.clock = clock;
    this.electionMillis = plan.electionMicros() / 1000;
    this.log = new AppliedTree(KeySpace.initial(plan.history()), LogPosition.ORIGIN);
  }

  /**
   * Returns the longest life of an unrenewed lease, whatever the number of elections. Only time in
   * which it could have been renewed counts.
   */
  long lifeMillisMax(long ttlMillis) {
    return ttlMillis + 2 * (ttlMillis + electionMillis);
  }

  void elected(long term) {
    electedMillisByTerm.putIfAbsent(term, clock.nowMillis());
  }

  void hold(long lease) {
    held.add(lease);
  }

  void abandon(long lease) {
    held.remove(lease);
  }

  void promised(long lease, long untilMillis) {
    promisedMillisByLease.merge(lease, untilMillis, Math::max);
  }

  boolean exists(long lease) {
    return log.tree().lease(lease).isPresent();
  }

  /** Checks the expiries caused by {@code entry}. Called whenever a member applies an entry. */
  void applies(LogEntry entry) {
    if (entry.index() <= log.position().index()) {
      return;
    }
    if (entry.term() > log.position().term()) {
      termBegan = entry.clusterTime();
    }
    KeySpace before = log.tree();
    log.apply(List.of(entry));
    for (Lease lease : before.allLeases()) {
      if (!exists(lease.id())) {
        checkExpiry(lease, entry);
      }
    }
  }

  private void checkExpiry(Lease lease, LogEntry entry) {
    long id = lease.id();
    long now = clock.nowMillis() + TOLERANCE_MILLIS;
    SafetyChecker.check(!held.contains(id), "lease %d expires although it is being renewed", id);
    SafetyChecker.check(
        now >= promisedMillisByLease.getOrDefault(id, 0L), "lease %d expires before its time", id);
    long sinceElection = now - electedMillisByTerm.get(entry.term());
    SafetyChecker.check(
        sinceElection >= lease.millis() + electionMillis
            || lease.renewedAt() >= termBegan
            || entry.clusterTime() - lease.renewedAt() >= lifeMillisMax(lease.millis()),
        "lease %d expires %d ms after an election",
        id,
        sinceElection);
  }
}
