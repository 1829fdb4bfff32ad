package io.conclave.testkit.torture;

import static io.conclave.testkit.process.ProcessCluster.PATIENCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.TamperingRelay;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.waiting.Deadline;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Responses that are late but true are no violation. */
final class FalseAlarmsTest {
  /**
   * A holder has four renewals in a TTL, so here each one is acknowledged after the next is sent.
   */
  @Test
  @Tag("slow")
  @Tag("gate")
  void aHolderWithLateAcknowledgementsSeesItsLeaseEnd() throws Exception {
    try (var cluster = ConclaveCluster.start(1);
        var relay = delaying(Duration.ofMillis(1_300))) {
      List<URI> urls = List.of(relay.route(cluster.member(0).clientEndpoint()));
      var pace = new Pace(30);
      var ledger = new V3Ledger();
      var leases = new Leases(urls, PATIENCE, pace, 1, ledger, () -> System.nanoTime() / 1_000_000);
      var holder =
          new FutureTask<>(new LeaseHolder(leases, ledger, urls, PATIENCE, pace, 5, 1), true);
      Thread.ofVirtual().start(holder);
      try {
        Deadline.after(PATIENCE).await("a lease", () -> leases.acknowledged() > 0);
      } finally {
        pace.end();
      }
      holder.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      // The other rules depend on the machine: a stalled relay can let the lease expire.
      List<String> found = leases.violations();
      assertTrue(found.stream().noneMatch(one -> one.contains("did not end")), found::toString);
    }
  }

  @Test
  @Tag("slow")
  void membersAgreeWhileATtlFalls(@TempDir Path home) throws Exception {
    try (var cluster = ConclaveCluster.start(1);
        var relay = delaying(Duration.ofMillis(600))) {
      URI member = cluster.member(0).clientEndpoint();
      WireRequest set = WireRequest.form("PUT", "/v2/keys/torture/a", "value=1&ttl=900");
      assertEquals(201, WireConnection.exchange(member, set, PATIENCE).status());
      assertEquals(
          Optional.empty(),
          new TreeAgreement(List.of(relay.route(member), member), PATIENCE).check(home));
    }
  }

  @Test
  void valuesAndWhetherAKeyExpiresAreStillCompared() {
    JsonNode expiring = listing("'value':'1','ttl':5,'expiration':'x'");
    assertEquals(expiring, listing("'value':'1','ttl':4,'expiration':'y'"));
    assertNotEquals(expiring, listing("'value':'2','ttl':5,'expiration':'x'"));
    assertNotEquals(expiring, listing("'value':'1'"));
  }

  private static JsonNode listing(String fields) {
    String json = "{'node':{'nodes':[{" + fields + "}]}}";
    return TreeAgreement.withoutTimesToLive(JsonResponse.parse(json.replace('\'', '"')));
  }

  private static TamperingRelay delaying(Duration delay) {
    return new TamperingRelay((request, piece) -> {
      Pace.sleep(delay);
      return piece;
    });
  }
}
