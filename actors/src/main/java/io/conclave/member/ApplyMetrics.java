package io.conclave.member;

import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.OperationCounts;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.metrics.Metrics;
import io.prometheus.metrics.model.snapshots.Unit;
import java.time.Duration;

/**
 * Updates the metrics of v3 operations and leases as commands are applied. The entries that a
 * starting member replays are not counted, because they would appear as a burst of activity. Used
 * only by the key space's thread.
 */
final class ApplyMetrics implements AppliedTree.Observer {
  /** The threshold of etcd's warning about a slow apply. */
  private static final long SLOW_NANOS = Duration.ofMillis(100).toNanos();

  private final Metrics metrics;
  private final OperationCounts operations;
  private final Publications published;

  private boolean isCounting;
  private long begunNanos;

  /** The number of leases after the commands of this batch, if none of them has expired. */
  private int expectedLeases;

  ApplyMetrics(Metrics metrics, Publications published) {
    this.metrics = metrics;
    this.operations = new OperationCounts(metrics.v3);
    this.published = published;
  }

  @Override
  public void batchBegins(KeySpace tree) {
    isCounting = published.caughtUp().isDone();
    expectedLeases = tree.leaseCount();
    begunNanos = System.nanoTime();
  }

  @Override
  public void commandApplied(Command command, Outcome outcome) {
    if (!isCounting) {
      return;
    }
    switch (outcome) {
      case Outcome.Operated operated -> operations.count(operated.result());
      case Outcome.Renewed renewed when isLeader() ->
          metrics.v3.leasesRenewed.add(renewed.seconds().stream().filter(ttl -> ttl > 0).count());
      case Outcome.Pruned pruned -> countRevoked(pruned.leases());
      case Outcome.Done done -> countLeaseChange(command);
      default -> {}
    }
  }

  private void countLeaseChange(Command command) {
    switch (command) {
      case Command.WithCaller withCaller -> countLeaseChange(withCaller.command());
      case Command.Grant grant -> {
        expectedLeases++;
        metrics.v3.leasesGranted.increment();
        metrics.v3.leaseTtls.observe(grant.seconds());
      }
      case Command.Revoke revoke -> countRevoked(1);
      default -> {}
    }
  }

  private void countRevoked(int leases) {
    expectedLeases -= leases;
    metrics.v3.leasesRevoked.add(leases);
  }

  @Override
  public void batchEnds(KeySpace tree) {
    if (!isCounting) {
      return;
    }
    long nanos = System.nanoTime() - begunNanos;
    int expired = expectedLeases - tree.leaseCount();
    if (expired > 0) {
      metrics.v3.leasesRevoked.add(expired);
      metrics.v3.leasesExpired.add(isLeader() ? expired : 0);
    }
    metrics.applies.observe(Unit.nanosToSeconds(nanos));
    if (nanos > SLOW_NANOS) {
      metrics.slowApplies.increment();
    }
  }

  private boolean isLeader() {
    return published.view().get().isLeader();
  }
}
