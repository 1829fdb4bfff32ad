package io.conclave.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kills, restarts and partitions in one cluster, which each test leaves to the reset as it is. */
@Tag("slow")
final class FaultsTest {
  @RegisterExtension
  static final ConclaveExtension etcd =
      ConclaveExtension.builder()
          .withNodes(3)
          .withAdditionalArgs("--election-timeout=2000") // so that a stall causes no election
          .withResetBetweenTests()
          .build();

  @Test
  void aKilledLeaderResetsItsClientsAndIsReplacedAndReturnsWithItsData() throws IOException {
    Member old = etcd.leader();
    Http.set(old, "/before", "value=1");
    try (Socket watch = Http.watch(old, "/never")) {
      old.kill();
      assertThrows(SocketException.class, () -> watch.getInputStream().read());
    }
    assertFalse(old.isRunning());
    assertThrows(ConnectException.class, () -> Http.watch(old, "/never"));

    Member next = etcd.awaitLeader();
    assertNotEquals(old, next);
    Http.set(next, "/after", "value=2");
    old.restart();
    assertTrue(Http.has(old, "/before"));
    assertTrue(Http.has(old, "/after"));
  }

  @Test
  void aStoppedMemberEndsItsWatchesInOrder() throws IOException {
    Member old = etcd.leader();
    try (Socket watch = Http.watch(old, "/seen")) {
      Http.set(old, "/seen", "value=event");
      Http.readThrough(watch, "event");
      old.stop();
      String rest = new String(watch.getInputStream().readAllBytes(), UTF_8);
      assertTrue(rest.endsWith("\r\n0\r\n\r\n"), rest);
    }
    assertNotEquals(old, etcd.awaitLeader());
  }

  @Test
  @Tag("gate")
  void membersRestartOneByOneAfterAllWereKilled() {
    Http.set(etcd.leader(), "/kept", "value=1");
    List<URI> endpoints = etcd.clientEndpoints();
    etcd.members().forEach(Member::kill);

    etcd.member(2).restart();
    var refusal = assertThrows(IllegalStateException.class, etcd::awaitLeader);
    assertTrue(refusal.getMessage().contains("no member reaches a quorum"), refusal.getMessage());
    etcd.member(1).restart();
    assertTrue(Http.has(etcd.member(2), "/kept"));

    etcd.restart(0, TimeUnit.SECONDS);
    assertTrue(Http.has(etcd.member(0), "/kept"));
    assertEquals(endpoints, etcd.clientEndpoints());
  }

  @Test
  @Tag("gate")
  void anIsolatedLeaderIsReplacedAndCatchesUpAfterwards() {
    Member old = etcd.leader();
    Fault cut = etcd.isolate(old);
    Member next = etcd.awaitLeader();
    assertNotEquals(old, next);
    Http.set(next, "/missed", "value=1");
    assertFalse(Http.has(old, "/missed"));

    cut.close();
    etcd.awaitLeader();
    assertTrue(Http.has(old, "/missed?quorum=true"));
  }

  @Test
  void aLinkStaysCutUntilAllFaultsOnItAreClosed() {
    Member a = etcd.member(0);
    Member b = etcd.member(1);
    etcd.member(2).kill();
    Fault first = etcd.partition(a, b);
    Fault second = etcd.partition(List.of(b), List.of(a, etcd.member(2)));
    first.close();
    first.close();
    assertThrows(IllegalStateException.class, etcd::awaitLeader);

    second.close();
    Http.set(etcd.awaitLeader(), "/healed", "value=1");
  }

  @Test
  void aCutHoldsBackTheBytesOfClientsUntilItIsClosed() throws IOException {
    Member member = etcd.member(0);
    try (Socket watch = Http.watch(member, "/late")) {
      Fault cut = member.cutClients();
      Http.set(etcd.member(1), "/late", "value=arrived");
      etcd.advanceTime(Duration.ZERO); // all members have applied the write now
      watch.setSoTimeout(200);
      assertThrows(SocketTimeoutException.class, () -> watch.getInputStream().read());

      cut.close();
      watch.setSoTimeout(60_000);
      assertTrue(Http.readThrough(watch, "arrived").contains("/late"));
    }
  }

  @Test
  @Tag("gate")
  void timeAdvancesWithoutTheMembersThatAreCutOff() {
    Member old = etcd.leader();
    Http.lease(old, 1, 600, "/lock");
    etcd.advanceTime(Duration.ZERO);
    Fault cut = etcd.isolate(old);
    etcd.advanceTime(Duration.ofMinutes(11));
    for (Member member : etcd.members()) {
      assertEquals(member == old, Http.has(member, "/lock"), member.name());
    }

    cut.close();
    etcd.advanceTime(Duration.ZERO);
    assertFalse(Http.has(old, "/lock"));
  }

  @Test
  void advancedTimeSurvivesAnElection() {
    Http.set(etcd.leader(), "/ttl", "value=1&ttl=3600");
    etcd.advanceTime(Duration.ofMinutes(40));
    etcd.leader().kill();
    assertTrue(Http.has(etcd.awaitLeader(), "/ttl"));
    etcd.advanceTime(Duration.ofMinutes(20));
    assertFalse(Http.has(etcd.leader(), "/ttl"));
  }

  @Test
  void aResetHealsAndRestartsEverything() {
    Http.set(etcd.leader(), "/old", "value=1");
    etcd.member(0).kill();
    etcd.isolate(etcd.member(1));
    etcd.member(2).cutClients();
    etcd.reset();
    for (Member member : etcd.members()) {
      assertEquals(404, Http.get(member, "/old").statusCode());
    }
    assertEquals(2, etcd.followers().size());
  }

  @Test
  void aPartitionNeedsTwoDifferentSides() {
    assertThrows(
        IllegalArgumentException.class, () -> etcd.partition(etcd.member(0), etcd.member(0)));
    assertThrows(IllegalArgumentException.class, () -> etcd.partition(List.of(), etcd.members()));
  }
}
