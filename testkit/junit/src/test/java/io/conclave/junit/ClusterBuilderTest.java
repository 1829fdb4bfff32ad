package io.conclave.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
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
  void aClosedClusterRefusesFurtherUse() {
    ConclaveCluster cluster = builder.start();
    Member member = cluster.member(0);
    cluster.close();
    cluster.close();
    assertThrows(IllegalStateException.class, cluster::clientEndpoints);
    assertThrows(IllegalStateException.class, member::restart);
  }

  @Test
  void flagsForTlsChangeTheSchemeOfTheEndpoints() {
    try (ConclaveCluster cluster = builder.withAdditionalArgs("--auto-tls").start()) {
      assertEquals("https", cluster.member(0).clientEndpoint().getScheme());
      var untrusted = assertThrows(RuntimeException.class, () -> Http.get(cluster.member(0), "/"));
      assertInstanceOf(SSLHandshakeException.class, untrusted.getCause());
    }
  }
}
