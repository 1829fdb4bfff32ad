package io.conclave.diagnosis;

import io.conclave.cluster.ClientSummary;
import io.conclave.cluster.ClientSummary.NearLimit;
import io.conclave.cluster.ClientUse;
import io.conclave.net.clients.ClientReport;
import io.conclave.net.clients.ClientReport.Row;
import io.conclave.net.clients.Limit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the clients in a member's table that an operator should know about. */
public final class ClientFindings {
  private static final int LISTED_MAX = 1000;
  private static final long NEAR_PERCENT = 80;

  private ClientFindings() {}

  /** Summarizes a table for the member's status. */
  public static ClientSummary summarize(ClientReport table) {
    List<ClientUse> all = table.rows().stream().map(ClientFindings::use).toList();
    return new ClientSummary(
        all.size(),
        Stream.of(Limit.values()).flatMap(limit -> nearLimit(table, limit).stream()).toList(),
        ClusterClients.ranked(all, use -> use).limit(LISTED_MAX).toList());
  }

  private static ClientUse use(Row row) {
    return ClientUse.of(
        row.id().name(),
        row.id().address(),
        column ->
            switch (column) {
              case CONNECTIONS -> row.connections();
              case CALLS -> row.calls();
              case WATCHES -> row.watches();
              case LEASE_GRANTS -> row.leaseGrants();
              case REQUESTS -> Math.round(row.requestsPerSecond());
              case RECEIVED -> Math.round(row.receivedBytesPerSecond());
              case SENT -> Math.round(row.sentBytesPerSecond());
              case REFUSALS -> row.refusals();
            });
  }

  /** Once a limit has room again, its largest holder may be innocent, so only refusals count. */
  private static Optional<NearLimit> nearLimit(ClientReport table, Limit limit) {
    ClientReport.Use use = table.limits().get(limit);
    long percent = use == null ? 0 : Math.round(100.0 * use.used() / use.max());
    return table.rows().stream()
        .filter(row -> percent >= NEAR_PERCENT || row.refusedAt().contains(limit))
        .max(
            Comparator.comparingDouble((Row row) -> table.share(row, limit))
                .thenComparingLong(Row::refusals))
        .map(row ->
            new NearLimit(
                limit.text(),
                row.id().toString(),
                Math.round(100 * table.share(row, limit)),
                percent,
                row.refusedAt().contains(limit)));
  }

  static String finding(String member, NearLimit near) {
    String client = near.client().isEmpty() ? "a client" : "the client " + near.client();
    boolean isAlone = 2 * near.heldPercent() >= near.usedPercent();
    String remedy =
        near.client().isEmpty()
            ? "only root sees which, so run 'conclavectl doctor --user root'"
            : "check %s for a leak with 'conclavectl clients', and follow docs/troubleshooting.md"
                .formatted(isAlone ? "it" : "them");
    return "%s holds %d %% of %s's limit on %s%s%s: %s."
        .formatted(
            client,
            near.heldPercent(),
            member,
            near.limit(),
            near.wasRefused() ? ", and was refused in the last minute" : "",
            isAlone ? "" : ". All clients hold " + near.usedPercent() + " %",
            remedy);
  }
}
