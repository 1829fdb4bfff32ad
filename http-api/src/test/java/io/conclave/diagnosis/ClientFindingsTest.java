package io.conclave.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.cluster.ClientSummary;
import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.net.clients.ClientId;
import io.conclave.net.clients.ClientReport;
import io.conclave.net.clients.ClientReport.Row;
import io.conclave.net.clients.Limit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ClientFindingsTest {
  @Test
  void theLargestHolderIsNamedNearALimit() {
    assertEquals(List.of(), findings(summary(List.of(row("job", 700, 0), row("app", 50, 0)))));
    String finding = findings(summary(List.of(row("app", 50, 0), row("job", 800, 0)))).getFirst();
    assertTrue(
        finding.startsWith("the client job@10.0.0.1 holds 80 % of a's limit on gRPC"), finding);
  }

  @Test
  void afterALeakTheRefusedClientIsNamed() {
    String finding =
        findings(summary(List.of(row("app", 50, 0), row("job", 0, 0, Limit.CALLS)))).getFirst();
    assertTrue(finding.matches("the client job@.* refused in the last minute.*"), finding);
  }

  @Test
  void anAnonymousSummaryKeepsTheFindingWithoutNames() {
    ClientSummary hidden = summary(List.of(row("job", 900, 0))).anonymous();
    assertFalse(hidden.toString().matches(".*(job|10.0.0.1).*"));
    assertTrue(findings(hidden).getFirst().startsWith("a client holds 90 %"));
  }

  @Test
  void aCrowdHidesNoBusyClientAndGapsAreExplained() {
    List<Row> rows = new ArrayList<>();
    for (int i = 0; i < 2000; i++) {
      rows.add(row("node" + i, 5000, 0));
    }
    rows.add(row("busy", 1, 300));
    ClusterClients all =
        ClusterClients.of(
            List.of(member("a", Optional.of(summary(rows))), member("b", Optional.empty())));
    assertEquals("busy", all.rows().getFirst().client().name());
    assertEquals(
        List.of(
            "a has reported the largest 1000 of its 2001 clients.",
            "the clients of b are unknown, because no current status of it has arrived."),
        all.gaps());
  }

  private static Row row(String name, long calls, double rate, Limit... refusedAt) {
    return new Row(
        new ClientId(name, "10.0.0.1"),
        1,
        calls,
        0,
        0,
        0,
        refusedAt.length,
        rate,
        0,
        0,
        Map.of(Limit.CALLS, calls),
        Set.of(refusedAt));
  }

  private static ClientSummary summary(List<Row> rows) {
    var use = new ClientReport.Use(rows.stream().mapToLong(Row::calls).sum(), 1000);
    return ClientFindings.summarize(new ClientReport(rows, Map.of(Limit.CALLS, use)));
  }

  private static List<String> findings(ClientSummary clients) {
    return Diagnosis.of(List.of(member("a", Optional.of(clients)))).findings();
  }

  private static MemberReport member(String id, Optional<ClientSummary> clients) {
    var status =
        new MemberStatus(MemberStatus.Role.LEADER, "1.2.0", Map.of(), Map.of())
            .withClients(clients);
    return new MemberReport(
        id,
        id,
        false,
        true,
        Optional.of(new KnownStatus(status, Duration.ZERO)),
        Optional.empty(),
        MemberReport.Contact.NONE,
        Optional.empty(),
        false,
        Map.of(),
        OptionalLong.empty());
  }
}
