package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import io.conclave.junit.ConclaveExtension;
import io.conclave.testkit.commands.Etcdctl.Printed;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests {@code conclavectl du}, {@code quota} and {@code clients}, and what {@code doctor} says
 * about a store that is nearly full.
 */
@Tag("slow")
class DiskUsageTest {
  private static final String ROOT = "--username=root:pw";

  @RegisterExtension
  final ConclaveExtension etcd =
      ConclaveExtension.builder()
          .withAdditionalArgs("--quota-backend-bytes=1000000", "--bcrypt-cost=4")
          .build();

  private URI member;

  @BeforeEach
  void findMember() {
    member = etcd.member(0).clientEndpoint();
  }

  @Test
  void aFullPrefixRefusesWritesOfAllApisWithoutAnAlarm() throws Exception {
    assertTrue(ctl(128, "quota", "set", "/q", "1MB").contains("must end with a slash"));
    for (String size : List.of("0", "1.5", "1XB", "", "9999999999TB")) {
      assertTrue(ctl(128, "quota", "set", "/q/", size).contains("invalid size"));
    }
    ctl(0, "quota", "set", "/q/", "1.5KiB");
    ctl(0, "put", "/q/a", "v".repeat(1400));
    ctl(0, "put", "/other", "v".repeat(600_000));

    String refusal = "the prefix /q/ would exceed its quota of 1536 bytes";
    assertTrue(ctl(1, "put", "/q/b", "v".repeat(200)).contains(refusal));
    for (String api : List.of("/v1", "/v2")) {
      assertTrue(
          body(WireRequest.form("POST", api + "/keys/q/b", "value=" + "v".repeat(200)))
              .contains(refusal));
    }
    // This write does not fit the store either.
    assertTrue(ctl(1, "put", "/q/b", "v".repeat(600_000)).contains(refusal));
    assertEquals("", ctl(0, "alarm", "list"));
    Polling.await(
        () -> "the refusals of the client",
        () -> ctl(0, "clients", "-w", "json").contains("\"refusals\":4"));

    assertTrue(ctl(0, "du", "/q/").endsWith(ctl(0, "quota", "list")));
    JsonNode usage = JsonMappers.create().readTree(ctl(0, "du", "/q/", "-w", "json"));
    assertEquals(usage.required("live_bytes"), usage.at("/quotas/0/used_bytes"));
    assertTrue(
        body(WireRequest.get("/metrics"))
            .contains("conclave_prefix_quota_refusals_total{prefix=\"/q/\"} 3"));
    List<String> refused =
        body(WireRequest.get("/metrics"))
            .lines()
            .filter(
                line -> line.startsWith("conclave_grpc_over_quota_total") && !line.endsWith(" 0.0"))
            .toList();
    assertTrue(refused.size() == 1 && refused.getFirst().matches(".*Put.* 2.0"), refused::toString);

    ctl(0, "quota", "del", "/q/");
    assertTrue(ctl(1, "quota", "del", "/q/").contains("has no quota"));
    ctl(0, "put", "/q/b", "v".repeat(200));
    ctl(0, "lease", "grant", "600");
    assertEquals(
        List.of("total", "(not in the total: 1 lease)"), labels("du").reversed().subList(0, 2));
  }

  private String body(WireRequest request) throws IOException {
    return WireConnection.exchange(member, request, ProcessCluster.PATIENCE).body().utf8();
  }

