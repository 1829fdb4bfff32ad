package io.conclave.testkit.torture;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.torture.PeerRelay.Link;
import io.conclave.testkit.torture.PeerRelay.Stream;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests connections that break without notice, as when a machine loses power or a router loses its
 * tables. The kernel gives up on them only after 15 minutes.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
class ForgottenConnectionsTest {
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(15);

  @TempDir private Path home;

  @Test
  void membersMakeNewConnectionsWhenTheirOldOnesLeadNowhere() throws Exception {
    TorturePlan plan =
        new TorturePlan(3, Duration.ofMinutes(1), List.of(), 1, 0, 0, 0, false, List.of());
    try (TortureCluster cluster = TortureCluster.prepare(Server.CONCLAVE, plan, home)) {
      cluster.form();
      for (int from = 0; from < plan.members(); from++) {
        for (int to = 0; to < plan.members(); to++) {
          cluster.link(from, to, Link.FORGOTTEN);
        }
      }
      for (URI member : cluster.clientUrls()) {
        assertTrue(takesWrites(member, "1"), "no write through " + member);
      }
    }
  }

  /** Only one connection breaks. The others keep working, so no member appears silent. */
  @Test
  void membersMissASingleConnectionThatLeadsNowhere() throws Exception {
    TorturePlan plan =
        new TorturePlan(3, Duration.ofMinutes(1), List.of(), 1, 0, 0, 0, false, List.of());
    try (TortureCluster cluster = TortureCluster.prepare(Server.CONCLAVE, plan, home)) {
      cluster.form();
      assertAllGetWrites(cluster, "nothing");
      for (Stream stream : EnumSet.complementOf(EnumSet.of(Stream.LARGE))) {
        for (boolean fromLeader : List.of(true, false)) {
          int leader = awaitLeader(cluster);
          int follower = (leader + 1) % plan.members();
          int from = fromLeader ? leader : follower;
          int to = fromLeader ? follower : leader;
          String lost = stream + (fromLeader ? " from" : " to") + " the leader";
          assertTrue(comesTrue(() -> cluster.forget(from, to, stream)), "no connection: " + lost);
          assertAllGetWrites(cluster, lost);
        }
      }
    }
  }

  private static int awaitLeader(TortureCluster cluster) throws InterruptedException {
    OptionalInt leader = cluster.leader();
    while (leader.isEmpty()) {
      Thread.sleep(100);
      leader = cluster.leader();
    }
    return leader.getAsInt();
  }

  private static void assertAllGetWrites(TortureCluster cluster, String lost) throws Exception {
    for (URI writer : cluster.clientUrls()) {
      String value = UUID.randomUUID().toString();
      assertTrue(takesWrites(writer, value), "no write through " + writer + ", lost: " + lost);
      for (URI reader : cluster.clientUrls()) {
        WireRequest read = WireRequest.get("/v2/keys/a");
        assertTrue(
            comesTrue(() -> exchange(reader, read).body().utf8().contains(value)),
            "no entries at " + reader + ", lost: " + lost);
      }
    }
  }

  private static boolean takesWrites(URI member, String value) throws Exception {
    WireRequest write = WireRequest.form("PUT", "/v2/keys/a", "value=" + value);
    return comesTrue(() -> exchange(member, write).head().status() < 300);
  }

  private static WireResponse exchange(URI member, WireRequest request) throws IOException {
    return WireConnection.exchange(member, request, ANSWER_TIMEOUT);
  }

  private static boolean comesTrue(Callable<Boolean> fact) throws Exception {
    var deadline = Deadline.after(PATIENCE);
    while (!deadline.hasPassed()) {
      try {
        if (fact.call()) {
          return true;
        }
      } catch (IOException notNow) {
        // It may close what waits for a leader.
      }
      Thread.sleep(100);
    }
    return false;
  }
}
