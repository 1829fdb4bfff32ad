package io.conclave.ctl.members;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.ClusterReport;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.members.MemberPlan.Standing;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MemberSurveyTest {
  @ParameterizedTest
  @CsvSource({
    "follower, false, false, RELIABLE",
    "follower, false, true, RELIABLE",
    "follower, true, false, UNRELIABLE",
    "follower, true, true, INTERRUPTED",
    "silent, false, false, UNRELIABLE",
    "silent, false, true, INTERRUPTED"
  })
  void aMemberThatDoesNotCountIsInterruptedIfAPeerSaysSo(
      String role, boolean isImpaired, boolean isInterrupted, Standing expected)
      throws IOException {
    String text =
        """
        {"members": [
          {"id": "a", "role": "%s", "isImpaired": %s},
          {"id": "b", "role": "leader", "links": {"a": {"isInterrupted": %s}}}]}
        """
            .formatted(role, isImpaired, isInterrupted);
    ClusterReport report = ClusterReport.of(Json.parse(Bytes.utf8(text)));
    assertEquals(expected, MemberSurvey.standingOf(report.members().getFirst(), report));
  }
}
