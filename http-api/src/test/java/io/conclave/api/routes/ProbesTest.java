package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.diagnosis.Diagnosis;
import io.conclave.member.MemberView;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.loop.Obstacle;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Role;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The probes of etcd 3.5, at the metrics URLs and at the client URLs. */
final class ProbesTest {
  private static TestServer server;

  @BeforeAll
  static void start() {
    server = TestServer.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static String get(int port, String target) throws IOException {
    WireResponse answer = WireConnection.ask(port, "GET", target);
    return answer.status() + " " + answer.text();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/livez",
        "/livez/serializable_read",
        "/readyz",
        "/readyz?exclude=unknown",
        "/readyz/data_corruption",
        "/readyz/serializable_read",
        "/readyz/linearizable_read",
        "/readyz/non_learner"
      })
  void aHealthyMemberPassesEveryCheck(String target) throws IOException {
    assertEquals("200 ok\n", get(server.metricsPort(), target));
    assertEquals("200 ok\n", get(server.clientPort(), target));
    assertEquals(405, WireConnection.ask(server.metricsPort(), "POST", target).status());
  }

  @Test
  void aVerboseResponseListsTheChecksThatAreNotExcluded() throws IOException {
    assertEquals(
        "200 [+]serializable_read ok\n[+]linearizable_read ok\nok\n",
        get(server.metricsPort(), "/readyz?verbose&exclude=data_corruption&exclude=non_learner"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/",
        "/v2/keys/",
        "/v3/kv/range",
        "/v2/members",
        "/v2/backup",
        "/config/local/log",
        "/debug/vars",
        "/ui",
        "/livez/linearizable_read",
        "/readyz/",
        "/metrics/../v2/keys/"
      })
  void theMetricsUrlsServeNothingElse(String target) throws IOException {
    for (String method : List.of("GET", "POST", "PUT")) {
      assertEquals(404, WireConnection.ask(server.metricsPort(), method, target).status(), method);
    }
  }

  @Test
  void theMetricsHaveTheVersions() throws IOException {
    String metrics = get(server.metricsPort(), "/metrics");
    assertTrue(metrics.contains("\netcd_server_version{server_version=\"3.5.33\"} 1"), metrics);
    assertTrue(metrics.contains("\netcd_cluster_version{cluster_version=\"3.5\"} 1"), metrics);
  }

  @Test
  void underTheConventionsOfEtcd3TheClientUrlsRespondLikeTheMetricsUrls() throws IOException {
    try (TestServer etcd3 = TestServer.start("conclave.http.etcd3-conventions = on")) {
      int port = etcd3.clientPort();
      assertEquals("200 {\"health\":\"true\",\"reason\":\"\"}", get(port, "/health"));
      etcd3.loseLeader();
      for (String target : List.of("/health", "/livez?verbose", "/readyz", "/readyz/non_learner")) {
        assertEquals(get(etcd3.metricsPort(), target), get(port, target), target);
      }
      assertEquals(1, etcd3.metric("etcd_server_health_success"));
      assertEquals(2, etcd3.metric("etcd_server_health_failures"));
    }
  }

  @Test
  void aMemberWithoutALeaderIsAliveButNotReady() throws IOException {
    try (TestServer alone = TestServer.start()) {
      var view = alone.gateways().published().view();
      MemberView was = view.get();
      view.set(
          new MemberView(
              was.self(),
              was.clusterId(),
              Role.FOLLOWER,
              was.term(),
              MemberId.NONE,
              0,
              0,
              0,
              true));
      int port = alone.metricsPort();
      assertEquals("200 ok\n", get(port, "/livez"));
      assertEquals("200 ok\n", get(port, "/readyz?exclude=linearizable_read"));
      assertTrue(
          get(port, "/readyz").matches("(?s)503 .*\\[-]linearizable_read failed: no leader.*"));
      assertTrue(get(alone.clientPort(), "/readyz").startsWith("503 no leader"));
      assertEquals(
          "503 {\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n",
          get(port, "/health?serializable=false"));
      assertEquals(
          "200 {\"health\":\"true\",\"reason\":\"\"}", get(port, "/health?serializable=true"));
      assertEquals(
          "200 {\"health\": \"true\"}", get(alone.clientPort(), "/health?serializable=true"));
    }
  }

  @Test
  void aFullDiskFailsTheProbesButAnObstacleThatAReadDisprovesDoesNot() throws IOException {
    try (TestServer member = TestServer.start()) {
      var obstacle = member.gateways().published().obstacle();
      for (Obstacle outdated : List.of(Obstacle.NO_LEADER, Obstacle.NO_QUORUM, Obstacle.BEHIND)) {
        obstacle.set(Optional.of(outdated));
        assertEquals("200 ok\n", get(member.clientPort(), "/readyz"), outdated.name());
      }
      obstacle.set(Optional.of(Obstacle.DISK_FULL));
      assertEquals(
          "503 the disk is full, so the member stores no writes\n",
          get(member.clientPort(), "/readyz"));
      assertEquals("503 {\"health\": \"false\"}\n", get(member.clientPort(), "/health"));
      assertEquals("200 ok\n", get(member.clientPort(), "/livez"));
    }
  }

  @Test
  void aMemberThatAwaitsItsPromotionIsAliveAndGivesTheReason() throws IOException {
    try (TestServer added = TestServer.start()) {
      added.gateways().published().awaitsPromotion().set(true);
      int port = added.clientPort();
      for (String target : List.of("/readyz", "/version")) {
        assertEquals("503 " + Diagnosis.AWAITS_PROMOTION + "\n", get(port, target), target);
      }
      assertTrue(get(port, "/health").startsWith("503"));
      assertTrue(get(added.metricsPort(), "/health").contains(Diagnosis.AWAITS_PROMOTION));
      assertEquals("200 ok\n", get(port, "/livez"));
      assertTrue(get(port, "/health?serializable=true").startsWith("200"));
      assertTrue(get(port, "/v2/stats/cluster").contains("stop no other member"));
      assertEquals(503, WireConnection.ask(port, "GET", "/admin/cluster").status());
    }
  }

  @Test
  void onlyAMemberThatDiffersFromAMajorityStopsServing() throws IOException {
    try (TestServer member = TestServer.start()) {
      var agreement = member.gateways().published().agreement();
      int port = member.clientPort();
      agreement.set(new Agreement(Agreement.Verdict.NO_MAJORITY, 5));
      assertEquals("200 ok\n", get(member.metricsPort(), "/readyz"));
      assertTrue(get(port, "/readyz/data_corruption").contains("no majority agrees"));
      assertTrue(get(port, "/v2/keys/").startsWith("200"));
      assertEquals(1, member.metric("etcd_server_state_corrupt"));

      agreement.set(new Agreement(Agreement.Verdict.DIFFERS, 6));
      for (String target : List.of("/readyz", "/v2/keys/", "/v1/keys/a", "/v2/backup")) {
        assertEquals("503 " + Agreement.REFUSAL + "\n", get(port, target), target);
      }
      assertTrue(WireConnection.ask(port, "POST", "/v3/lease/leases").text().contains("differs"));
      assertTrue(
          WireConnection.ask(port, "POST", "/v3/maintenance/alarm").text().contains("CORRUPT"));
      assertTrue(get(member.metricsPort(), "/readyz").contains("[-]data_corruption"));
      assertEquals("200 ok\n", get(port, "/livez"));
    }
  }
}
