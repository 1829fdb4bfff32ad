package io.conclave.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The kit refuses descriptions of clusters that it cannot obey. */
@Tag("slow")
final class ClusterBuilderTest {
  private final ClusterBuilder builder = ConclaveCluster.builder();

  @Test
  void refusesInvalidOptionsAtOnce() {
    assertThrows(IllegalArgumentException.class, () -> builder.withNodes(0));
    assertThrows(IllegalArgumentException.class, () -> builder.withNodes(10));
    assertThrows(IllegalArgumentException.class, () -> builder.withPrefix("../x"));
    assertThrows(IllegalArgumentException.class, () -> builder.withTimeout(Duration.ZERO));
    assertThrows(IllegalArgumentException.class, () -> builder.withAdditionalArgs("-name=x"));
    assertThrows(
        IllegalArgumentException.class, () -> builder.withAdditionalArgs("--data-dir", "x"));
    assertThrows(IllegalStateException.class, builder.withResetBetweenTests()::start);
  }

  @Test
  void aFlagThatTheServerRefusesFailsTheStartWithItsMessage() {
    builder.withNodes(3).withAdditionalArgs("--max-txn-opps=1");
    var refusal = assertThrows(IllegalArgumentException.class, builder::start);
    assertTrue(refusal.getMessage().contains("max-txn-opps"), refusal.getMessage());
  }

  @Test
  @Tag("gate")
  void aClosedClusterRefusesFurtherUse() {
    ConclaveCluster cluster = builder.start();
    Member member = cluster.member(0);
    cluster.close();
    cluster.close();
    assertThrows(IllegalStateException.class, cluster::clientEndpoints);
    assertThrows(IllegalStateException.class, member::restart);
  }

  @Test
  void aStartIsTriedThreeTimesIfAPortIsTaken() throws Exception {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String flag = "--listen-metrics-urls=http://127.0.0.1:" + taken.getLocalPort();
      var plan = new ClusterBuilder.Plan("c", "m", 1, List.of(flag), Duration.ofMinutes(1));
      var log = new ClusterLog();
      assertThrows(RuntimeException.class, () -> Members.found(plan, log));
      assertEquals(2, log.since(0).lines().filter(line -> line.contains("other ports")).count());
    }
  }

  @Test
  @Tag("gate")
  void flagsForTlsChangeTheSchemeOfTheEndpoints() {
    try (ConclaveCluster cluster = builder.withAdditionalArgs("--auto-tls").start()) {
      assertEquals("https", cluster.member(0).clientEndpoint().getScheme());
      var untrusted = assertThrows(RuntimeException.class, () -> Http.get(cluster.member(0), "/"));
      assertInstanceOf(SSLHandshakeException.class, untrusted.getCause());
    }
  }
}
