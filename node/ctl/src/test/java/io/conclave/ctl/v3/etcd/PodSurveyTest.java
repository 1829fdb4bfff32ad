package io.conclave.ctl.v3.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.OptionalInt;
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

  private static String page(int spare) {
    return "# TYPE conclave_spare_voters gauge\nconclave_spare_voters " + spare + ".0\n";
  }
}
