package io.conclave.keyspace;

import io.conclave.keyspace.command.KeyResult;
import io.conclave.metrics.V3Metrics;
import java.util.List;

/** Counts the v3 operations that have run, by the rules of etcd's {@code etcd_mvcc_*} metrics. */
public record OperationCounts(V3Metrics metrics) {
  /** Counts the operations that produced {@code result}. */
  public void count(KeyResult result) {
    if (countEach(result) > 1) {
      metrics.transactions.increment();
    }
  }

  /** Returns the number of operations, in which a transaction itself is not included. */
  private int countEach(KeyResult result) {
    switch (result) {
      case KeyResult.Found found -> metrics.ranges.increment();
      case KeyResult.Deferred deferred -> metrics.ranges.increment();
      case KeyResult.Written written -> metrics.puts.increment();
      case KeyResult.Deleted deleted -> metrics.deletes.increment();
      case KeyResult.Decided(boolean succeeded, List<KeyResult> results) -> {
        int operations = 0;
        for (KeyResult each : results) {
          operations += countEach(each);
        }
        return operations;
      }
    }
    return 1;
  }
}
