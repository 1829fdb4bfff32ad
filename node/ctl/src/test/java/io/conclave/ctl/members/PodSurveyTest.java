package io.conclave.ctl.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.process.Failure;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class PodSurveyTest {
  @Test
  void theCountOfOnePodDoesNotDecide() {
    assertEquals(OptionalInt.of(1), PodSurvey.spareVoters(List.of(page(1), page(-2), page(1))));
    assertEquals(OptionalInt.of(-1), PodSurvey.spareVoters(List.of(page(-1), page(1), page(-1))));
  }

  @Test
  void membersOfEarlierReleasesReportNoCount() {
    assertEquals(OptionalInt.empty(), PodSurvey.spareVoters(List.of("etcd_server_has_leader 1")));
  }

  @Test
  void anInterruptionDuringTheFirstSurveysHidesNoImpairedPod() throws Failure {
    var requests = new AtomicInteger();
    assertRefused(url -> requests.incrementAndGet() <= 6 ? Optional.empty() : Optional.of(page(0)));
  }

  @Test
  void aReadyPodWithoutMetricsDoesNotExplainTheMargin() throws Failure {
    URI lost = URI.create("http://p0:2381/metrics");
    assertRefused(url -> url.equals(lost) ? Optional.empty() : Optional.of(page(0)));
  }

  private static void assertRefused(Function<URI, Optional<String>> probe) throws Failure {
    var pods = MemberSet.parse("p0=http://p0:1,p1=http://p1:1,p2=http://p2:1");
    var rollout = new Rollout(pods, pods, false);
    var refusal = assertThrows(Failure.class, () -> PodSurvey.checkRestarts(rollout, probe));
    assertTrue(refusal.getMessage().contains("impaired"), refusal.getMessage());
  }

  private static String page(int spare) {
    return "# TYPE conclave_spare_voters gauge\nconclave_spare_voters " + spare + ".0\n";
  }
}
