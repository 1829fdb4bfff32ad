package io.conclave.testkit.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three real processes are one store. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
@Order(3)
class ClusterProcessTest {
  private static final int STOPPED = 143;
  private static final String SHOW_ROLES = "--log-package-levels=raft=DEBUG";

  private static final Duration HANDOVER_TIMEOUT = Duration.ofMillis(300);

  /** Shared by all tests. Stopped members are restarted before each test. */
  private static ProcessCluster cluster;

  @TempDir private static Path home;

  @BeforeAll
  static void prepare() throws IOException {
    cluster = ProcessCluster.prepare(LaunchCommand.member(), 3, home);
  }

  @BeforeEach
  void form() throws Exception {
    cluster.form(SHOW_ROLES);
  }

  @AfterAll
  static void end() {
    cluster.close();
  }

  @Test
  void whatOneTakesAllServe() throws Exception {
    assertAllServeWhatOneTakes(cluster);
  }

  /** Without Pekko Cluster loaded, everything relies on Raft alone. */
  @Test
  @Tag("campaign")
  @Tag("gate")
  void pekkoClusterIsNotNeeded() throws Exception {
    LaunchCommand command = LaunchCommand.member(List.of("-Dconclave.cluster=off"));
    try (ProcessCluster without = ProcessCluster.prepare(command, 3, home.resolve("without"))) {
      without.form();
      assertAllServeWhatOneTakes(without);
    }
  }

  @Test
  @Tag("campaign")
  @Tag("gate")
  void aNewClusterTakesV3WritesBeforeItsLastFounderHasStarted() throws Exception {
    try (var late = ProcessCluster.prepare(LaunchCommand.member(), 3, home.resolve("late"))) {
      List<MemberProcess> quorum = late.others(late.member(3));
      for (MemberProcess founder : quorum) {
        late.start(founder);
      }
      for (MemberProcess founder : quorum) {
        late.awaitFact("readiness", () -> ProcessCluster.ask(founder, "/readyz").equals("ok\n"));
        WireRequest grant = WireRequest.form("POST", "/v3/lease/grant", "{\"TTL\":60}");
        String response =
            WireConnection.exchange(founder.clientUrl(), grant, ProcessCluster.PATIENCE)
                .body()
                .utf8();
        assertTrue(response.contains("\"TTL\":\"60\""), response);
      }
    }
  }

  private static void assertAllServeWhatOneTakes(ProcessCluster cluster) throws IOException {
    for (MemberProcess writer : cluster.members()) {
      String key = "from-" + writer.name();
      Keys.of(writer).set(key, "x");
      assertTrue(Keys.of(writer).holds(key, "x"), "own write unread");
      for (MemberProcess reader : cluster.members()) {
        assertEquals(Optional.of("x"), Keys.of(reader).quorumGet(key));
      }
    }
  }

  @Test
  void aKilledLeaderIsReplacedAndCatchesUp() throws Exception {
    Keys.of(cluster.member(1)).set("before", "1");
    MemberProcess leader = cluster.awaitLeader();
    leader.kill();
    for (MemberProcess survivor : cluster.others(leader)) {
      Keys.of(survivor).set("by-" + survivor.name(), "2");
      assertEquals(Optional.of("1"), Keys.of(survivor).quorumGet("before"));
    }
    cluster.start(leader, SHOW_ROLES);
    leader.awaitReady();
    String last = "by-" + cluster.others(leader).getLast().name();
    cluster.awaitFact("the old leader to catch up", () -> Keys.of(leader).holds(last, "2"));
  }

  @Test
  @Tag("campaign")
  @Tag("gate")
  void afterAllWereKilledTwoInAnyOrderAreEnough() throws Exception {
    for (int i = 0; i < 30; i++) {
      Keys.of(cluster.member(1 + i % 3)).set("k" + i, "v" + i);
    }
    for (MemberProcess member : cluster.members()) {
      member.kill();
    }
    List<MemberProcess> two = List.of(cluster.member(3), cluster.member(2));
    for (MemberProcess member : two) {
      cluster.start(member, SHOW_ROLES);
    }
    cluster.awaitReady(two);
    for (int i = 0; i < 30; i++) {
      assertEquals(Optional.of("v" + i), Keys.of(two.get(i % 2)).quorumGet("k" + i));
    }
    Keys.of(two.getFirst()).set("after", "restart");
    MemberProcess third = cluster.member(1);
    cluster.start(third, SHOW_ROLES);
    third.awaitReady();
    cluster.awaitFact("the third to catch up", () -> Keys.of(third).holds("after", "restart"));
  }

  /** Retries only after a stop that took long enough for the handover to time out. */
  @Test
  void aStoppingLeaderHandsOver() throws Exception {
    for (int stops = 1; !handsOver(); stops++) {
      assertTrue(stops < 5, cluster::lastWords);
      cluster.form(SHOW_ROLES);
    }
  }

  private static boolean handsOver() throws Exception {
    MemberProcess leader = cluster.awaitLeader();
    Keys.of(leader).set("before", "1");
    List<MemberProcess> survivors = cluster.others(leader);
    long told = survivors.stream().mapToLong(ClusterProcessTest::timesTold).sum();
    assertEquals(STOPPED, leader.terminate());
    for (MemberProcess survivor : survivors) {
      Keys.of(survivor).set("after-" + survivor.name(), "2");
      assertEquals(Optional.of("1"), Keys.of(survivor).quorumGet("before"));
    }
    Duration stop =
        Duration.between(timeOf(leader, "node: stopping"), timeOf(leader, "node: stopped"));
    boolean wasLate = stop.compareTo(HANDOVER_TIMEOUT) >= 0;
    assertTrue(stop.isPositive(), leader::logTail);
    boolean handedOver = survivors.stream().mapToLong(ClusterProcessTest::timesTold).sum() > told;
    assertTrue(handedOver || wasLate, cluster::lastWords);
    return handedOver;
  }

  /** Returns the time of the last line in the member's log that ends with this text. */
  private static LocalDateTime timeOf(MemberProcess member, String text) {
    List<String> lines = member.log().lines().filter(line -> line.endsWith(text)).toList();
    assertFalse(lines.isEmpty(), member::logTail);
    String[] words = lines.getLast().split(" ", 3);
    return LocalDateTime.parse(words[0] + "T" + words[1]);
  }

  /**
   * Returns how often leadership was transferred to this member. The target of a transfer skips the
   * pre-vote; a member that detects a lost leader does not.
   */
  private static long timesTold(MemberProcess member) {
    String before = "";
    long times = 0;
    for (String line : member.log().lines().filter(each -> each.contains(" role=")).toList()) {
      times += line.contains(" role=CANDIDATE") && !before.contains(" role=PRE_CANDIDATE") ? 1 : 0;
      before = line;
    }
    return times;
  }
}
