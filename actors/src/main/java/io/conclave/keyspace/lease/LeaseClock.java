package io.conclave.keyspace.lease;

/**
 * Records when clients were unable to renew their leases, and derives from that when each lease
 * expires. The leader advances it and writes it to the log ({@code Command.ExpireLeases}). An
 * election changes only this record, whatever the number of leases.
 *
 * <p>Three rules give the deadline of a lease:
 *
 * <ol>
 *   <li>Time in which the cluster could not renew leases is a <i>pause</i> and does not count.
 *   <li>An election, or a pause as long as an election timeout, <i>extends</i> the lease to a whole
 *       TTL plus an election timeout from then, as in etcd ({@code lessor.go}, {@code Promote}).
 *   <li>Extensions between two renewals add at most twice that much, so frequent elections do not
 *       keep an abandoned lease alive.
 * </ol>
 *
 * <p>For example, a lease of 10 s is renewed at 0 s, and the election timeout is 1 s. The leader is
 * lost from 4 s to 6 s: the lease now expires at 6 + 10 + 1 = 17 s. However many elections follow,
 * it expires at 10 + 2 × 11 = 32 s at the latest, plus all pauses.
 *
 * <p>All values are milliseconds, and all moments are cluster time.
 *
 * @param confirmedAt when a quorum last confirmed the leader; only leases that were due by then may
 *     expire
 * @param pausedMillis the sum of all pauses
 * @param resumedAt when the latest pause ended
 * @param extendedAt when leases were last extended
 * @param electionMillis the election timeout of the leader that extended them
 */
public record LeaseClock(
    long confirmedAt, long pausedMillis, long resumedAt, long extendedAt, long electionMillis) {
  /** The clock of a cluster that has not recorded anything: no lease is paused or extended. */
  public static final LeaseClock ZERO = new LeaseClock(0, 0, 0, 0, 0);

  private static final int FULL_EXTENSIONS_MAX = 2;

  /** Returns this clock after the cluster was able to renew leases until {@code now}. */
  public LeaseClock runningUntil(long now) {
    return new LeaseClock(now, pausedMillis, resumedAt, extendedAt, electionMillis);
  }

  /** Returns this clock after a pause from {@link #confirmedAt} until {@code now}. */
  public LeaseClock pausedUntil(long now) {
    long paused = pausedMillis + Math.max(0, now - confirmedAt);
    return new LeaseClock(now, paused, now, extendedAt, electionMillis);
  }

  /** Returns this clock with all leases extended from {@link #confirmedAt}. */
  public LeaseClock extended(long electionTimeoutMillis) {
    return new LeaseClock(confirmedAt, pausedMillis, resumedAt, confirmedAt, electionTimeoutMillis);
  }

  /** Returns when {@code lease} expires unless it is renewed, paused or extended again. */
  public long deadline(Lease lease) {
    long unextended = unextendedDeadline(lease);
    if (extendedAt <= lease.renewedAt()) {
      return unextended;
    }
    return Math.clamp(extendedAt + extension(lease), unextended, deadlineMax(lease));
  }

  /** Returns the deadline beyond which no election extends {@code lease}. */
  public long deadlineMax(Lease lease) {
    return unextendedDeadline(lease) + FULL_EXTENSIONS_MAX * extension(lease);
  }

  /** Returns {@code lease} scheduled for its present deadline, which stays the same. */
  public Lease rescheduled(Lease lease) {
    return lease.scheduled(pausedMillis - pausedSinceRenewal(lease), deadline(lease));
  }

  private long extension(Lease lease) {
    return lease.millis() + electionMillis;
  }

  private long unextendedDeadline(Lease lease) {
    return lease.renewedAt() + lease.millis() + pausedSinceRenewal(lease);
  }

  /** A pause reaches the log after its end, so it may have begun or ended before the renewal. */
  private long pausedSinceRenewal(Lease lease) {
    return Math.max(
        0, Math.min(pausedMillis - lease.pausedBefore(), resumedAt - lease.renewedAt()));
  }
}
