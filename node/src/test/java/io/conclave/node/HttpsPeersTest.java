package io.conclave.node;

import static io.conclave.node.ConfiguredMember.assertContains;
import static io.conclave.node.ConfiguredMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.diagnosis.Diagnosis;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member without a peer certificate reports a peer that it could reach only with TLS. */
@Tag("gate")
final class HttpsPeersTest {
  private static final String FINDING = "has no peer certificate";

  @Test
  void theDiagnosisHasTheFindingUntilThePeerGetsAnHttpUrl(@TempDir Path directory)
      throws Exception {
    try (var member = ConfiguredMember.start(directory, "")) {
      String secure = ConfiguredMember.freeUrl().replace("http:", "https:");
      String added =
          member
              .post(
                  "/v3/cluster/member/add",
                  "{\"isLearner\":true,\"peerURLs\":[\"%s\"]}".formatted(secure))
              .body();
      assertContains(secure, added);
      await("the finding appears", () -> member.get(Diagnosis.PATH).body().contains(FINDING));

      String id = added.replaceFirst("(?s).*?\"ID\":\"(\\d+)\".*", "$1");
      String update =
          "{\"ID\":\"%s\",\"peerURLs\":[\"%s\",\"%s\"]}"
              .formatted(id, secure, ConfiguredMember.freeUrl());
      assertEquals(200, member.post("/v3/cluster/member/update", update).statusCode());
      await("the finding ends", () -> !member.get(Diagnosis.PATH).body().contains(FINDING));
    }
  }
}