  @Test
  @Tag("gate")
  void duAndDoctorNameTheLargestPrefixThatTheUserMayRead() throws Exception {
    for (int i = 0; i < 8; i++) {
      ctl(0, "put", "/registry/events/e" + i, "v".repeat(100_000));
    }
    ctl(0, "put", "/registry/pods/web", "v".repeat(50_000));
    ctl(0, "put", "/gone/a", "v".repeat(20_000));
    ctl(0, "del", "/gone/a");
    ctl(0, "put", "/odd\033[2J\n", "v");

    assertEquals(List.of("/registry/", "/gone/", "/odd\\x1b[2J\\x0a", "total"), labels("du"));
    assertEquals(
        List.of(
            "/registry/",
            "  /registry/events/",
            "  (others; raise --limit)",
            "(others; raise --limit)",
            "total"),
        labels("du", "--depth=2", "--limit=1"));
    assertEquals(List.of("/registry/pods/", "total"), labels("du", "/registry/po"));
    assertEquals(List.of("total"), labels("du", "/gone/", "--live-only"));
    assertTrue(
        ctl(0, "du", "/registry").matches("(?s).* 8 +7[89]\\d KiB .* 8  /registry/events/\n.*"));
    JsonNode gone = JsonMappers.create().readTree(ctl(0, "du", "-w", "json")).at("/children/1");
    assertEquals("/gone/", gone.get("name").asString());
    assertEquals(0, gone.get("keys").asLong());
    assertEquals(2, gone.get("recent_writes").asLong());
    assertTrue(gone.get("history_bytes").asLong() > 20_000);
    assertTrue(ctl(128, "du", "--limit=0").contains("--limit must be"));

    Polling.await(() -> "the finding", () -> run("doctor").output().contains("of the quota"));
    String finding = "the largest prefix is /registry/events/, with 8 keys and 94 % of the live";
    assertTrue(ctl(5, "doctor").contains(finding));
    WireRequest open = WireRequest.get("/v2/stats/cluster");
    assertFalse(
        WireConnection.exchange(member, open, ProcessCluster.PATIENCE)
            .body()
            .utf8()
            .contains("registry"));

    ctl(0, "user", "add", "root:pw");
    ctl(0, "user", "add", "ann:pw");
    ctl(0, "role", "add", "pods");
    ctl(0, "role", "grant", "pods", "--path=/registry/pods/*", "--read");
    ctl(0, "user", "grant", "ann", "--roles=pods");
    ctl(0, "auth", "enable");
    ctl(0, ROOT, "role", "revoke", "guest", "--path=/*", "--write");
    ctl(0, ROOT, "role", "remove", "guest");
    assertEquals(
        List.of("/registry/", "  /registry/pods/", "total"),
        labels("du", "--user=ann:pw", "--depth=2"));
    assertTrue(ctl(5, "doctor").contains("the largest prefix is unknown"));
    assertTrue(ctl(5, ROOT, "doctor").contains(finding));
    assertOnlyRootSeesClients();

    ctl(0, ROOT, "quota", "set", "/registry/pods/", "55000");
    String full = "the prefix /registry/pods/ uses";
    Polling.await(() -> "the full prefix", () -> ctl(5, ROOT, "doctor").contains(full));
    Polling.await(() -> "its count", () -> ctl(5, "doctor").contains("1 prefix is full"));
    assertFalse(ctl(5, "doctor").contains("/registry/"));
    String metrics = body(WireRequest.get("/metrics"));
    assertFalse(metrics.contains("/registry/"));
    assertEquals(3, metrics.lines().filter(line -> line.contains("{prefix=\"hidden-")).count());
  }

  private void assertOnlyRootSeesClients() {
    String odd = "odd \033[2J:pw";
    ctl(0, ROOT, "user", "add", odd);
    ctl(0, ROOT, "user", "grant", "odd \033[2J", "--roles=pods");
    ctl(0, "--username=" + odd, "get", "/registry/pods/web");
    String table = ctl(0, ROOT, "clients");
    assertTrue(table.contains("\nodd\\x20\\x1b[2J@127.0.0.1 "), table);
    assertTrue(ctl(0, ROOT, "clients", "-w", "json").contains("{\"name\":\"ann\","));
    assertTrue(ctl(4, "clients").contains("only root"));
    assertTrue(ctl(4, "--user=ann:pw", "clients").contains("only root"));
  }

  /** Returns the last column of the rows. */
  private List<String> labels(String... words) {
    List<String> lines = ctl(0, words).lines().toList();
    int column = lines.getFirst().indexOf("PREFIX");
    return lines.stream().skip(1).map(line -> line.substring(column)).toList();
  }

  private String ctl(int status, String... words) {
    Printed outcome = run(words);
    assertEquals(status, outcome.status(), outcome.output());
    return outcome.output();
  }

  private Printed run(String... words) {
    List<String> all =
        new ArrayList<>(List.of("--endpoints=" + member, "--timeout=60s", "--total-timeout=120s"));
    all.addAll(List.of(words));
    return Etcdctl.printed(Map.of(), all);
  }
}
