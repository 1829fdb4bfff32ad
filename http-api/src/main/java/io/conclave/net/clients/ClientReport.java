package io.conclave.net.clients;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** An immutable copy of a member's {@link ClientTable}. Its rows have no order. */
public record ClientReport(List<Row> rows, Map<Limit, Use> limits) {
  public ClientReport {
    rows = List.copyOf(rows);
    limits = Map.copyOf(limits);
  }

  /**
   * One client. Grants, requests and refusals are counted since it entered the table, and the rates
   * cover the last five to ten seconds.
   *
   * @param calls the gRPC calls and HTTP requests in progress
   * @param watches the open watches of all APIs
   * @param held how much the client holds of each limit that it uses
   * @param refusedAt the limits at which it was refused in the last minute
   */
  public record Row(
      ClientId id,
      long connections,
      long calls,
      long watches,
      long leaseGrants,
      long requests,
      long refusals,
      double requestsPerSecond,
      double receivedBytesPerSecond,
      double sentBytesPerSecond,
      Map<Limit, Long> held,
      Set<Limit> refusedAt) {
    public Row {
      held = Map.copyOf(held);
      refusedAt = Set.copyOf(refusedAt);
    }
  }

  /** The use of a limit by all clients. It exceeds {@code max} while the reserve is in use. */
  public record Use(long used, long max) {}

  /** Returns the part of a limit that a client holds, where 1 is all of it. */
  public double share(Row row, Limit limit) {
    Use use = limits.get(limit);
    return use == null ? 0 : (double) row.held().getOrDefault(limit, 0L) / Math.max(1, use.max());
  }
}
