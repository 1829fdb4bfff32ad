package io.conclave.junit;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The kit runs without Pekko Cluster, so only peer messages can carry an alarm. */
@Tag("slow")
@Tag("gate")
final class KitAlarmsTest {
  @Test
  void allMembersListTheAlarmOfAFollowerUntilItEnds() throws InterruptedException {
    try (ConclaveCluster cluster =
        ConclaveCluster.builder()
            .withNodes(3)
            .withAdditionalArgs("--quota-backend-bytes=1000000")
            .start()) {
      Member follower = cluster.followers().getFirst();
      String form = "value=" + "x".repeat(600_000);
      Http.set(follower, "/fits", form);
      assertTrue(Http.send(follower, "PUT", "/v2/keys/exceeds", form).statusCode() >= 400);
      awaitAlarm(cluster, true);

      Http.call(follower, "maintenance/alarm", "{'action':'DEACTIVATE'}");
      awaitAlarm(cluster, false);
    }
  }

  private static void awaitAlarm(ConclaveCluster cluster, boolean raised)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    for (Member member : cluster.members()) {
      while (Http.call(member, "maintenance/alarm", "{}").contains("NOSPACE") != raised) {
        assertTrue(System.nanoTime() - deadlineNanos < 0, member + " lists outdated alarms");
        Thread.sleep(50);
      }
    }
  }
}
